// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/driver/cgroups/control_groups.h"
#include "agent/units/driver/cgroups/cpu_sets.h"
#include "agent/units/driver/cgroups/memory_watch.h"
#include "agent/units/driver/notes.h"
#include "agent/units/engine/resource_attributes.h"

#include <QHash>
#include <QMap>
#include <QSet>
#include <functional>
#include <vector>

namespace qd::units {

/// Where a controller of the kernel's is within reach.
struct ControllerPlace {
    bool unified = false;
    QString name;   ///< "memory", "blkio"
    QString folder; ///< of the engine's own groups in it

    bool operator==(const ControllerPlace &) const = default;
};

/// The hierarchies of version 1 that this process may reach, by controller. `cgroups` and
/// `mountInfo` are the texts of /proc/PID/cgroup and /proc/PID/mountinfo.
QMap<QString, GroupPlace> findControllers(const QByteArray &cgroups, const QByteArray &mountInfo);

/// The control groups that limit and count what units use. A group's name is a unit's ControlGroup
/// property. With version 1 each controller has groups of its own, made when a unit, or a slice
/// above it, says something of it; with version 2 it is the group that tracks the processes.
class ResourceGroups {
public:
    /// Gives the processes of a group.
    using Members = std::function<QList<qint32>(const QString &group)>;

    ResourceGroups(
        QMap<Controller, ControllerPlace> places, QStringList ownFolders, Members members,
        QString unifiedFolder = {});
    ~ResourceGroups();
    ResourceGroups(const ResourceGroups &) = delete;
    ResourceGroups &operator=(const ResourceGroups &) = delete;

    /// Makes a group where it is needed, and limits it. Gives what cannot be done, a sentence each;
    /// the same one only once.
    QStringList limit(const QString &group, const ResourceSettings &resources);
    /// All that the last limit() could not do.
    QStringList unenforced(const QString &group) const { return m_unenforced.value(group); }
    /// Files that a process writes itself to, or is written to, so that it is limited; the caller
    /// closes them. A group's share of the processors has no realtime in it
    /// (CONFIG_RT_GROUP_SCHED): who is to have that stays out of there.
    std::vector<int> entries(const QString &group, Entrant who, bool isRealtime) const;
    /// Takes processes into the groups that there are; those that are below one already, where
    /// their service has put them (Delegate=), stay there.
    void takeIn(const QString &group, const QList<qint32> &pids) const;
    void release(const QString &group);
    ResourceUse use(const QString &group) const;
    /// Units' groups in which the kernel has ended processes for want of memory since the last time
    /// that they were asked for; of one group, or of all.
    QStringList shortOfMemory(const QString &group = {});
    /// Where it is noted what shortOfMemory() has told: an engine after this one does not tell of
    /// it again.
    void keep(const QString &folder);
    /// What it has told until now counts.
    void note();
    /// Groups that went with the engine before this one: what is called so from now on is new.
    void forgetOld();
    const MemoryWatch &memory() const { return m_memory; }
    void setStarting(bool starting) { m_starting = starting; }
    /// "cpu, memory, pids", for the log.
    QString description() const;

private:
    bool make(const ControllerPlace &place, const QString &group);
    bool makeFolder(const ControllerPlace &place, const QString &group);
    quint64 endedOf(const QString &group) const;
    void watchMemory(const QString &group, const QList<GroupAttribute> &written);
    bool enable(const ControllerPlace &place, const QString &group) const;
    void write(
        const QString &group, const GroupAttribute &attribute, bool isAsked,
        QStringList &complaints);
    QStringList legacyFolders() const;
    QStringList
    filter(const QString &group, const ResourceSettings &resources, const AttributeFacts &facts);

    QMap<Controller, ControllerPlace> m_places;
    QStringList m_ownFolders; ///< made for this engine alone
    Members m_members;
    QString m_unifiedFolder; ///< empty without cgroup v2
    QHash<QString, QList<GroupAttribute>> m_written;
    QSet<QString> m_known;                    ///< groups of units, not of slices
    QHash<QString, QStringList> m_unenforced; ///< by group
    QHash<QString, quint64> m_ended;          ///< processes, for want of memory, by group
    QHash<QString, quint64> m_noted;          ///< of it
    Notes m_notes;
    CpuSets m_sets; ///< of version 1
    MemoryWatch m_memory;
    bool m_starting = true;
};

/// What is within reach. `unifiedFolder`: of the engine's own groups in the unified hierarchy, if
/// processes are tracked there; `apart`: it makes a place of its own in each. `runFolder` remembers
/// that between two runs of the engine.
std::unique_ptr<ResourceGroups> openResourceGroups(
    const QString &runFolder, const QString &unifiedFolder, bool apart,
    ResourceGroups::Members members);

/// What percentages are taken of on this machine.
MachineSizes machineSizes();

} // namespace qd::units
