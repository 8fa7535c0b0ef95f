// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/download/delta_download.h"

#include "agent/update/disk/disk_io.h"
#include "shared/async/file_worker.h"

namespace qd::update {
namespace {

/// Blocks.
Result<QByteArray> applyToBase(const QByteArray &segment, const DeltaBase &base)
{
    return delta::applySegment(segment, [&base](qint64 offset, qint64 size) -> Result<QByteArray> {
        if (offset + size > base.manifest.imageBytes)
            return fail(code::corrupt, "The delta refers to bytes beyond its base");
        return readDisk(base.path, base.offsetBytes + offset, size);
    });
}

} // namespace

std::optional<omaha::Update> deltaOffer(const omaha::Update &offer, const QString &baseVersion)
{
    for (const omaha::ExtraFile &file : offer.extraFiles) {
        if (file.name == delta::fileName(baseVersion) && file.sizeBytes < offer.sizeBytes)
            return omaha::Update{
                offer.version, offer.codebases, file.name, file.sizeBytes, file.sha256};
    }
    return std::nullopt;
}

DeltaDownload::DeltaDownload(
    Source &source, const omaha::Update &offer, const SettingsSource &settings, DeltaBase base)
    : m_download(source, offer, settings)
    , m_base(std::move(base))
    , m_sizeBytes(offer.sizeBytes)
{
}

Task<QByteArray> DeltaDownload::take(qint64 size)
{
    if (m_offset + size > m_sizeBytes)
        co_return fail(code::corrupt, "The delta is truncated");
    co_return co_await m_download.readExactly(std::exchange(m_offset, m_offset + size), size);
}

Task<QByteArray> DeltaDownload::readHeader()
{
    QD_CO_TRY_ASSIGN(bytes, co_await take(delta::kPrefixBytes));
    QD_CO_TRY_ASSIGN(prefix, delta::parsePrefix(*bytes));
    if (prefix->baseSha256 != m_base.manifest.imageSha256)
        co_return fail(
            code::conflict, "The delta is for another build of version " + prefix->baseVersion);
    co_return prefix->releaseHeader;
}

Task<QByteArray> DeltaDownload::readNext(qint64 maxBytes)
{
    QD_CO_TRY_ASSIGN(bytes, co_await take(delta::kLengthBytes));
    QD_CO_TRY_ASSIGN(length, delta::parseLength(*bytes));
    QD_CO_TRY_ASSIGN(segment, co_await take(*length));
    QD_CO_TRY_ASSIGN(part, co_await inWorker(fileWorkers(), applyToBase, *segment, m_base));
    if (part->size() > maxBytes)
        co_return fail(code::corrupt, "The delta yields more than the image");
    co_return part;
}

} // namespace qd::update
