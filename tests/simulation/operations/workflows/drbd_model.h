// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/os/mounts.h"
#include "tests/simulation/operations/pods.h"

/// A model of DRBD 8.4 with protocol C and fencing. An image's files are in its directory "fs".
namespace qd::opsim {

void startDrbd();
/// Whether a write below this path on a node would be acknowledged now.
bool acceptsWrites(const QString &path);
/// The other machine whose disk a write would reach; empty if there is none.
QString mirrorOf(const QString &path);
/// Copies the mounted files to the disks. False unless acceptsWrites().
bool flushWrites(const QString &path);
/// What every mounted image reports of its file system.
inline os::FileSystemUsage g_imageFigures = {};
void failDisk(int node, int ms);
/// Only DRBD's connections.
void cutReplication(int ms);

} // namespace qd::opsim
