// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/control/disk_space.h"

#include "shared/base/effect.h"
#include "shared/base/string_utils.h"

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

Result<void> checkFreeSpace(const QString &path, qint64 bytes)
{
    const qint64 usable = diskSpace(path).usableBytes();
    if (usable >= bytes)
        return {};
    const QString need = bytes > 0 ? QStringLiteral("%1 needed, %2 available for images")
                                         .arg(formatSize(bytes), formatSize(qMax(usable, 0)))
                                   : QStringLiteral("the rest is reserved for the cluster store");
    return fail(
        code::noSpace,
        QStringLiteral("not enough disk space (%1); free some, for example with qdctl image prune")
            .arg(need));
}

} // namespace qd::control
