// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/formats/journal/record.h"

#include <optional>

/// systemd's journal export format: how entries travel from a node to who reads them. A line
/// `NAME=value` a field, or the name alone, 8 bytes of length (little-endian) and the value where
/// it is no line of text; an empty line ends the entry.
namespace qd::journal {

/// `asLine`: it is text in one line.
void appendField(QByteArray &out, QByteArrayView name, QByteArrayView value, bool asLine);
void appendField(QByteArray &out, QByteArrayView name, QByteArrayView value);
/// The addresses `__CURSOR`, `__REALTIME_TIMESTAMP` and `__MONOTONIC_TIMESTAMP`.
void appendAddresses(QByteArray &out, const JournalRecord &record);

/// What comes from a node that reads its journal: an entry, or word of how far it has got.
struct Told {
    enum class Kind {
        Entry,
        /// Nothing that is wanted lies before `record.realtimeUs` (when it reads backward: after
        /// it).
        Searched,
        /// All that was there has come, up to `record.realtimeUs`; what comes now is new.
        Live,
    };
    Kind kind = Kind::Entry;
    JournalRecord record;
};
void appendSearched(QByteArray &out, qint64 realtimeUs);
void appendLive(QByteArray &out, qint64 realtimeUs);

/// Takes the bytes of a stream as they come, in pieces of any size.
class ExportReader {
public:
    static constexpr qsizetype kLargestEntry = 64 * 1024 * 1024;

    void add(const QByteArray &bytes);
    /// Nothing: the next entry has not come whole yet. Error: code::badInput, and for good.
    Result<std::optional<Told>> next();

private:
    enum class Piece { Field, End, Missing, Wrong };
    Piece readPiece(qsizetype &at, Told &told) const;

    QByteArray m_bytes;
    qsizetype m_from = 0; ///< what comes before is read
};

} // namespace qd::journal
