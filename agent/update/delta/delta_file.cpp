// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/delta/delta_file.h"

#include "agent/update/disk/version.h"

#include <QDataStream>
#include <QtEndian>
#include <zstd.h>

namespace qd::update::delta {
namespace {

/// Followed by the format version as a digit.
constexpr QByteArrayView kMagic = "QDDELTA/";
constexpr qint64 kStepBytes = 10;
constexpr qint64 kMaxSteps = 8'192;

tl::unexpected<Error> damaged(const char *why)
{
    return fail(code::corrupt, QStringLiteral("The delta is damaged: %1").arg(why));
}

Result<QList<Step>> parseSteps(const QByteArray &segment)
{
    QDataStream stream(segment);
    quint32 count = 0;
    stream >> count;
    if (count == 0 || count > kMaxSteps)
        return damaged("invalid number of steps");
    QList<Step> steps(count);
    for (Step &step : steps) {
        stream >> step.kind >> step.level >> step.offset >> step.size;
        const qint64 maxBytes = step.kind == Step::Copy ? kMaxPartBytes : kMaxFrameBytes;
        if (stream.status() != QDataStream::Ok || step.kind > Step::Frame || step.size == 0 ||
            step.size > maxBytes || step.level > ZSTD_maxCLevel())
            return damaged("invalid step");
    }
    return steps;
}

Result<QByteArray>
contentOf(const QList<Step> &steps, QByteArrayView patch, const ReadBase &readBase)
{
    if (patch.isEmpty())
        return QByteArray();
    QByteArray reference;
    reference.reserve(kMaxReferenceBytes);
    for (const Step &step : steps) {
        if (step.kind != Step::ReferToBytes && step.kind != Step::ReferToFrame)
            continue;
        auto bytes = readBase(step.offset, step.size);
        if (bytes && step.kind == Step::ReferToFrame)
            bytes = decompressFrame(*bytes);
        QD_TRY(bytes);
        if (reference.size() + bytes->size() > kMaxReferenceBytes)
            return damaged("a reference is too long");
        reference.append(bytes->constData(), bytes->size());
    }
    return decompressFrame(patch, kMaxPartBytes, reference);
}

} // namespace

QString fileName(const QString &baseVersion)
{
    return "from-" + baseVersion + ".gz";
}

bool isDelta(QByteArrayView bytes)
{
    return bytes.startsWith(kMagic);
}

QByteArray encodePrefix(const Prefix &prefix)
{
    const QByteArray lines = kMagic.toByteArray() + "1\n" + prefix.baseVersion.toLatin1() + '\n' +
                             prefix.baseSha256 + '\n';
    return lines.leftJustified(kPrefixBytes - kHeaderBytes, 0) + prefix.releaseHeader;
}

Result<Prefix> parsePrefix(const QByteArray &bytes)
{
    if (!isDelta(bytes) || bytes.size() != kPrefixBytes)
        return damaged("invalid prefix");
    const QByteArrayList lines = bytes.left(kPrefixBytes - kHeaderBytes).split('\n');
    if (lines.first().mid(kMagic.size()) != "1")
        return fail(code::unsupported, QStringLiteral("The delta has a newer file format"));
    const QString version = QString::fromLatin1(lines.value(1));
    if (!parseVersion(version) || lines.value(2).size() != 64)
        return damaged("invalid base");
    return Prefix{version, lines[2], bytes.right(kHeaderBytes)};
}

QByteArray encodeSegment(const QList<Step> &steps, const QByteArray &patch)
{
    QByteArray bytes;
    QDataStream stream(&bytes, QIODevice::WriteOnly);
    stream << quint32(sizeof(quint32) + steps.size() * kStepBytes + patch.size())
           << quint32(steps.size());
    for (const Step &step : steps)
        stream << step.kind << step.level << step.offset << step.size;
    return bytes + patch;
}

Result<qint64> parseLength(QByteArrayView bytes)
{
    const qint64 length = bytes.size() < kLengthBytes ? 0 : qFromBigEndian<quint32>(bytes.data());
    if (length == 0 || length > kMaxSegmentBytes)
        return damaged("invalid length of a segment");
    return length;
}

Result<QByteArray> applySegment(const QByteArray &segment, const ReadBase &readBase)
{
    QD_TRY_ASSIGN(steps, parseSteps(segment));
    const qsizetype patchOffset = qsizetype(sizeof(quint32)) + steps->size() * kStepBytes;
    QD_TRY_ASSIGN(
        content, contentOf(*steps, QByteArrayView(segment).sliced(patchOffset), readBase));
    QByteArrayView unused = *content;
    QByteArray output;
    for (const Step &step : std::as_const(*steps)) {
        Result<QByteArray> bytes;
        if (step.kind == Step::Copy) {
            bytes = readBase(step.offset, step.size);
        } else if (step.kind == Step::Literal || step.kind == Step::Frame) {
            if (step.size > unused.size())
                return damaged("a patch is too short");
            const QByteArrayView next = unused.first(step.size);
            unused = unused.sliced(step.size);
            bytes = step.kind == Step::Frame ? compressFrame(next, step.level) : next.toByteArray();
        }
        QD_TRY(bytes);
        if (output.size() + bytes->size() > kMaxPartBytes)
            return damaged("a segment yields too much");
        output += *bytes;
    }
    if (output.isEmpty())
        return damaged("a segment yields nothing");
    return output;
}

Result<QByteArray> compressFrame(QByteArrayView content, int level)
{
    QByteArray frame(qsizetype(ZSTD_compressBound(size_t(content.size()))), Qt::Uninitialized);
    const size_t size = ZSTD_compress(
        frame.data(), size_t(frame.size()), content.data(), size_t(content.size()), level);
    if (ZSTD_isError(size))
        return fail(code::internal, QStringLiteral("zstd: %1").arg(ZSTD_getErrorName(size)));
    frame.truncate(qsizetype(size));
    return frame;
}

Result<QByteArray> decompressFrame(QByteArrayView frame, qint64 maxBytes, QByteArrayView reference)
{
    // The values for an error and for an unknown size are the largest ones.
    const auto size = ZSTD_getFrameContentSize(frame.data(), size_t(frame.size()));
    if (size > quint64(maxBytes))
        return damaged("invalid frame");
    const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(
        ZSTD_createDCtx(), ZSTD_freeDCtx);
    if (!context)
        return fail(code::internal, QStringLiteral("zstd: out of memory"));
    QByteArray content(qsizetype(size), Qt::Uninitialized);
    size_t result = ZSTD_DCtx_refPrefix(context.get(), reference.data(), size_t(reference.size()));
    if (!ZSTD_isError(result))
        result = ZSTD_decompressDCtx(
            context.get(), content.data(), size, frame.data(), size_t(frame.size()));
    if (ZSTD_isError(result))
        return damaged(ZSTD_getErrorName(result));
    return content;
}

} // namespace qd::update::delta
