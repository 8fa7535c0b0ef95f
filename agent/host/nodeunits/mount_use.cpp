// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/mount_use.h"

#include "shared/os/mounts.h"

namespace qd::nodeunits {

bool mayNotAnswer(const QString &fileSystem)
{
    static const QStringList remote{
        QStringLiteral("9p"),   QStringLiteral("afs"),    QStringLiteral("autofs"),
        QStringLiteral("ceph"), QStringLiteral("cifs"),   QStringLiteral("glusterfs"),
        QStringLiteral("gfs2"), QStringLiteral("lustre"), QStringLiteral("ncpfs"),
        QStringLiteral("nfs"),  QStringLiteral("nfs4"),   QStringLiteral("ocfs2"),
        QStringLiteral("smb3"), QStringLiteral("smbfs")};
    return remote.contains(fileSystem) || fileSystem.startsWith(QLatin1String("fuse"));
}

void measure(NodeUnit &row)
{
    if (row.where.isEmpty() || mayNotAnswer(row.fileSystem))
        return;
    if (const auto disk = os::fileSystemUsage(row.where)) {
        row.size = disk->totalBytes;
        row.used = disk->usedBytes;
    }
}

} // namespace qd::nodeunits
