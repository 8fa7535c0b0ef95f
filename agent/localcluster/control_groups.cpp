// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/machine.h"

#include "shared/os/cgroup.h"
#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QDir>
#include <QFile>

namespace qd::host {

namespace {

/// The directory of a cgroup; empty if nodes do not use its hierarchy.
QString ownFolder(const CgroupMembership &membership)
{
    const auto &[controllers, path] = membership;
    if (controllers == QLatin1String("name=systemd"))
        return QStringLiteral("/sys/fs/cgroup/systemd") + path;
    const QString legacy = QStringLiteral("/sys/fs/cgroup/") + controllers;
    const bool isUsed = !controllers.startsWith(QLatin1String("name="));
    if (!controllers.isEmpty())
        return isUsed && QFile::exists(legacy + QStringLiteral("/cgroup.procs")) ? legacy + path
                                                                                 : QString();
    const bool hybrid = QFile::exists(QStringLiteral("/sys/fs/cgroup/unified/cgroup.procs"));
    return hybrid ? QStringLiteral("/sys/fs/cgroup/unified") + path : QString();
}

/// A group of cpuset lets nobody in before it has processors and memory: it gets those of the group
/// above it. Version 2 does that by itself.
void inheritSets(const QString &folder)
{
    if (!QFile::exists(folder + QStringLiteral("/tasks")))
        return;
    const QString above = QDir::cleanPath(folder + QStringLiteral("/.."));
    for (const char *name : {"/cpuset.cpus", "/cpuset.mems"})
        writeKernelFile(folder + name, readOrEmpty(above + name));
}

} // namespace

void thawCgroupTree(const QString &directory)
{
    if (!writeKernelFile(directory + "/freezer.state", "THAWED"))
        return;
    for (const QString &child : childCgroups(directory))
        thawCgroupTree(directory + u'/' + child);
}

void joinControlGroupsOf(pid_t pid)
{
    for (const CgroupMembership &line : parseProcCgroups(procFile(pid, "cgroup"))) {
        if (const QString directory = ownFolder(line); !directory.isEmpty())
            enterCgroup(directory);
    }
}

QStringList enterControlGroups(const QString &name)
{
    QStringList entered;
    for (const CgroupMembership &line : parseProcCgroups(readOrEmpty("/proc/self/cgroup"))) {
        const QString parent = ownFolder(line);
        if (parent.isEmpty())
            continue;
        const QString folder = QDir::cleanPath(parent + QStringLiteral("/quarterdeck-") + name);
        QDir().mkpath(folder);
        inheritSets(folder);
        if (enterCgroup(folder))
            entered.append(folder);
    }
    return entered;
}

void leaveControlGroups(const QStringList &groups)
{
    for (const QString &group : groups) {
        enterCgroup(QDir::cleanPath(group + QStringLiteral("/..")));
        removeCgroupTree(group);
    }
}

} // namespace qd::host
