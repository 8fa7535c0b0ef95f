// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/disk_space.h"

#include "shared/base/effect.h"

#include <QFile>
#include <sys/statvfs.h>

namespace qd::control {

QD_EFFECT DiskSpace diskSpace(const QString &path)
{
    struct statvfs info {};
    if (::statvfs(QFile::encodeName(path).constData(), &info) != 0)
        return {};
    // Running out of inodes stops the cluster store just as well.
    constexpr fsfilcnt_t minInodes = 1'000;
    const bool hasInodes = info.f_files == 0 || info.f_favail >= minInodes;
    return {
        hasInodes ? qint64(info.f_bavail * info.f_frsize) : 0,
        qint64(info.f_blocks * info.f_frsize)};
}

} // namespace qd::control
