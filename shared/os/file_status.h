// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>

/// Inspects files. QFileInfo reports no errors, and takes a Windows shortcut for its target.
namespace qd::os {

struct FileStatus {
    enum class Kind { File, Directory, Link, Special };
    Kind kind = Kind::Special;
    qint64 size = 0;
    qint64 modifiedNs = 0;
};

/// Errors here and below: code::notFound, code::io.
Result<FileStatus> statusOf(int file);
/// Describes a link itself. A junction counts as a link.
Result<FileStatus> statusOf(const QString &path);
/// Follows links. False if that cannot be determined.
bool isMissing(const QString &path);
/// Sorted by their UTF-8 bytes, without "." and "..".
Result<QStringList> namesInDirectory(const QString &path);
/// The permission bits that a file gets on a node. Windows has none, so see looksExecutable().
int modeForNode(const QString &path);
/// If `file` is a regular file, takes all rights from everyone but its owner. On Windows, where a
/// file has the access rules of its directory, it does nothing.
Result<void> makePrivate(int file);
/// The absolute path with its links resolved, as far as it exists. On Windows, it rejects devices,
/// alternate streams, and \\SERVER, which even a look at would contact.
Result<QString> resolveLinks(const QString &path);

} // namespace qd::os
