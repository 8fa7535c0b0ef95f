// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/unitd/builtin_files.h"

#include "agent/units/engine/builtin_units.h"
#include "agent/units/unitd/machine_units.h"

#include "shared/os/files.h"
#include <QDir>
#include <QFile>

namespace qd::units {

QString builtinUnitDirectory(const QString &runDirectory)
{
    return QDir::cleanPath(QDir(runDirectory).absoluteFilePath(QStringLiteral("builtin")));
}

Result<void>
writeBuiltinUnits(const QString &runDirectory, DockerMode dockerMode, bool withMachineUnits)
{
    QDir directory(builtinUnitDirectory(runDirectory));
    directory.removeRecursively(); // it may be from another version
    if (!QDir().mkpath(directory.path()))
        return fail(code::io, QStringLiteral("cannot create %1").arg(directory.path()));
    const DockerUnits docker = dockerUnits(dockerMode, QDir(runDirectory).absolutePath());
    auto texts = builtinUnitTexts(QDir(runDirectory).absolutePath());
    texts.insert(docker.files);
    if (dockerMode == DockerMode::Own) // the node can run containers
        texts.insert(
            QStringLiteral("rkt-metadata.service"),
            "[Unit]\nDescription=rkt metadata service\n\n"
            "[Service]\nType=notify\nExecStart=/usr/bin/rkt metadata-service\n\n"
            "[Install]\nWantedBy=multi-user.target\n");
    const MachineUnits machine = withMachineUnits ? machineUnits() : MachineUnits();
    texts.insert(machine.files);
    for (auto unit = texts.cbegin(); unit != texts.cend(); ++unit) {
        const QString path = directory.filePath(unit.key());
        if (auto written = overwriteFile(path, *unit); !written) {
            QFile::remove(path); // an empty file would mask the unit
            return written;
        }
    }
    auto aliases = builtinAliases();
    aliases.insert(machine.links);
    if (docker.listensAtBoot) {
        aliases.insert(
            QStringLiteral("sockets.target.wants/docker.socket"),
            QStringLiteral("../docker.socket"));
    }
    for (auto alias = aliases.cbegin(); alias != aliases.cend(); ++alias) {
        const QString link = directory.filePath(alias.key());
        QDir().mkpath(QFileInfo(link).path());
        if (!QFile::link(*alias, link))
            return fail(code::io, QStringLiteral("cannot create the link %1").arg(link));
    }
    return {};
}

} // namespace qd::units
