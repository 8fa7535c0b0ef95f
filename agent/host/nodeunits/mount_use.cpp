// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/nodeunits/mount_use.h"

#include <QFile>
#include <sys/statvfs.h>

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
    struct statvfs of {};
    if (row.where.isEmpty() || mayNotAnswer(row.fileSystem) ||
        ::statvfs(QFile::encodeName(row.where).constData(), &of) != 0)
        return;
    row.size = qint64(of.f_blocks) * qint64(of.f_frsize);
    row.used = qint64(of.f_blocks - of.f_bfree) * qint64(of.f_frsize);
}

} // namespace qd::nodeunits
