// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>

/// Reads files that users supply. docs/reference/limits.md lists the limits.
namespace qd {

inline constexpr qsizetype kMaxUnitFileBytes = 1 << 20;
inline constexpr qsizetype kMaxConfigFileBytes = 1 << 20;
inline constexpr qsizetype kMaxPemFileBytes = 4 << 20;
inline constexpr qsizetype kMaxScriptBytes = 16 << 20;
inline constexpr qsizetype kMaxUserDataBytes = 16 << 20;
inline constexpr qsizetype kMaxStoreExportBytes = 256 << 20;

/// The exact bytes of a file, pipe or device. Reads at most one byte more than `maxBytes`.
/// An error (code::limit, code::notFound or code::io) names the file; its cause says why.
Result<QByteArray> readFileBytes(const QString &path, qsizetype maxBytes);
Result<QByteArray> readStdinBytes(qsizetype maxBytes);

enum class LineEnds { Normalize, Keep };

/// Removes a UTF-8 byte order mark and, by default, converts CRLF to LF. UTF-16 and UTF-32, with or
/// without a byte order mark, are a code::badInput that names the encoding.
Result<QByteArray> decodeText(QByteArray bytes, LineEnds lineEnds = LineEnds::Normalize);

/// readFileBytes() or readStdinBytes(), then decodeText().
Result<QByteArray>
readTextFile(const QString &path, qsizetype maxBytes, LineEnds lineEnds = LineEnds::Normalize);
Result<QByteArray> readStdinText(qsizetype maxBytes);
/// Reads standard input if `path` is "-".
Result<QByteArray> readTextFileOrStdin(const QString &path, qsizetype maxBytes);

/// The number, from 1, of the first line that is not valid UTF-8; 0 if all are valid.
int firstNonUtf8Line(const QByteArray &text);

/// The code::limit error for an input that exceeds `maxBytes`.
Error sizeLimitError(qsizetype maxBytes);

/// The error with its message in the agent's style: "cannot read ..." instead of "Cannot read ...".
Error uncapitalized(Error error);

} // namespace qd
