// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/kept_view.h"

namespace qd::fleet {

KeptView::KeptView(const ClusterView &view)
    : m_view(view)
{
    m_view.placed = snapshotOf(view).placed;
    m_view.movers.emplace();
    for (const PlannedUnit &unit : view.units)
        noteKind(unit);
}

void KeptView::setMachine(const Machine &machine)
{
    const auto known = m_view.machines.constFind(machine.id);
    const bool runsTheSame =
        known != m_view.machines.constEnd() && known->metadata == machine.metadata;
    m_view.machines.insert(machine.id, machine);
    if (!runsTheSame)
        renewGlobals(machine.id);
}

void KeptView::removeMachine(const QString &id)
{
    if (m_view.machines.remove(id) > 0)
        renewGlobals(id);
}

void KeptView::setUnit(const PlannedUnit &unit)
{
    const auto known = m_view.units.constFind(unit.name);
    const bool staysThere = known != m_view.units.constEnd() && known->need == unit.need &&
                            known->desired == unit.desired && known->target == unit.target;
    if (!staysThere)
        takeOff(unit.name);
    m_view.units.insert(unit.name, unit);
    if (!staysThere)
        put(unit);
}

void KeptView::removeUnit(const QString &name)
{
    takeOff(name);
    m_view.units.remove(name);
}

void KeptView::noteKind(const PlannedUnit &unit)
{
    if (unit.need.global)
        m_globals.insert(unit.name);
    if (unit.need.movesOnFailure > 0)
        m_view.movers->insert(unit.name);
}

void KeptView::put(const PlannedUnit &unit)
{
    noteKind(unit);
    const QStringList machines = placesOf(unit, m_view.machines);
    for (const QString &machine : machines)
        (*m_view.placed)[machine].insert(unit.name, unit.need);
}

void KeptView::takeOff(const QString &unit)
{
    m_globals.remove(unit);
    m_view.movers->erase(unit);
    const auto known = m_view.units.constFind(unit);
    if (known == m_view.units.constEnd())
        return;
    const QStringList machines = placesOf(*known, m_view.machines);
    for (const QString &machine : machines)
        (*m_view.placed)[machine].remove(unit);
}

/// They run wherever the metadata are.
void KeptView::renewGlobals(const QString &machineId)
{
    const auto machine = m_view.machines.constFind(machineId);
    for (const QString &name : std::as_const(m_globals)) {
        const PlannedUnit &unit = *m_view.units.constFind(name);
        Tenants &there = (*m_view.placed)[machineId];
        there.remove(name);
        if (machine != m_view.machines.constEnd() && unit.desired != Unit::Target::Inactive &&
            hasMetadata(*machine, unit.need))
            there.insert(name, unit.need);
    }
}

} // namespace qd::fleet
