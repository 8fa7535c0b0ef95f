// SPDX-License-Identifier: GPL-3.0-or-later
// What control groups say of processes, and what processes may use because of theirs.
#include "agent/units/driver/cgroups/bpf_filters.h"
#include "agent/units/driver/cgroups/control_groups.h"
#include "agent/units/driver/exec/users.h"
#include "agent/units/driver/linux_driver.h"
#include "agent/units/driver/proc.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QDir>
#include <QFile>
#include <fcntl.h>
#include <unistd.h>

namespace qd::units {

/// With those on their way into it, whose program does not run yet.
QList<qint32> LinuxDriver::processes(const QString &controlGroup) const
{
    QList<qint32> out = m_groups->processes(controlGroup);
    for (const auto &[pid, child] : m_children) {
        const bool isMember =
            child.group == controlGroup || child.group.startsWith(controlGroup + QLatin1Char('/'));
        if (child.reportFile >= 0 && isMember && !out.contains(pid))
            out.append(pid);
    }
    return out;
}

/// A folder in which clone3() can put a new process; -1 where control groups are not unified. To be
/// closed.
int LinuxDriver::birthplaceIn(const QString &group) const
{
    const QString all = m_groups->unifiedFolder();
    if (all.isEmpty())
        return -1;
    return ::open(QFile::encodeName(all + group).constData(), O_PATH | O_DIRECTORY | O_CLOEXEC);
}

void LinuxDriver::limitResources(const QString &runFolder)
{
    m_resources = openResourceGroups(
        runFolder, m_groups->unifiedFolder(), m_groups->isApart(),
        [this](const QString &group) { return processes(group); });
    connect(&m_resources->memory(), &MemoryWatch::ranOut, this, [this] { tellShortOfMemory({}); });
}

/// Of one group, or of all.
void LinuxDriver::tellShortOfMemory(const QString &group)
{
    const QStringList groups = m_resources ? m_resources->shortOfMemory(group) : QStringList();
    for (const QString &one : groups)
        m_events->memoryRanOut(one);
    if (!groups.isEmpty())
        wake(); // so that it is noted
}

QString LinuxDriver::limits() const
{
    return m_resources ? m_resources->description() : QStringLiteral("nothing");
}

void LinuxDriver::limitGroup(
    const QString &unit, const QString &controlGroup, const ResourceSettings &resources)
{
    if (!m_resources)
        return;
    complain(unit, m_resources->limit(controlGroup, resources));
    if (controlGroup.isEmpty() || controlGroup.endsWith(QLatin1String(".slice")))
        return; // what is in a slice is in groups of its own
    m_resources->takeIn(controlGroup, processes(controlGroup));
}

QStringList LinuxDriver::unenforcedLimits(const QString &controlGroup) const
{
    return m_resources ? m_resources->unenforced(controlGroup) : QStringList();
}

/// Returns the file by which a process enters the socket unit's filtered cgroup. It is invalid if
/// the sockets will have no filter.
Result<FileDescriptor> LinuxDriver::filterSockets(const QString &unit, const SocketSettings &socket)
{
    if (socket.addresses.passesAll())
        return FileDescriptor();
    const QString top = m_groups->unifiedFolder();
    const QString directory = top.isEmpty() ? QString() : top + socket.controlGroup;
    if (!directory.isEmpty())
        QDir().mkpath(directory); // a failure shows in the next step
    if (const auto done = filterAddresses(directory, socket.addresses); !done) {
        complain(
            unit, {"IPAddressDeny= is not enforced: " + done.error().text()}, Skipped::Protection);
        return FileDescriptor();
    }

    FileDescriptor entrance(openEntrance(directory, true, Entrant::Itself));
    if (!entrance.isValid())
        return errnoFailure("cannot enter " + directory);
    return entrance;
}

void LinuxDriver::setStarting(bool starting)
{
    if (m_resources)
        m_resources->setStarting(starting);
}

ResourceUse LinuxDriver::use(const QString &controlGroup) const
{
    return m_resources ? m_resources->use(controlGroup) : ResourceUse();
}

Result<void> LinuxDriver::freezeGroup(const QString &controlGroup, bool frozen)
{
    const QString path = m_groups->unifiedFolder() + controlGroup + "/cgroup.freeze";
    if (!writeKernelFile(path, frozen ? "1" : "0"))
        return errnoFailure("cannot write " + path);
    return {};
}

/// What a service may divide further belongs to its user.
void LinuxDriver::delegate(const SpawnRequest &request)
{
    if (!request.resources.delegate || request.exec.user.isEmpty())
        return;
    if (const auto user = findUser(request.exec.user))
        m_groups->give(request.controlGroup, user->uid, user->gid);
}

QList<JournalField> LinuxDriver::journalFields(qint32 pid) const
{
    QList<JournalField> out;
    const auto add = [&out](const char *name, const QByteArray &value) {
        if (!value.isEmpty())
            out.append({name, value});
    };
    add("_COMM", procFile(pid, "comm").trimmed());
    add("_EXE", procProgram(pid));
    if (!procProgram(pid).isEmpty())
        add("_CMDLINE", procCommandLine(pid));
    const QString group = m_groups->groupOf(pid);
    const GroupOwner owner = ownerOfGroup(group);
    add("_SYSTEMD_CGROUP", group.toUtf8());
    if (owner.unit.isEmpty())
        return out;
    add("_SYSTEMD_UNIT", owner.unit.toUtf8());
    add("_SYSTEMD_SLICE", owner.slice.toUtf8());
    add("_SYSTEMD_INVOCATION_ID", m_invocations.value(owner.group).toUtf8());
    return out;
}

} // namespace qd::units
