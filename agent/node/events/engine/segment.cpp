// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/events/engine/segment.h"

#include "shared/base/bytes.h"

#include <QCborStreamReader>
#include <algorithm>
#include <optional>

namespace qd::events {
namespace {

constexpr quint8 kProvisionalFlag = 1;

/// The row's ID, if the bytes are exactly one map without nested containers or tags.
std::optional<QString> idOfFlatMap(const QByteArray &row)
{
    QCborStreamReader reader(row);
    if (!reader.isMap() || !reader.enterContainer())
        return std::nullopt;
    while (reader.hasNext()) {
        if (reader.isContainer() || reader.isTag() || !reader.next())
            return std::nullopt;
    }
    QCborParserError error;
    const QCborValue value = QCborValue::fromCbor(row, &error);
    const QString id = value[QLatin1String("id")].toString();
    if (error.error != QCborError::NoError || reader.currentOffset() != row.size() || id.isEmpty())
        return std::nullopt;
    return id;
}

} // namespace

Entry makeEntry(const QCborMap &row, bool isProvisional)
{
    return {row.value(QLatin1String("id")).toString(), row.toCborValue().toCbor(), isProvisional};
}

QByteArray emptySegment()
{
    return QByteArray(1, char(kSegmentVersion));
}

void appendEntry(QByteArray &segment, const Entry &entry)
{
    ByteWriter writer(segment);
    writer.u8(entry.isProvisional ? kProvisionalFlag : 0);
    writer.bytes(entry.row);
}

Result<DecodedSegment> decodeSegment(const QByteArray &bytes, qsizetype skipBytes)
{
    if (bytes.size() > kMaxSegmentBytes)
        return fail(code::limit, QStringLiteral("larger than %1 bytes").arg(kMaxSegmentBytes));
    if (!bytes.startsWith(char(kSegmentVersion)))
        return fail(code::unsupported, QStringLiteral("unknown format version"));
    ByteReader reader(
        QByteArrayView(bytes).sliced(std::clamp<qsizetype>(skipBytes, 1, bytes.size())));
    DecodedSegment segment;
    while (!reader.atEnd() && !segment.isDamaged) {
        const quint8 flags = reader.u8();
        const QByteArray row = reader.bytes();
        const auto id =
            reader.ok() && row.size() <= kMaxEntryBytes ? idOfFlatMap(row) : std::nullopt;
        if (id)
            segment.entries.append({*id, row, (flags & kProvisionalFlag) != 0});
        else
            segment.isDamaged = true;
    }
    return segment;
}

QString elided(const QString &text, qsizetype maxLength)
{
    if (text.size() <= maxLength)
        return text;
    QString head = text.left(maxLength - 1);
    if (head.back().isHighSurrogate())
        head.chop(1);
    return head + u'…';
}

} // namespace qd::events
