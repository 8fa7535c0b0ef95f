// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/files.h"

#include <functional>
#include <sys/stat.h>

/// Reads a tree that a pod may be changing, without following its symbolic links. These block.
namespace qd::backup {

struct TreeEntry {
    int parent = -1; ///< the directory's descriptor
    QByteArray name;
    QByteArray path; ///< "." for the root, and "./NAME" below it
    struct stat status {};

    /// code::notFound if the name now has another inode, so it never opens a device by mistake.
    Result<FileDescriptor> open(int flags) const;
    Result<QByteArray> linkTarget() const;
};

/// Visits a directory after its entries, with its status of that moment. An entry that vanishes,
/// or whose visit fails with code::notFound, is skipped.
Result<void>
walkTree(const QString &root, const std::function<Result<void>(const TreeEntry &)> &visit);

/// Names exactly the descriptor's inode, even a symbolic link's.
QByteArray pathOfDescriptor(int file);

/// Within this time of an inode's last change, another one may leave its ctime as it is.
inline constexpr qint64 kTimestampSlackNs = 2'000'000'000;
qint64 changeTimeNs(const struct stat &status);
/// The kernel's wall clock, from which file systems take their timestamps.
qint64 fileClockNs();
/// Makes every later write to a regular file change its ctime, also one through an existing
/// mapping. False if its file system cannot.
bool trackWrites(int file);

bool isAllZero(QByteArrayView bytes);

} // namespace qd::backup
