// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

namespace qd {

/// Whether all of `text` matches the regular expression. `pattern` must be a string literal: the
/// compiled expression is cached by its address.
bool matchesWhole(const QString &text, const char *pattern);

/// Whether `path` is `directory` or lies below it. Compares text only, so both must be clean
/// paths. "/" contains every path.
bool isPathWithin(const QString &path, const QString &directory);

/// For example "1.5 MiB", in every locale.
QString formatSize(qint64 bytes);

/// The value of a hexadecimal digit of either case; -1 for any other character.
int hexDigit(char c);
/// Sixteen lower-case hexadecimal digits.
QString hex64(quint64 number);
/// The SHA-256 digest in lower-case hexadecimal.
QString sha256Hex(const QByteArray &bytes);
/// Twice `byteCount` lower-case hexadecimal digits from the kernel's random generator.
QString randomHex(int byteCount);

} // namespace qd
