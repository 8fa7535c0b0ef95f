// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/wire.h"

#include <QJsonObject>

/// QD_FIELDS records as JSON, and as the lines of a JsonLines stream. Bytes are a string if they
/// are UTF-8 without NUL, and {"base64": string} otherwise.
namespace qd::api {

inline constexpr qsizetype kMaxJsonLineBytes = 1024 * 1024;
/// The most bytes that a writer puts into one line. Escaping makes them at most six times longer.
inline constexpr qsizetype kJsonLineChunkBytes = 32 * 1024;

QJsonObject jsonOf(const QCborMap &fields);
QByteArray jsonLineOf(const QCborMap &fields);

/// The record as one line, including the newline.
template <Record T>
QByteArray toJsonLine(const T &record)
{
    return jsonLineOf(toMap(record));
}

/// Splits a byte stream into JSON objects. Pass them to fromCbor().
class JsonLineReader {
public:
    /// The lines that `bytes` completes. After an error, the stream cannot be read further:
    /// code::limit for a line that is too long or too deep, code::badInput if it is no JSON object.
    Result<QList<QCborMap>> feed(const QByteArray &bytes);
    bool hasPartialLine() const { return !m_partial.isEmpty(); }

private:
    QByteArray m_partial;
};

} // namespace qd::api
