// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/failover_plan.h"
#include "agent/fleet/engine/tasks/relocation.h"

/// Rebalancing the plain way: before each move every unit that might leave asks every machine. Too
/// slow for a large cluster, and easy to see through. What rebalancePlan() finds must be the same.
namespace qd::test {

using namespace qd::fleet;

class PlainRebalance {
public:
    PlainRebalance(const ClusterView &view, const QMap<QString, FleetTask> &tasks)
        : m_view(view)
        , m_tasks(tasks)
        , m_now(snapshotOf(view))
    {
    }

    QList<UnitMove> plan()
    {
        while (moveSome()) {
        }
        return std::move(m_out);
    }

private:
    bool moveSome()
    {
        QStringList givers;
        for (const Machine &machine : std::as_const(m_now.machines)) {
            if (!machine.cordoned)
                givers.append(machine.id);
        }
        std::stable_sort(givers.begin(), givers.end(), [this](const auto &a, const auto &b) {
            return m_now.load(a) > m_now.load(b);
        });
        for (const QString &from : std::as_const(givers)) {
            const QList<QStringList> groups = groupsOn(from);
            for (const QStringList &units : groups) {
                if (move(units, from))
                    return true;
            }
        }
        return false;
    }

    /// Only when it makes both machines more equal.
    bool move(const QStringList &units, const QString &from)
    {
        qint64 weight = 0;
        QStringList avoided;
        for (const QString &unit : units) {
            weight += m_now.on(from).units().value(unit).weight;
            avoided += failedOn(m_tasks.value(unit), m_view.units.value(unit));
        }
        const QString to = relocate(units, from, m_now, avoided).node;
        if (weight == 0 || to.isEmpty() || m_now.load(from) - m_now.load(to) <= weight)
            return false;
        const QString why = QStringLiteral("%1 has %2 units, %3 has %4")
                                .arg(m_now.nameOf(from))
                                .arg(m_now.on(from).size())
                                .arg(m_now.nameOf(to))
                                .arg(m_now.on(to).size());
        for (const QString &unit : units)
            m_out.append({unit, from, to, UnitMove::State::Waiting, why});
        QList<TargetWrite> writes;
        reassign(units, from, to, m_now, writes);
        return true;
    }

    /// First the small ones, and those that do not run.
    QList<QStringList> groupsOn(const QString &machine) const
    {
        const Needs local = m_now.on(machine).units();
        const QStringList names = local.keys();
        QStringList seen;
        QList<QStringList> out;
        for (const QString &name : names) {
            if (stays(name) || seen.contains(name))
                continue;
            const QStringList group = boundTogether(name, local);
            seen += group;
            if (std::none_of(
                    group.begin(), group.end(), [this](auto &unit) { return stays(unit); }))
                out.append(group);
        }
        const auto cost = [this](const QStringList &group) {
            return std::pair(
                group.size(), std::any_of(group.begin(), group.end(), [this](const QString &unit) {
                    return m_view.units.value(unit).desired == Unit::Target::Launched;
                }));
        };
        std::stable_sort(out.begin(), out.end(), [&cost](const auto &a, const auto &b) {
            return cost(a) < cost(b);
        });
        return out;
    }

    bool stays(const QString &name) const
    {
        const PlannedUnit unit = m_view.units.value(name);
        return unit.need.global || (unit.need.runOnce && !unit.need.isOver) ||
               packs(unit.need, m_view.policy) ||
               (unit.need.movesOnFailure > 0 && unit.health == Health::Failed);
    }

    const ClusterView &m_view;
    const QMap<QString, FleetTask> &m_tasks;
    Snapshot m_now;
    QList<UnitMove> m_out;
};

} // namespace qd::test
