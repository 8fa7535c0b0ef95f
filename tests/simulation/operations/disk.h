// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>

/// A model of each node's disk, behind write(), rename(), fsync(), syncfs() and diskSpace().
///
/// As on ext4, a file's data is durable after fsync() of that file or syncfs(). Renames are
/// journalled in order, so any sync makes them durable. The kernel writes both back after 30 s.
/// Deletions and new directories are durable at once. Mounted images belong to the model of DRBD.
namespace qd::opsim {

/// While one exists, writes succeed on a full disk, and are durable. For the writes of models, and
/// for an application that has allocated its files and syncs them.
class DurableWrites {
public:
    DurableWrites();
    ~DurableWrites();
    Q_DISABLE_COPY_MOVE(DurableWrites)
};

bool hasUnsyncedFiles(int node);
/// Cuts off all unsynced data, and undoes some or all of the unsynced renames.
void loseUnsyncedFiles(int node);

inline constexpr qint64 kDiskBytes = qint64(1) << 40;
inline constexpr qint64 kBlockBytes = 4096;

/// As du: whole blocks for each file, and one for each directory.
qint64 bytesBelow(const QString &path);
/// Another program takes all but `bytes` of the node's disk. From then on, its files use up the
/// rest, and deleting them frees it. kDiskBytes ends that. The trash makes room as on a real node.
void setFreeSpace(int node, qint64 bytes);
/// Of the disk that has this path. Fault::FullDisk makes it 0.
qint64 freeSpaceAt(const QString &path);

} // namespace qd::opsim
