// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QByteArrayView>
#include <QString>

/// The checks that precede parsing a unit file, a drop-in or an environment file.
namespace qd::unitfile {

constexpr qsizetype kMaxFileBytes = 4 * 1024 * 1024;
constexpr qsizetype kMaxUnitFileLines = 50'000;
constexpr qsizetype kMaxSections = 256;

/// With a byte order mark, or starting with two ASCII characters.
inline bool isUtf16(QByteArrayView text)
{
    if (text.startsWith("\xff\xfe") || text.startsWith("\xfe\xff"))
        return true;
    if (text.size() < 4)
        return false;
    const auto isNull = [text](qsizetype index) { return text[index] == '\0'; };
    return isNull(0) == isNull(2) && isNull(1) == isNull(3) && isNull(0) != isNull(1);
}

/// Why the file cannot be parsed at all; empty if it can.
inline QString unreadableReason(QByteArrayView text)
{
    if (text.size() > kMaxFileBytes)
        return QStringLiteral("File is too large; the limit is 4 MiB");
    if (isUtf16(text))
        return QStringLiteral("File is encoded in UTF-16; convert it to UTF-8");
    return {};
}

} // namespace qd::unitfile
