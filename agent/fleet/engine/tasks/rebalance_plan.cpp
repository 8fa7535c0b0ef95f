// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/rebalance_plan.h"

#include "agent/fleet/engine/tasks/shift_search.h"

#include <algorithm>

namespace qd::fleet {

namespace {

using State = UnitMove::State;
using Tasks = QMap<QString, FleetTask>;

bool forbidsRebalance(const FleetTask &task)
{
    using Kind = FleetTask::Kind;
    const bool isAtWork = task.stage == FleetTask::Stage::Running &&
                          (task.kind == Kind::Drain || task.kind == Kind::Rollout);
    return isAtWork || (task.id == kRebalance && task.stage != FleetTask::Stage::Done);
}

/// The machines with the most and the least load, of those that may give and take.
std::pair<QString, QString> extremesOf(const Snapshot &now)
{
    std::pair<QString, QString> out;
    for (const Machine &machine : now.machines) {
        if (machine.cordoned)
            continue;
        if (out.first.isEmpty() || now.load(machine.id) > now.load(out.first))
            out.first = machine.id;
        if (out.second.isEmpty() || now.load(machine.id) < now.load(out.second))
            out.second = machine.id;
    }
    return out;
}

/// Begins the next move; false: there is none.
bool goOn(FleetTask &task, const ClusterView &view, const Tasks &tasks, EngineRound &out)
{
    const auto shift = ShiftSearch(view, tasks).next();
    if (!shift)
        return false;
    Snapshot snapshot = snapshotOf(view);
    const Choice choice = relocate(shift->units, shift->from, snapshot, shift->avoided);
    reassign(shift->units, shift->from, shift->to, snapshot, out.writes);
    for (const QString &unit : shift->units) {
        task.moves.append(setOut(view.units.value(unit), shift->to));
        out.reasons.insert(
            unit, QStringLiteral("Moved from %1 by a rebalance. %2")
                      .arg(snapshot.nameOf(shift->from), choice.sentence));
    }
    return true;
}

} // namespace

QList<UnitMove> rebalancePlan(const ClusterView &view, const Tasks &tasks)
{
    QList<UnitMove> out;
    ShiftSearch search(view, tasks);
    while (const auto shift = search.next()) {
        const QString why = search.whyOf(*shift);
        for (const QString &unit : shift->units)
            out.append({unit, shift->from, shift->to, State::Waiting, why});
        search.carryOut(*shift);
    }
    return out;
}

std::optional<FleetTask>
dueRebalance(const Tasks &tasks, const ClusterView &view, const QDateTime &now)
{
    const qint64 threshold = view.rebalance.threshold;
    if (threshold <= 0 || std::any_of(tasks.begin(), tasks.end(), forbidsRebalance))
        return std::nullopt;
    const Snapshot snapshot = snapshotOf(view);
    const auto [most, least] = extremesOf(snapshot);
    const qint64 difference = snapshot.load(most) - snapshot.load(least);
    if (difference < threshold || !ShiftSearch(view, tasks).next())
        return std::nullopt;
    FleetTask out;
    out.id = kRebalance;
    out.kind = FleetTask::Kind::Rebalance;
    out.since = now;
    out.pause = qint32(view.rebalance.pause);
    out.reason = QStringLiteral("%1 has a load of %2, %3 has %4")
                     .arg(snapshot.nameOf(most))
                     .arg(snapshot.load(most))
                     .arg(snapshot.nameOf(least))
                     .arg(snapshot.load(least));
    return out;
}

TaskRound
rebalanceStep(FleetTask task, const Tasks &tasks, const ClusterView &view, const QDateTime &now)
{
    const FleetTask before = task;
    TaskRound out;
    task.moves.removeIf([&view](const UnitMove &move) { return !view.units.contains(move.unit); });
    for (UnitMove &move : task.moves)
        move = followed(move, view.units.value(move.unit));
    task.moves.removeIf([](const UnitMove &move) { return move.state == State::Waiting; });
    if (isHeldUp(task, now) || isPausing(task, now)) {
        // the next one leaves when the last one runs, and after the pause
    } else if (goOn(task, view, tasks, out.moves)) {
        task.deadline = now.addSecs(kPatienceS);
        task.next = {};
    } else {
        endTask(task, FleetTask::Stage::Done, now);
    }
    if (task != before)
        out.tasks.append(task);
    return out;
}

} // namespace qd::fleet
