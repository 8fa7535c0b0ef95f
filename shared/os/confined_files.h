// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/text_file.h"

#include <QJsonArray>

/// The file operations of scripts. Each takes a result of resolveLinks() and follows no symbolic
/// link, so a link that appears after the permission check cannot redirect it.
namespace qd::os::confined {

inline constexpr qsizetype kMaxFileBytes = 64 << 20;
inline constexpr qsizetype kMaxDirectoryEntries = 100'000;

inline Result<void> checkSize(const QString &path, const QByteArray &bytes)
{
    if (bytes.size() <= kMaxFileBytes)
        return {};
    return fail(sizeLimitError(kMaxFileBytes).during(QStringLiteral("Cannot write ") + path));
}

Result<QByteArray> read(const QString &path);
/// Replaces the file atomically. It keeps its mode, unless only its owner may read it from now on.
Result<void> write(const QString &path, const QByteArray &bytes, bool isPrivate = false);
Result<void> append(const QString &path, const QByteArray &bytes, bool isPrivate = false);
/// {name, isDirectory, isFile, isSymbolicLink, size, modified}
Result<QJsonValue> describe(const QString &path);
/// Each entry as describe() returns it, sorted by name.
Result<QJsonValue> list(const QString &path);
/// The parent must exist. An existing directory is no error.
Result<void> makeDirectory(const QString &path);
/// Removes a file, a link or an empty directory.
Result<void> remove(const QString &path);

} // namespace qd::os::confined
