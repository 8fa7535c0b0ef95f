// SPDX-License-Identifier: GPL-3.0-or-later
// Services that an engine before this one has started.
#include "agent/units/engine/unit_types/service_machine.h"
#include "agent/units/engine/unit_types/service_rules.h"

namespace qd::units {

namespace {

/// Where a service is while commands of a kind run.
ServiceState stateOf(ExecKind kind)
{
    switch (kind) {
    case ExecKind::Condition:
        return ServiceState::Condition;
    case ExecKind::StartPre:
        return ServiceState::StartPre;
    case ExecKind::Start:
        return ServiceState::Start;
    case ExecKind::StartPost:
        return ServiceState::StartPost;
    case ExecKind::Reload:
        return ServiceState::Reload;
    case ExecKind::Stop:
        return ServiceState::Stop;
    case ExecKind::StopPost:
        return ServiceState::StopPost;
    }
    return ServiceState::Dead;
}

} // namespace

void ServiceMachine::goOn(Unit &unit)
{
    for (const qint32 pid : {unit.run.mainPid, unit.run.controlPid}) {
        if (pid > 0)
            m_pids.insert(pid, &unit);
    }
    if (!mayHaveWatchdog(unit.run.state))
        return;
    // Nobody has listened meanwhile: it begins anew.
    armWatchdog(unit);
    // It had its name, and has it until the bus says otherwise.
    if (unit.service.type == ServiceType::DBus)
        m_busNames.insert(unit.service.busName);
}

/// As if the process had been started just now.
void ServiceMachine::goOnFrom(Unit &unit, const OldSpawn &spawn)
{
    ServiceRuntime &run = unit.run;
    unit.spawns = spawn.number;
    const auto kind = execKindFrom(spawn.step);
    if (!kind || spawn.index >= unit.service.of(*kind).size()) { // its files have changed since
        m_parts.driver->signalProcess(spawn.pid, SIGKILL);
        return;
    }
    if (isAtRest(run.state)) {
        run.result = Outcome::Success;
        run.main = {};
    }
    unit.invocationId = spawn.invocationId;
    unit.controlGroup = unit.groupPath;
    ExecCommand &command = unit.service.of(*kind)[spawn.index];
    command.run = {};
    command.run.pid = spawn.pid;
    command.run.start = m_parts.core->now();
    forgetControl(unit);
    m_pids.insert(spawn.pid, &unit);
    const bool stops = isStopping(stateOf(*kind));
    arm(unit, stops ? unit.service.timeoutStopUs : unit.service.timeoutStartUs);
    if (!spawn.isMain) {
        run.controlPid = spawn.pid;
        run.controlKind = kind;
        run.controlIndex = spawn.index;
        run.controlCommand = command.command;
        return setState(unit, stateOf(*kind));
    }
    forgetMain(unit);
    run.mainPid = spawn.pid;
    run.mainKnown = true;
    run.mainIndex = spawn.index;
    run.mainCommand = command.command;
    run.main = command.run;
    setState(unit, State::Start);
    const ServiceType type = unit.service.type;
    if (type == ServiceType::Simple || type == ServiceType::Idle)
        enterStartPost(unit);
}

/// What had to run before the main process has run; the state of a oneshot is that of its command.
bool ServiceMachine::takeIn(Unit &unit, const QList<OldSpawn> &spawns)
{
    const QList<qint32> alive = m_parts.driver->processes(unit.groupPath);
    const OldSpawn *main = nullptr;
    for (const OldSpawn &spawn : spawns) {
        if (spawn.isMain && alive.contains(spawn.pid))
            main = &spawn;
    }
    if (!main && alive.size() != 1)
        return false;
    if (main && unit.service.type == ServiceType::Oneshot) {
        goOnFrom(unit, *main);
        return true;
    }
    unit.controlGroup = unit.groupPath;
    if (main) {
        unit.invocationId = main->invocationId;
        unit.spawns = spawns.last().number;
    } else {
        unit.invocationId = m_parts.core->freshId();
    }
    adoptMain(unit, main ? main->pid : alive.first());
    arm(unit, unitfile::kInfinity);
    armWatchdog(unit);
    setState(unit, State::Running);
    return true;
}

} // namespace qd::units
