// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <QCborMap>
#include <QList>

/// The stored form of both logs. A segment is the value of one store key: a version byte, then
/// entries, each a flags byte and a length-prefixed CBOR map. A queue file has the same format.
namespace qd::events {

inline constexpr quint8 kSegmentVersion = 1;
inline constexpr qsizetype kMaxEntryBytes = 16 * 1024;
inline constexpr qsizetype kMaxSegmentBytes = 8 * 1024 * 1024;
/// What a small segment counts for, which bounds the number of keys.
inline constexpr qsizetype kMinSegmentCost = 512;
/// What a worker keeps of its own segments in one partition.
inline constexpr qsizetype kWorkerPartitionBytes = 256LL * 1024;

/// One encoded row of a log.
struct Entry {
    QString id;
    QByteArray row;             ///< a CBOR map that contains `id`
    bool isProvisional = false; ///< a later entry with the same ID replaces it

    bool operator==(const Entry &) const = default;
};

Entry makeEntry(const QCborMap &row, bool isProvisional = false);

QByteArray emptySegment();
void appendEntry(QByteArray &segment, const Entry &entry);

struct DecodedSegment {
    QList<Entry> entries;
    bool isDamaged = false; ///< `entries` are those before the damage
};
/// Skips the entries in the first `skipBytes`, which must end at an entry boundary.
/// code::limit, or code::unsupported for another version.
Result<DecodedSegment> decodeSegment(const QByteArray &bytes, qsizetype skipBytes = 0);

/// At most `maxLength` characters; a text that was cut ends with an ellipsis.
QString elided(const QString &text, qsizetype maxLength);

} // namespace qd::events
