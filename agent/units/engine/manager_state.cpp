// SPDX-License-Identifier: GPL-3.0-or-later
// What the engine keeps of its memory, and how it goes on with that of an engine before it.
#include "agent/units/engine/job_queue.h"
#include "agent/units/engine/manager.h"
#include "agent/units/engine/messages.h"
#include "agent/units/engine/registry.h"
#include "agent/units/engine/saved_state.h"
#include "agent/units/engine/unit_machine.h"
#include "agent/units/engine/unit_types/timer_machine.h"
#include "shared/formats/unitfile/unit_name.h"

#include <algorithm>

namespace qd::units {

namespace {

constexpr int kWarning = 4;

/// Devices are looked at, not remembered.
bool isKept(const Unit &unit)
{
    return unit.type != UnitType::Device &&
           (unit.stateChange.isSet() || unit.conditionTime.isSet() ||
            unit.type == UnitType::Snapshot);
}

bool isUnitName(const QString &name)
{
    const auto kind = unitfile::nameKind(name);
    return kind != unitfile::NameKind::Invalid && kind != unitfile::NameKind::Template;
}

/// Whose ends the unit waits for.
QList<qint32> awaited(const Unit &unit)
{
    QList<qint32> out;
    for (const qint32 pid : {unit.run.mainPid, unit.run.controlPid, unit.command.pid}) {
        if (pid > 0)
            out.append(pid);
    }
    return out;
}

QMap<QString, QList<OldSpawn>> byUnit(const QList<OldSpawn> &spawns)
{
    QMap<QString, QList<OldSpawn>> out;
    for (const OldSpawn &spawn : spawns)
        out[spawn.unit].append(spawn);
    return out;
}

} // namespace

OwnState Manager::ownState() const
{
    return {m_environment,  m_askedEnvironment, m_logLevel, m_snapshots,
            m_jobs->last(), m_jobs->failed(),   m_began,    m_finished};
}

QCborMap Manager::stateOf(const Unit &unit) const
{
    return saved::ofUnit(unit, m_parts.driver->timerAt(unit.id));
}

/// Before anybody is told: what a client knows of, the next engine knows of, too.
void Manager::keepState()
{
    const QList<Unit *> unkept = m_unkept.list();
    const QSet<JobId> unkeptJobs = std::exchange(m_unkeptJobs, {});
    const QStringList forgotten = std::exchange(m_forgotten, {});
    m_unkept.clear();
    if (!m_parts.state)
        return;
    QCborMap units;
    for (const Unit *unit : unkept) {
        if (isKept(*unit))
            units.insert(unit->id, stateOf(*unit));
    }
    for (const QString &name : forgotten) {
        const Unit *again = find(name); // somebody may have named it since
        if (!again || !isKept(*again))
            units.insert(name, nullptr);
    }
    QCborMap jobs;
    for (const JobId id : unkeptJobs) {
        const Job *job = m_jobs->find(id);
        jobs.insert(qint64(id), job ? QCborValue(saved::ofJob(*job)) : QCborValue(nullptr));
    }
    QCborMap own = saved::ofOwn(ownState());
    if (own == m_keptOwn)
        own.clear();
    else
        m_keptOwn = own;
    const QCborMap changes = saved::changes(own, units, jobs);
    if (!changes.isEmpty() && !m_parts.state->keep(changes))
        keepAll();
}

void Manager::keepAll()
{
    QCborMap units;
    for (const auto &unit : m_registry->all()) {
        if (isKept(*unit))
            units.insert(unit->id, stateOf(*unit));
    }
    QCborMap jobs;
    for (const Job *job : m_jobs->all())
        jobs.insert(qint64(job->id), saved::ofJob(*job));
    m_keptOwn = saved::ofOwn(ownState());
    m_parts.state->keepAll(saved::changes(m_keptOwn, units, jobs));
}

void Manager::goOn(const SavedState &state)
{
    const OwnState own = state.own();
    changeEnvironment({}, own.asked.value_or(own.environment));
    // These were always in it: they are the node's own, and may have changed with its files.
    if (!own.asked)
        changeEnvironment({QStringLiteral("PATH"), QStringLiteral("LANG")}, {});
    m_logLevel = own.logLevel;
    m_snapshots = own.snapshots;
    m_began = own.began;
    m_finished = own.finished;
    m_timers->beganAt(m_began);
    for (Unit *unit : allUnits())
        state.recall(*unit); // the slice that every engine has
    m_registry->recallFrom(&state);
    const auto spawns = byUnit(m_parts.driver->oldSpawns());
    for (const QString &name : state.units() + spawns.keys()) {
        if (isUnitName(name))
            m_registry->get(name);
    }
    m_jobs->takeOver(own.lastJob, own.failedJobs);
    for (const auto &[job, name] : state.jobs())
        m_jobs->takeOver(job, m_registry->get(name));
    m_registry->recallFrom(nullptr);
    for (Unit *unit : allUnits())
        goOnWith(*unit, state, spawns.value(unit->id));
    // Last, for what follows from an end may be a process that runs already.
    for (auto it = state.ends().cbegin(); it != state.ends().cend(); ++it)
        processEnded(it.key(), it.value());
    endStrangers(false);
}

/// The units of now: going on with one may bring others in.
QList<Unit *> Manager::allUnits() const
{
    QList<Unit *> out;
    for (const auto &unit : m_registry->all())
        out.append(unit.get());
    return out;
}

void Manager::goOnWith(Unit &unit, const SavedState &state, const QList<OldSpawn> &spawns)
{
    UnitMachine *machine = machineOf(unit);
    if (!machine)
        return;
    OldUnit old{unit.id, unit.controlGroup, unit.invocationId, awaited(unit)};
    old.pids.removeIf([&state](qint32 pid) { return state.ends().contains(pid); });
    // One of which the state does not know yet.
    const bool isBehind = !spawns.isEmpty() && spawns.last().number > unit.spawns;
    if (isBehind) {
        old.controlGroup = unit.groupPath;
        old.invocationId = spawns.last().invocationId;
        if (!state.ends().contains(spawns.last().pid))
            old.pids.append(spawns.last().pid);
    }
    const bool hasGroup = !old.controlGroup.isEmpty() && unit.type != UnitType::Slice;
    // One that waits for its start has left something for it (FileDescriptorStoreMax=).
    const bool isOver = isInactiveOrFailed(unit.active) && unit.job == 0;
    if (hasGroup || (unit.type == UnitType::Service && !isOver))
        m_parts.driver->takeOver(old);
    if (hasGroup)
        limit(unit);
    if (const auto at = state.timerOf(unit.id))
        m_parts.driver->armTimer(unit.id, *at);
    machine->goOn(unit);
    if (isBehind)
        machine->goOnFrom(unit, spawns.last());
}

void Manager::takeInWhatRuns()
{
    endStrangers(true);
}

/// Groups with processes, whose units do not know of them: with `takeIn` the units come to know.
void Manager::endStrangers(bool takeIn)
{
    const auto spawns = byUnit(m_parts.driver->oldSpawns());
    const QStringList groups = m_parts.driver->oldGroups();
    for (const QString &group : groups) {
        const QString name = group.section(u'/', -1);
        Unit *unit = find(name);
        if (!unit && takeIn && isUnitName(name))
            unit = &m_registry->get(name);
        if (unit && unit->controlGroup == group)
            continue;
        UnitMachine *machine = unit ? machineOf(*unit) : nullptr;
        if (takeIn && machine && unit->load == LoadState::Loaded && unit->groupPath == group &&
            machine->takeIn(*unit, spawns.value(name))) {
            m_parts.driver->takeOver({unit->id, group, unit->invocationId, awaited(*unit)});
            say(unit, messages::about(*unit, kWarning, QStringLiteral("Found running.")));
            continue;
        }
        say(unit,
            LogLine{
                kWarning, QStringLiteral("Terminating leftover processes in %1.").arg(group), {}});
        m_parts.driver->endOldGroup(group);
    }
    m_parts.driver->forgetOld();
    m_lookForGarbage = true;
    m_parts.driver->wake();
}

} // namespace qd::units
