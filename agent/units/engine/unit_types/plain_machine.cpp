// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/units/engine/unit_types/plain_machine.h"

#include "agent/units/engine/effective_resources.h"

namespace qd::units {

StartAnswer PlainMachine::start(Unit &unit)
{
    unit.invocationId = m_core->freshId();
    setState(unit, ActiveState::Active);
    return StartAnswer::Begun;
}

StartAnswer PlainMachine::stop(Unit &unit)
{
    setState(unit, ActiveState::Inactive);
    return StartAnswer::Begun;
}

void PlainMachine::setState(Unit &unit, ActiveState state)
{
    const ActiveState before = unit.active;
    unit.active = state;
    unit.sub = state == ActiveState::Active ? QStringLiteral("active") : QStringLiteral("dead");
    if (unit.type == UnitType::Slice)
        followGroup(unit);
    m_core->stateChanged(unit, before, {});
}

/// A slice's group is there, with its limits, before the first unit in it starts.
void PlainMachine::followGroup(Unit &unit)
{
    unit.controlGroup = unit.active == ActiveState::Active ? unit.groupPath : QString();
    if (unit.active == ActiveState::Active)
        m_driver->limitGroup(unit.id, unit.controlGroup, effectiveResources(unit));
    else if (!unit.groupPath.isEmpty())
        m_driver->releaseGroup(unit.groupPath);
}

} // namespace qd::units
