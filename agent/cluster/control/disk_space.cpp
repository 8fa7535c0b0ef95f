// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/disk_space.h"

#include "shared/base/effect.h"
#include "shared/os/mounts.h"

namespace qd::control {

QD_EFFECT DiskSpace diskSpace(const QString &path)
{
    const auto disk = os::fileSystemUsage(path).value_or(os::FileSystemUsage());
    // Running out of inodes stops the cluster store just as well.
    constexpr qint64 minInodes = 1'000;
    const bool hasInodes = disk.availableInodes.value_or(minInodes) >= minInodes;
    return {hasInodes ? disk.availableBytes : 0, disk.totalBytes};
}

} // namespace qd::control
