// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QStringList>
#include <sys/types.h>

/// Operations that are the same in cgroup v1 and v2. A cgroup is named by its directory.
namespace qd {

/// A line of /proc/PID/cgroup.
struct CgroupMembership {
    QString controllers; ///< "cpu,cpuacct" or "name=systemd"; empty for the unified hierarchy
    QString path;
};
QList<CgroupMembership> parseProcCgroups(const QByteArray &text);

/// The names of the direct children.
QStringList childCgroups(const QString &directory);
/// The direct members, without those outside this PID namespace.
QList<pid_t> cgroupProcesses(const QString &directory);

/// Moves this process. On failure, sets errno.
bool enterCgroup(const QString &directory);
/// Moves as many of the direct members as it can. `to` must exist.
void moveCgroupProcesses(const QString &from, const QString &to);
/// Removes a cgroup and its descendants, except those that still contain processes.
void removeCgroupTree(const QString &directory);

} // namespace qd
