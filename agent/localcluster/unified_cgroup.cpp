// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/unified_cgroup.h"

#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include "shared/os/process.h"
#include <QDir>
#include <QFile>
#include <cerrno>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::host::unified {

namespace {

constexpr QLatin1StringView kMountPoint("/sys/fs/cgroup");
constexpr QLatin1StringView kProcesses("/cgroup.procs");
constexpr QLatin1StringView kLeaf("/init.scope");
constexpr int kProbeTimeoutMs = 10'000;

QByteArray readAttribute(const QString &path)
{
    return readOrEmpty(path).trimmed();
}

bool makeCgroup(const QString &directory)
{
    return ::mkdir(QFile::encodeName(directory).constData(), 0755) == 0 || errno == EEXIST;
}

tl::unexpected<Error> cgroupError(const char *action, const QString &directory)
{
    return errnoFailure(
        QStringLiteral("cannot %1 the cgroup %2").arg(QLatin1StringView(action), directory));
}

/// From the top of the mounted hierarchy down to the cgroup of a process.
QStringList lineageOf(pid_t pid)
{
    QStringList lineage{kMountPoint};
    for (const auto &[controllers, path] : parseProcCgroups(procFile(pid, "cgroup"))) {
        if (!controllers.isEmpty() || path.startsWith(u"/.."))
            continue;
        for (const QString &name : path.split(u'/', Qt::SkipEmptyParts))
            lineage.append(lineage.last() + u'/' + name);
    }
    return lineage;
}

/// The machine's root cgroup, which has no cgroup.type, may contain processes.
bool canPassControllers(const QString &directory)
{
    return !QFile::exists(directory + QStringLiteral("/cgroup.type")) ||
           readAttribute(directory + kProcesses).isEmpty();
}

/// The part of the lineage through which controllers can be passed down.
QStringList usableAncestors()
{
    QStringList ancestors;
    for (const QString &directory : lineageOf(getpid())) {
        if (!canPassControllers(directory))
            break;
        ancestors.append(directory);
    }
    return ancestors;
}

bool isWritable(const QString &directory)
{
    return ::access(QFile::encodeName(directory + kProcesses).constData(), W_OK) == 0;
}

void moveProcessesToLeaf(const QString &directory)
{
    if (makeCgroup(directory + kLeaf))
        moveCgroupProcesses(directory, directory + kLeaf);
}

/// Other processes are moved only out of a container's top cgroup, which has no ancestor to use.
void vacateCgroups()
{
    const QStringList lineage = lineageOf(getpid());
    if (!canPassControllers(lineage.first()))
        moveProcessesToLeaf(lineage.first());
    else if (
        !canPassControllers(lineage.last()) &&
        readAttribute(lineage.last() + kProcesses) == QByteArray::number(getpid()))
        moveProcessesToLeaf(lineage.last());
}

} // namespace

bool isInUse()
{
    return QFile::exists(kMountPoint + QStringLiteral("/cgroup.controllers"));
}

Result<QString> createCgroup(const QString &name)
{
    vacateCgroups();
    const QStringList ancestors = usableAncestors();
    if (ancestors.isEmpty())
        return fail(
            code::io,
            QStringLiteral("cannot move the processes out of the cgroup %1").arg(kMountPoint));
    const QString directory = ancestors.last() + u'/' + name;
    removeCgroupTree(directory); // left by a node host that was killed
    if (!makeCgroup(directory))
        return cgroupError("create", directory);
    // One at a time: a controller that is missing or not delegated must not block the others.
    for (const QString &ancestor : ancestors) {
        for (const char *controller : {"+memory", "+pids", "+cpu", "+cpuset", "+io"})
            writeKernelFile(ancestor + QStringLiteral("/cgroup.subtree_control"), controller);
    }
    return directory;
}

Result<void> enterAsNamespaceRoot(const QString &directory)
{
    if (!enterCgroup(directory) || unshare(CLONE_NEWCGROUP) != 0)
        return cgroupError("enter", directory);
    if (!makeCgroup(directory + kLeaf) || !enterCgroup(directory + kLeaf))
        return cgroupError("enter", directory + kLeaf);
    return {};
}

void joinCgroupOf(pid_t pid)
{
    enterCgroup(lineageOf(pid).last());
}

QStringList delegationCommand()
{
    if (!isInUse() || geteuid() == 0 || readAttribute(QStringLiteral("/proc/1/comm")) != "systemd")
        return {};
    const QStringList ancestors = usableAncestors();
    if (!ancestors.isEmpty() && isWritable(ancestors.last()))
        return {};
    const QStringList command =
        QStringLiteral("systemd-run --user --scope --quiet --collect --property=Delegate=yes --")
            .split(u' ');
    const auto probe = os::runBlocking({command + QStringList{"true"}, kProbeTimeoutMs});
    return probe && probe->exitCode == 0 ? command : QStringList();
}

} // namespace qd::host::unified
