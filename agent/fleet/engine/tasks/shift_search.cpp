// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/shift_search.h"

#include "agent/fleet/engine/tasks/failover_plan.h"

#include <QSet>
#include <algorithm>

namespace qd::fleet {

ShiftSearch::ShiftSearch(const ClusterView &view, const Tasks &tasks)
    : m_view(view)
    , m_tasks(tasks)
{
    const Snapshot now = snapshotOf(view);
    m_places.setPolicy(view.policy);
    for (const Machine &machine : view.machines) {
        m_places.of(machine.id).tenants = now.on(machine.id);
        m_places.setMachine(machine);
    }
}

std::optional<Shift> ShiftSearch::next()
{
    const std::vector<const Place *> all = givers();
    const qint64 least = all.empty() ? 0 : all.back()->tenants.weight();
    for (const Place *from : all) {
        if (from->tenants.weight() - least < 2)
            break;
        if (auto shift = shiftFrom(*from, least))
            return shift;
    }
    return std::nullopt;
}

/// The one with the most load first.
std::vector<const Places::Place *> ShiftSearch::givers()
{
    std::vector<const Place *> out;
    for (const Machine &machine : m_view.machines) {
        if (!machine.cordoned)
            out.push_back(&m_places.of(machine.id));
    }
    std::stable_sort(out.begin(), out.end(), [](const Place *one, const Place *other) {
        return one->tenants.weight() > other->tenants.weight();
    });
    m_looks += out.size();
    return out;
}

/// `least`: the load of the machine that has the least.
std::optional<Shift> ShiftSearch::shiftFrom(const Place &from, qint64 least)
{
    const Needs there = from.tenants.units();
    const qint64 load = from.tenants.weight();
    const QList<QStringList> groups = groupsOf(there);
    for (const QStringList &units : groups) {
        Needs needs;
        qint64 weight = 0;
        for (const QString &unit : units) {
            needs.insert(unit, there.value(unit));
            weight += needs[unit].weight;
        }
        if (weight == 0 || load - least <= weight)
            continue;
        const QStringList avoided = avoidedBy(units);
        if (const Place *to = lighter(needs, avoided, load - weight))
            return Shift{units, from.machine.id, to->machine.id, avoided};
    }
    return std::nullopt;
}

/// What can leave the machine, each with those that it belongs to. First what costs the least: few
/// units, and those that do not run anyway.
QList<QStringList> ShiftSearch::groupsOf(const Needs &there)
{
    m_looks += quint64(there.size());
    const bool isAnyBound = std::any_of(
        there.begin(), there.end(), [](const Requirements &need) { return !need.peers.isEmpty(); });
    struct Group {
        QStringList units;
        bool isRunning;
    };
    std::vector<Group> found;
    QSet<QString> seen;
    for (auto it = there.begin(); it != there.end(); ++it) {
        if (stays(it.key(), *it) || seen.contains(it.key()))
            continue;
        const QStringList group =
            isAnyBound ? boundTogether(it.key(), there) : QStringList{it.key()};
        seen.unite(QSet<QString>(group.begin(), group.end()));
        const bool isHeld = std::any_of(group.begin(), group.end(), [&](const QString &unit) {
            return stays(unit, *there.constFind(unit));
        });
        const auto isRunning = [this](const QString &unit) { return runs(unit); };
        if (!isHeld)
            found.push_back({group, std::any_of(group.begin(), group.end(), isRunning)});
    }
    std::stable_sort(found.begin(), found.end(), [](const Group &one, const Group &other) {
        return std::pair(one.units.size(), one.isRunning) <
               std::pair(other.units.size(), other.isRunning);
    });
    QList<QStringList> out;
    for (const Group &group : found)
        out.append(group.units);
    return out;
}

/// What was packed is not to be spread, a job would begin anew, and what has failed may have a
/// failover, which says where it is to be.
bool ShiftSearch::stays(const QString &unit, const Requirements &need) const
{
    if (need.global || (need.runOnce && !need.isOver) || packs(need, m_view.policy))
        return true;
    if (!need.stateDirectories.isEmpty()) // an even load is not worth a start without its files
        return true;
    const auto known = m_view.units.constFind(unit);
    return need.movesOnFailure > 0 && known != m_view.units.constEnd() &&
           known->health == Health::Failed;
}

bool ShiftSearch::runs(const QString &unit) const
{
    const auto known = m_view.units.constFind(unit);
    return known != m_view.units.constEnd() && known->desired == Unit::Target::Launched;
}

QStringList ShiftSearch::avoidedBy(const QStringList &units) const
{
    QStringList out;
    for (const QString &unit : units) {
        if (const auto task = m_tasks.constFind(unit); task != m_tasks.constEnd())
            out += failedOn(*task, m_view.units.value(unit));
    }
    return out;
}

/// The machine with the least load that takes them all; null: none has less than `below`. Their own
/// has more.
const Places::Place *ShiftSearch::lighter(const Needs &units, QStringList closed, qint64 below)
{
    const QString lead = leadOf(units);
    const Workload workload{lead, units.value(lead)};
    for (const QString &machine : std::as_const(closed))
        setClosed(machine, true);
    const Place *out = m_places.best(workload, double(below));
    while (out != nullptr && !obstacleOfOthers(units, out->machine, out->tenants).isEmpty()) {
        closed.append(out->machine.id);
        setClosed(closed.last(), true);
        out = m_places.best(workload, double(below));
    }
    for (const QString &machine : std::as_const(closed))
        setClosed(machine, false);
    return out;
}

void ShiftSearch::setClosed(const QString &machineId, bool isClosed)
{
    const auto known = m_view.machines.constFind(machineId);
    if (known == m_view.machines.constEnd())
        return; // it is lost
    Machine machine = *known;
    machine.cordoned = machine.cordoned || isClosed;
    m_places.setMachine(machine);
}

QString ShiftSearch::whyOf(const Shift &shift)
{
    const Place &from = m_places.of(shift.from);
    const Place &to = m_places.of(shift.to);
    return QStringLiteral("%1 has %2 units, %3 has %4")
        .arg(nameOf(from.machine))
        .arg(from.tenants.size())
        .arg(nameOf(to.machine))
        .arg(to.tenants.size());
}

void ShiftSearch::carryOut(const Shift &shift)
{
    for (const QString &unit : shift.units) {
        m_places.take(m_places.of(shift.from), unit);
        m_places.put(
            m_places.of(shift.to), unit,
            std::make_shared<const Requirements>(m_view.units.value(unit).need));
    }
}

} // namespace qd::fleet
