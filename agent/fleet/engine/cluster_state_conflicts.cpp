// SPDX-License-Identifier: GPL-3.0-or-later
// The part of ClusterState that keeps global units off machines with a conflicting unit.
#include "agent/fleet/engine/cluster_state.h"

#include <algorithm>
#include <iterator>

namespace qd::fleet {

/// Updates m_rivals after a unit's file has changed or the unit was destroyed.
void ClusterState::noteConflicts(const QString &name)
{
    rivalChanged(name);
    m_rivals.remove(name);
    for (auto it = m_rivals.begin(); it != m_rivals.end();) {
        it->remove(name);
        it = it->isEmpty() ? m_rivals.erase(it) : std::next(it);
    }
    const Job *const unit = job(name);
    if (unit == nullptr)
        return;
    const QStringList candidates = unit->need.global ? m_jobs.keys() : m_globals.keys();
    for (const QString &candidate : candidates) {
        const Job *const other = job(candidate);
        if (other == nullptr || !areInConflict(name, unit->need, candidate, other->need))
            continue;
        if (unit->need.global)
            m_rivals[name].insert(candidate);
        if (other->need.global)
            m_rivals[candidate].insert(name);
    }
    rivalChanged(name);
}

/// Excluding one global unit can admit another, so a change concerns all that have rivals.
void ClusterState::rivalChanged(const QString &name)
{
    const auto hasIt = [&name](const QSet<QString> &rivals) { return rivals.contains(name); };
    if (std::none_of(m_rivals.cbegin(), m_rivals.cend(), hasIt))
        return;
    for (auto it = m_rivals.cbegin(); it != m_rivals.cend(); ++it) {
        m_changed.insert(it.key());
        m_planChanges.fared.insert(it.key());
    }
}

QSet<QString> ClusterState::excludedGlobals(const Machine &machine) const
{
    QSet<QString> excluded;
    for (auto it = m_rivals.cbegin(); it != m_rivals.cend(); ++it) {
        const auto takesPrecedence = [&](const QString &name) {
            const Job *const rival = job(name);
            if (rival == nullptr || rival->desired == Unit::Target::Inactive)
                return false;
            if (!rival->need.global)
                return rival->target == machine.id && resultOf(name) == nullptr;
            return name < it.key() && hasMetadata(machine, rival->need) && !excluded.contains(name);
        };
        if (std::any_of(it->begin(), it->end(), takesPrecedence))
            excluded.insert(it.key());
    }
    return excluded;
}

/// The machines that have the metadata for a global unit, but also a conflicting unit.
QStringList ClusterState::machinesExcluding(const QString &global) const
{
    const Job *const unit = job(global);
    if (unit == nullptr || unit->desired == Unit::Target::Inactive || !m_rivals.contains(global))
        return {};
    QStringList ids;
    for (const MachineDocument &document : m_machines) {
        const Machine candidate = machineOf(document);
        if (hasMetadata(candidate, unit->need) && excludedGlobals(candidate).contains(global))
            ids.append(document.id);
    }
    return ids;
}

} // namespace qd::fleet
