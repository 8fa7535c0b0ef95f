// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QByteArray>
#include <optional>

/// The mount table, and the usage of a mounted file system.
namespace qd::os {

/// A line of /proc/PID/mountinfo, unescaped. Paths are bytes, because they need not be UTF-8.
struct Mount {
    quint64 id = 0;
    QByteArray device; ///< "MAJOR:MINOR"
    QByteArray root;   ///< within its file system
    QByteArray point;
    QByteArray options;
    bool isShared = false;
    QByteArray type;
    QByteArray source;
    QByteArray fileSystemOptions;
};

/// In the kernel's order. Skips a line without a mount point; later fields may be missing.
QList<Mount> parseMounts(const QByteArray &mountInfo);
/// The text of this process's table. Empty only if it cannot be read.
QByteArray readMountInfo();
QList<Mount> readMounts();
/// Decodes the octal escapes of the kernel's tables, such as "\040" for a space.
QByteArray unescapeTableField(const QByteArray &field);

/// As in df, what is reserved for root counts as neither used nor available.
struct FileSystemUsage {
    qint64 totalBytes = 0;
    qint64 usedBytes = 0;
    qint64 availableBytes = 0;
    qint64 usedInodes = 0;
    std::optional<qint64> availableInodes; ///< empty if their number is not fixed, as in Btrfs
};

/// Of the file system that holds `path`. A network file system can block it indefinitely.
Result<FileSystemUsage> fileSystemUsage(const QString &path);

} // namespace qd::os
