// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/prerequisites.h"

#include "agent/cluster/membership/identity.h"
#include "agent/node/reconnect/own_address.h"
#include "agent/node/setup/worker_setup.h"

#include <QDir>
#include <filesystem>
#include <mntent.h>

namespace qd::node {
namespace {

/// Follows links, including a last one whose target is not there yet.
QString resolvedPath(const QString &path)
{
    const QFileInfo file(QDir::cleanPath(path));
    const QString target = file.isSymLink() ? file.symLinkTarget() : file.absoluteFilePath();
    std::error_code error;
    const auto resolved = std::filesystem::weakly_canonical(target.toStdString(), error);
    return error ? target : QString::fromStdString(resolved.string());
}

/// The mount points in a table with the format of fstab, except those that are mounted by hand.
QStringList mountPointsIn(const char *table)
{
    QStringList points;
    const std::unique_ptr<FILE, int (*)(FILE *)> file(setmntent(table, "re"), endmntent);
    while (const mntent *entry = file ? getmntent(file.get()) : nullptr) {
        if (entry->mnt_dir[0] == '/' && !hasmntopt(entry, MNTOPT_NOAUTO))
            points.append(QDir::cleanPath(QFile::decodeName(entry->mnt_dir)));
    }
    return points;
}

/// A file system above or below the directory. Where there are files already, the node has been
/// running without it.
QString missingMount(const QString &directory)
{
    const QStringList mounted = mountPointsIn("/proc/self/mounts");
    const QString data = resolvedPath(directory) + u'/';
    for (const QString &listed : mountPointsIn("/etc/fstab")) {
        if (mounted.contains(listed))
            continue;
        const QString point = resolvedPath(listed);
        const bool isAbove = data.startsWith(point + u'/');
        if ((isAbove || point.startsWith(data)) && !mounted.contains(point) &&
            QDir(isAbove ? data : point).isEmpty())
            return QStringLiteral("the file system %1, which /etc/fstab lists").arg(listed);
    }
    return {};
}

QString addressWithHint(const QString &address, bool isFollowed)
{
    QStringList present;
    for (const reconnect::MachineAddress &each : reconnect::machineAddresses())
        present.append(each.ip.toString());
    if (present.isEmpty())
        return QStringLiteral("the address %1; this machine has none yet").arg(address);
    return QStringLiteral(
               "the address %1; this machine has %2. If the address has changed, %3, or set "
               "address = \"NEW\" in /etc/quarterdeck/agent.toml (or --address) and restart the "
               "agent")
        .arg(
            address, present.join(", "),
            isFollowed ? "run `quarterdeckd reconnect NEW`" : "assign the old one again");
}

Result<QString> missingAddress(const Config &config, const QString &stored, bool wasUsed)
{
    const QString address = config.address.isEmpty() ? stored : config.address;
    if (!reconnect::isAddressMissing(address))
        return QString();
    if (wasUsed && QHostAddress(address) == QHostAddress(stored))
        return addressWithHint(address, config.address.isEmpty());
    return fail(code::io, "cannot listen on " + addressWithHint(address, false));
}

} // namespace

Result<QString> missingPrerequisite(const Config &config)
{
    for (const QString &directory : {config.paths.state, config.paths.walFolder}) {
        const QString mount = directory.isEmpty() ? QString() : missingMount(directory);
        if (!mount.isEmpty())
            return mount;
    }
    // The node reports an unreadable identity, or its removal, when it starts.
    if (isWorkerFolder(config.paths)) {
        const auto worker = loadWorkerIdentity(config.paths);
        if (!worker || worker->removed)
            return QString();
        return missingAddress(config, worker->address, true);
    }
    const auto member = loadIdentity(config.paths);
    if (!member || member->removed)
        return QString();
    // A backup that is restored on another machine still has its old address.
    return missingAddress(
        config, member->self.address, member->started && !config.etcd.forceNewCluster);
}

} // namespace qd::node
