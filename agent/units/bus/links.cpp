// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/bus/links.h"

#include "agent/units/bus/errors.h"

#include <QDir>
#include <QFile>
#include <QFileInfo>

namespace qd::units::bus {

bool isThere(const QString &path)
{
    const QFileInfo info(path);
    return info.isSymLink() || info.exists();
}

QString linkTarget(const QString &path)
{
    const QFileInfo info(path);
    if (!info.isSymLink())
        return {};
    return QDir::cleanPath(QDir(info.path()).absoluteFilePath(info.symLinkTarget()));
}

bool isMask(const QString &path)
{
    const QFileInfo info(path);
    if (linkTarget(path) == QLatin1String("/dev/null"))
        return true;
    return info.isFile() && info.size() == 0;
}

Result<void>
makeLink(const QString &path, const QString &target, bool force, QList<FileChange> &changes)
{
    if (isThere(path)) {
        const QString old = linkTarget(path);
        if (old == target)
            return {};
        if (old.isEmpty())
            return fail(error::unitExists, QStringLiteral("File %1 already exists.").arg(path));
        if (!force)
            return fail(
                error::unitExists,
                QStringLiteral("File %1 already exists and is a symlink to %2.").arg(path, old));
        removePath(path, changes);
    }
    if (!QDir().mkpath(QFileInfo(path).path()) || !QFile::link(target, path))
        return fail(error::accessDenied, QStringLiteral("Cannot create the symlink %1.").arg(path));
    changes.append(FileChange{QStringLiteral("symlink"), path, target});
    return {};
}

bool removePath(const QString &path, QList<FileChange> &changes)
{
    if (!QFile::remove(path))
        return false;
    changes.append(FileChange{QStringLiteral("unlink"), path, QString()});
    return true;
}

} // namespace qd::units::bus
