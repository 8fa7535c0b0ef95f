// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/mount_table.h"
#include "agent/units/driver/exec/plan.h"
#include "agent/units/driver/exit_status.h"
#include "agent/units/engine/own_folders.h"

#include "shared/os/files.h"
#include "shared/os/mounts.h"
#include "shared/os/proc.h"
#include <QFile>
#include <QFileInfo>
#include <cerrno>
#include <climits>
#include <linux/capability.h>
#include <sched.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace qd::units {

namespace {

std::optional<PathSight> look(const QString &path)
{
    const QFileInfo info(path);
    const QString canonical = info.canonicalFilePath();
    if (canonical.isEmpty())
        return std::nullopt;
    return PathSight{canonical, QFileInfo(canonical).isDir()};
}

QStringList mountPoints()
{
    QStringList out;
    for (const MountPoint &mount : parseMountTable(os::readMountInfo()))
        out.append(mount.where);
    return out;
}

bool hasOtherRoot(const ExecSettings &exec)
{
    return !exec.rootDirectory.isEmpty() && exec.rootDirectory != u"/";
}

/// What is at a path below `root`, where links lead to, too.
std::optional<PathSight> lookBelow(const QString &root, const QString &path)
{
    constexpr int kMostLinks = 40;
    QStringList rest = path.split(u'/', Qt::SkipEmptyParts);
    QStringList at;
    for (int links = 0; !rest.isEmpty();) {
        const QString part = rest.takeFirst();
        if (part == u".")
            continue;
        if (part == u"..") {
            if (!at.isEmpty())
                at.removeLast();
            continue;
        }
        const QString outside = root + u'/' + (at + QStringList{part}).join(u'/');
        char target[PATH_MAX];
        const ssize_t size =
            readlink(QFile::encodeName(outside).constData(), target, sizeof target);
        if (size < 0) {
            at.append(part);
            continue;
        }
        if (++links > kMostLinks)
            return std::nullopt;
        const QString to = QFile::decodeName(QByteArray(target, size));
        if (to.startsWith(u'/'))
            at.clear();
        rest = to.split(u'/', Qt::SkipEmptyParts) + rest;
    }
    const QString found = u'/' + at.join(u'/');
    const QFileInfo info(root + found);
    return info.exists() ? std::optional(PathSight{found, info.isDir()}) : std::nullopt;
}

QList<OwnPath> ownPathsOf(const ExecSettings &exec, const ConfinementParts &parts)
{
    QList<OwnPath> out;
    for (int i = 0; i < kFolderKinds; ++i) {
        const auto kind = FolderKind(i);
        const QString setting = toText(kind) + QStringLiteral("Directory=");
        const QStringList paths = ownFolders(exec, kind);
        const QStringList shown = shownFolders(exec, kind);
        for (qsizetype n = 0; n < paths.size(); ++n) {
            out.append({paths[n], paths[n], setting});
            if (shown[n] != paths[n])
                out.append({paths[n], shown[n], setting});
        }
        const OwnFolders &folders = exec.folders[size_t(i)];
        for (const FolderLink &link : folders.links)
            out.append(
                {paths.value(folders.names.indexOf(link.name)), placeOf(kind) + u'/' + link.link,
                 setting});
    }
    if (!parts.notifySocket.isEmpty())
        out.append({parts.notifySocket, parts.notifySocket, "NotifyAccess=", false});
    if (!parts.credentials.isEmpty())
        out.append({parts.credentials, parts.credentials, "LoadCredential=", false});
    return out;
}

/// Private folders lie where only root comes: the process gets a view of that place in which there
/// is nothing but its own.
Sandbox withPrivateFolders(const ExecSettings &exec)
{
    Sandbox out = exec.sandbox;
    for (int i = 0; i < kFolderKinds; ++i) {
        const auto kind = FolderKind(i);
        if (isPrivate(exec, kind) && !ownFolders(exec, kind).isEmpty())
            out.memory.append({placeOf(kind) + QStringLiteral("/private"), QStringLiteral("ro")});
    }
    return out;
}

/// `beginner`: whose private folders it shares.
void planOwnMounts(
    ChildPlan &plan, const SpawnRequest &request, const ConfinementParts &parts,
    const QString &beginner)
{
    UnitPlaces &places = parts.places;
    const Sandbox sandbox = withPrivateFolders(request.exec);
    MountScene scene;
    scene.mounts = mountPoints();
    scene.look = look;
    scene.hiding = places.hiding();
    scene.staging = places.staging();
    if (hasOtherRoot(request.exec)) {
        scene.root = QFileInfo(request.exec.rootDirectory).canonicalFilePath();
        if (scene.root.isEmpty())
            return plan.refuse(exit_status::kNamespace);
        scene.lookOutside = look;
        scene.look = [root = scene.root](const QString &path) { return lookBelow(root, path); };
    }
    scene.ownPaths = ownPathsOf(request.exec, parts);
    if (sandbox.privateTmp) {
        const auto tmp = places.privateTmp(beginner);
        if (!tmp)
            return plan.refuse(exit_status::kNamespace);
        scene.tmp = tmp->tmp;
        scene.varTmp = tmp->varTmp;
    }
    plan.confinement.ownMounts = true;
    plan.confinement.mounts = planMounts(sandbox, scene);
    plan.warnings += plan.confinement.mounts.warnings;
    if (const QString &path = plan.confinement.mounts.missing; !path.isEmpty()) {
        plan.warnings.append(
            QStringLiteral("Failed to set up mount namespacing: %1: No such file or directory")
                .arg(path));
        plan.refuse(exit_status::kNamespace);
    }
}

/// A namespace to enter, if one is asked for: the one at `path`, or the unit's own. What the engine
/// may not make is left out, as systemd does in a container.
int planSpace(
    ChildPlan &plan, SharedSpaces &spaces, const QString &beginner, const QString &path, int kind)
{
    const int file = spaces.space(beginner, kind, path);
    const bool isForgiven =
        path.isEmpty() && (errno == EPERM || errno == EACCES || errno == EINVAL);
    if (file < 0 && isForgiven)
        plan.skippedProtections.append(
            skippedWarning(kind == CLONE_NEWNET ? "PrivateNetwork=" : "PrivateIPC=", errno));
    if (file < 0 && !isForgiven)
        plan.refuse(kind == CLONE_NEWNET ? exit_status::kNetwork : exit_status::kNamespace);
    return file;
}

/// As in systemd, a unit runs without its profile on a kernel without AppArmor.
void planAppArmor(ChildPlan &plan, const Sandbox &sandbox)
{
    if (sandbox.appArmorProfile.isEmpty())
        return;
    plan.confinement.isAppArmorOptional = sandbox.isAppArmorOptional;
    if (readOrEmpty("/sys/module/apparmor/parameters/enabled").startsWith('Y'))
        plan.confinement.appArmorRequest = "exec " + sandbox.appArmorProfile.toUtf8();
    else if (!sandbox.isAppArmorOptional)
        plan.skippedProtections.append(skippedWarning("AppArmorProfile=", EOPNOTSUPP));
}

/// Whether this process has CAP_SYS_ADMIN: root of a container may not.
bool isAdmin()
{
    __user_cap_header_struct header{_LINUX_CAPABILITY_VERSION_3, 0};
    __user_cap_data_struct data[2]{};
    return syscall(SYS_capget, &header, data) == 0 &&
           (data[0].effective & (1U << CAP_SYS_ADMIN)) != 0;
}

} // namespace

