// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/systemd/environment_drop_in.h"

#include "shared/base/log.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/os/replace_file.h"

#include <QDir>
#include <QFile>

namespace qd::systemd {

namespace {

QDir dropInDirectory(const QString &unit)
{
    return {QStringLiteral("/run/systemd/system/%1.d").arg(unit)};
}

/// Sorts first, so that the administrator's drop-ins override it.
QString dropInPath(const QString &unit)
{
    return dropInDirectory(unit).filePath(QStringLiteral("00-quarterdeck-environment.conf"));
}

} // namespace

bool isHostSystemd(const QString &socket)
{
    return !socket.endsWith(u"/unitd.sock");
}

void writeEnvironmentDropIn(
    const QString &unit, const QByteArray &unitText, const QStringList &assignments)
{
    if (!unit.endsWith(u".service"))
        return;
    const QString own = unitfile::parse(unitText)
                            .values(QStringLiteral("Service"), QStringLiteral("Environment"))
                            .join(u' ');
    QByteArray text = "[Service]\n";
    for (QString assignment : assignments) {
        if (!own.contains(assignment.section(u'=', 0, 0) + u'='))
            text += "Environment=" + assignment.replace(u'%', QStringLiteral("%%")).toUtf8() + '\n';
    }
    QDir().mkdir(dropInDirectory(unit).path());
    if (const auto saved = replaceFile(dropInPath(unit), text); !saved)
        qCWarning(lcFleet).noquote() << saved.error().text();
}

void removeEnvironmentDropIn(const QString &unit)
{
    if (QFile::remove(dropInPath(unit)))
        QDir().rmdir(dropInDirectory(unit).path()); // fails if it holds other drop-ins
}

} // namespace qd::systemd
