// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/engine/limits.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <algorithm>

namespace qd::images {
namespace {

Result<void> checkEntryPath(const QByteArray &path)
{
    const auto shown = [&path] { return quoted(QString::fromUtf8(path)); };
    if (path.size() > kMaxPathBytes)
        return fail(
            code::limit, QStringLiteral("the path %1 is longer than 4,095 bytes").arg(shown()));
    if (path.contains("..") && path.split('/').contains(".."))
        return fail(code::badInput, QStringLiteral("the path %1 contains \"..\"").arg(shown()));
    return {};
}

} // namespace

QString quoted(const QString &text)
{
    constexpr qsizetype maxLength = 120;
    return u'"' + (text.size() > maxLength ? text.left(maxLength) + u'…' : text) + u'"';
}

Result<void>
UnpackBudget::addEntry(const QByteArray &path, const QByteArray &hardLinkTarget, qint64 size)
{
    // These would delete a parent directory, which may be outside the root.
    const auto isParentWhiteout = [](const QByteArray &name) {
        return name == ".wh." || name == ".wh.." || name == ".wh...";
    };
    if (path.contains(".wh.") && std::ranges::any_of(path.split('/'), isParentWhiteout))
        return invalid(
            QStringLiteral("the whiteout %1 is invalid").arg(quoted(QString::fromUtf8(path))));
    return checkEntryPath(path)
        .and_then([&] { return checkEntryPath(hardLinkTarget); })
        .and_then([&] { return addLayer(1, size); });
}

Result<void> UnpackBudget::addLayer(qint64 entries, qint64 fileBytes)
{
    if ((m_entries += entries) > kMaxEntries)
        return fail(code::limit, QStringLiteral("it has more than 500,000 entries"));
    m_fileBytes += std::clamp<qint64>(fileBytes, 0, kMaxUnpackedBytes + 1);
    return checkSize(m_fileBytes);
}

Result<void> UnpackBudget::addStreamBytes(qint64 count)
{
    m_streamBytes += count;
    return checkSize(m_streamBytes);
}

qint64 UnpackBudget::diskBytes() const
{
    constexpr qint64 blockBytes = 4'096;
    return m_fileBytes + m_entries * blockBytes;
}

Result<void> UnpackBudget::checkSize(qint64 bytes) const
{
    if (bytes > kMaxUnpackedBytes)
        return fail(
            code::limit,
            QStringLiteral("it unpacks to more than %1").arg(formatSize(kMaxUnpackedBytes)));
    if (bytes > kExpansionFloorBytes && bytes / kMaxExpansion > m_storedBytes)
        return fail(
            code::limit, QStringLiteral("it unpacks to more than %1 times its size of %2")
                             .arg(kMaxExpansion)
                             .arg(formatSize(m_storedBytes)));
    return {};
}

} // namespace qd::images
