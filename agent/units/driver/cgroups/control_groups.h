// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/cgroups/process_groups.h"

#include <QByteArray>
#include <QString>
#include <optional>

/// Where this process is in the hierarchies of control groups.
namespace qd::units {

/// A place in a hierarchy that is mounted.
struct GroupPlace {
    QString mountPoint; ///< "/sys/fs/cgroup/unified"
    QString ownPath;    ///< of the process, as /proc/PID/cgroup has it; "" = the top
    QString mountRoot;  ///< the group that the mount shows at its top; "" = the top
    bool unified = false;

    /// The folder of a group that is named as in /proc/PID/cgroup.
    QString folderOf(const QString &path) const
    {
        return mountPoint + (path.startsWith(mountRoot) ? path.mid(mountRoot.size()) : path);
    }
};

/// The unified hierarchy if it is mounted, else systemd's own of version 1. `cgroups` and
/// `mountInfo` are the texts of /proc/PID/cgroup and /proc/PID/mountinfo.
std::optional<GroupPlace> findGroupPlace(const QByteArray &cgroups, const QByteArray &mountInfo);

/// Whose a group is, by its name: "/a.slice/b.service/own" is b.service's, in a.slice.
struct GroupOwner {
    QString unit;  ///< empty: no unit's
    QString slice; ///< that the unit is in
    QString group; ///< the unit's own
};
GroupOwner ownerOfGroup(const QString &group);

/// A hierarchy of version 1, by one of its controllers.
std::optional<GroupPlace>
findHierarchy(const QByteArray &cgroups, const QByteArray &mountInfo, const QByteArray &controller);

/// Opens the file by which a group is entered, -1: there is none. A new process is one thread, and
/// with version 1 a thread may enter alone: the kernel then need not wait until each processor has
/// looked up from its work, some 10 ms.
int openEntrance(const QString &folder, bool unified, Entrant who);

/// The processes in a group's folder and in all below it.
void collectProcesses(const QString &folder, QList<qint32> &out);

/// The path in a /proc/PID/cgroup for the hierarchy of `place`; nothing when it is not there.
std::optional<QString> pathIn(const QByteArray &cgroups, bool unified);

} // namespace qd::units