QString skippedWarning(const char *setting, int error)
{
    return QStringLiteral("%1 cannot be applied on this machine, ignoring: %2")
        .arg(QString::fromUtf8(setting), QString::fromLocal8Bit(strerror(error)));
}

void planConfinement(ChildPlan &plan, const SpawnRequest &request, const ConfinementParts &parts)
{
    if (request.command.fullyPrivileged)
        return;
    const Sandbox &sandbox = request.exec.sandbox;
    Confinement &out = plan.confinement;
    const bool hasNetwork = sandbox.privateNetwork || !sandbox.networkPath.isEmpty();
    const bool hasIpc = sandbox.privateIpc || !sandbox.ipcPath.isEmpty();
    const bool shares = hasNetwork || hasIpc || sandbox.privateTmp;
    const QString beginner =
        shares ? parts.spaces.enter(request.unit, request.joins) : request.unit;
    if (needsOwnMounts(sandbox) || (hasOtherRoot(request.exec) && sandbox.mountApi.value_or(true)))
        planOwnMounts(plan, request, parts, beginner);
    if (hasNetwork)
        out.network = planSpace(plan, parts.spaces, beginner, sandbox.networkPath, CLONE_NEWNET);
    if (hasIpc)
        out.ipc = planSpace(plan, parts.spaces, beginner, sandbox.ipcPath, CLONE_NEWIPC);
    planAppArmor(plan, sandbox);
    out.ownHostname = sandbox.protectHostname;
    out.ownUsers = sandbox.privateUsers;
    out.uid = plan.uid.value_or(geteuid());
    out.gid = plan.gid.value_or(getegid());
    auto filters = parts.syscalls.programs(sandbox);
    if (!filters)
        return plan.refuse(exit_status::kSeccomp);
    out.filters = std::move(*filters);
    // Who is not privileged may install filters only after giving up to gain more.
    const bool staysAdmin = isAdmin() && plan.uid.value_or(0) == 0;
    out.noNewPrivileges = sandbox.noNewPrivileges || (!out.filters.empty() && !staysAdmin);
    out.bounding = boundingSet(sandbox);
    out.ambient = sandbox.ambient & out.bounding;
    out.secureBits = sandbox.secureBits;
}

} // namespace qd::units
