// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/driver/activation/mount_table.h"
#include "agent/units/driver/exec/plan.h"
#include "agent/units/driver/exit_status.h"
#include "agent/units/engine/own_folders.h"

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

/// In another root: what every program expects from the kernel, and what is the unit's own.
void addToRoot(Sandbox &sandbox, const SpawnRequest &request, const ConfinementParts &parts)
{
    const ExecSettings &exec = request.exec;
    const auto bind = [&sandbox](const QString &path, const QString &target) {
        BindMount out{path, target};
        out.optional = true;
        sandbox.binds.append(out);
    };
    if (sandbox.mountApi.value_or(true)) {
        const bool hasOwnProc = sandbox.protectProc != u"default" || sandbox.procSubset != u"all";
        if (!hasOwnProc)
            bind(QStringLiteral("/proc"), QStringLiteral("/proc"));
        if (!sandbox.privateDevices)
            bind(QStringLiteral("/dev"), QStringLiteral("/dev"));
        bind(QStringLiteral("/sys"), QStringLiteral("/sys"));
        sandbox.memory.append({QStringLiteral("/run"), {}});
    }
    for (int i = 0; i < kFolderKinds; ++i) {
        for (const QString &path : ownFolders(exec, FolderKind(i)))
            bind(path, path);
    }
    for (const QString &path : {parts.notifySocket, parts.credentials}) {
        if (!path.isEmpty())
            bind(path, path);
    }
}

/// Private folders lie where only root comes: the process gets a view of that place in which there
/// is nothing but its own.
Sandbox withPrivateFolders(const ExecSettings &exec)
{
    Sandbox out = exec.sandbox;
    for (int i = 0; i < kFolderKinds; ++i) {
        const auto kind = FolderKind(i);
        const QStringList paths = isPrivate(exec, kind) ? ownFolders(exec, kind) : QStringList();
        if (!paths.isEmpty())
            out.memory.append({placeOf(kind) + QStringLiteral("/private"), QStringLiteral("ro")});
        for (const QString &path : paths)
            out.binds.append({path, path});
    }
    return out;
}

/// `beginner`: whose private folders it shares.
void planOwnMounts(
    ChildPlan &plan, const SpawnRequest &request, const ConfinementParts &parts,
    const QString &beginner)
{
    UnitPlaces &places = parts.places;
    Sandbox sandbox = withPrivateFolders(request.exec);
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
        QStringList below;
        for (const QString &mount : std::as_const(scene.mounts)) {
            if (mount.startsWith(scene.root + u'/'))
                below.append(mount.mid(scene.root.size()));
        }
        scene.mounts = below;
        addToRoot(sandbox, request, parts);
    }
    for (int kind = 0; kind < kFolderKinds; ++kind)
        scene.ownFolders += ownFolders(request.exec, FolderKind(kind));
    if (sandbox.privateTmp) {
        const auto tmp = places.privateTmp(beginner);
        if (!tmp)
            return plan.refuse(exit_status::kNamespace);
        scene.tmp = tmp->tmp;
        scene.varTmp = tmp->varTmp;
    }
    plan.confinement.ownMounts = true;
    plan.confinement.mounts = planMounts(sandbox, scene);
    if (!plan.confinement.mounts.missing.isEmpty())
        plan.refuse(exit_status::kNamespace);
}

/// A namespace to enter, if one is asked for: the one at `path`, or the unit's own. What the engine
/// may not make is left out, as systemd does in a container.
int planSpace(
    ChildPlan &plan, SharedSpaces &spaces, const QString &beginner, const QString &path, int kind)
{
    const int file = spaces.space(beginner, kind, path);
    const bool isForgiven = path.isEmpty() && (errno == EPERM || errno == EACCES);
    if (file < 0 && !isForgiven)
        plan.refuse(kind == CLONE_NEWNET ? exit_status::kNetwork : exit_status::kNamespace);
    return file;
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
