// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/task_round.h"

#include "agent/fleet/engine/tasks/drain_plan.h"
#include "agent/fleet/engine/tasks/failover_plan.h"
#include "agent/fleet/engine/tasks/rebalance_plan.h"
#include "agent/fleet/engine/tasks/rollout_plan.h"

#include <algorithm>

namespace qd::fleet {

using State = UnitMove::State;

namespace {

void add(TaskRound &out, const TaskRound &more)
{
    out.moves.writes += more.moves.writes;
    out.moves.reasons.insert(more.moves.reasons);
    out.tasks += more.tasks;
    out.texts.insert(more.texts);
}

} // namespace

/// Each counts on what the one before has left where it is.
TaskRound
taskRound(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now)
{
    TaskRound out = drainPlan(tasks, view, now);
    if (out.moves.writes.isEmpty())
        add(out, failoverStep(tasks, view, now));
    for (const FleetTask &task : tasks) {
        if (task.stage != FleetTask::Stage::Running)
            continue;
        if (task.kind == FleetTask::Kind::Rollout)
            add(out, rolloutStep(task, view, now));
        else if (task.kind == FleetTask::Kind::Rebalance && out.moves.writes.isEmpty())
            add(out,
                rebalanceStep(task, tasks, view, now)); // else when the others have their place
    }
    return out;
}

FleetTask timedAnew(FleetTask task, const QDateTime &now)
{
    if (task.stage != FleetTask::Stage::Running || task.isCordon())
        return task;
    if (task.deadline.isValid())
        task.deadline = now.addSecs(kPatienceS);
    task.next = {};
    return task;
}

bool has(const FleetTask &task, State state)
{
    return std::any_of(task.moves.begin(), task.moves.end(), [state](const UnitMove &move) {
        return move.state == state;
    });
}

UnitMove setOut(const PlannedUnit &unit, const QString &to)
{
    if (unit.health == Health::Well)
        return {unit.name, unit.target, to, State::Moving, {}};
    // A unit in a crash loop is Pending while it waits for its next restart.
    const QString reason = unit.health == Health::Failed
                               ? QStringLiteral("it had failed before the move")
                               : QStringLiteral("it was not running before the move");
    return {unit.name, unit.target, to, State::Moved, reason};
}

void endTask(FleetTask &task, FleetTask::Stage how, const QDateTime &now)
{
    task.stage = how;
    task.ended = now;
    task.awaitsPromotion = false;
}

bool isHeldUp(FleetTask &task, const QDateTime &now)
{
    const bool hasFailed = has(task, State::Failed);
    const bool waits = has(task, State::Moving);
    if (hasFailed)
        endTask(task, FleetTask::Stage::Stopped, now);
    else if (waits && now >= task.deadline)
        endTask(task, FleetTask::Stage::DeadlinePassed, now);
    return hasFailed || waits;
}

bool isPausing(FleetTask &task, const QDateTime &now)
{
    if (task.pause > 0 && !task.next.isValid() && has(task, State::Moved))
        task.next = now.addSecs(task.pause);
    return task.next.isValid() && now < task.next;
}

void judge(UnitMove &move, const PlannedUnit &unit)
{
    if (unit.target.isEmpty() && !unit.need.global && !unit.need.isOver) {
        move.state = State::Failed;
        move.reason = QStringLiteral("no node can run it");
    } else if (unit.health == Health::Failed) {
        move.state = State::Failed;
        move.reason = QStringLiteral("the unit failed");
    } else {
        move.state = unit.health == Health::Well ? State::Moved : State::Moving;
    }
}

UnitMove followed(UnitMove move, const PlannedUnit &unit)
{
    if (move.state == State::Moved && move.to == unit.target)
        return move;
    move.to = unit.target;
    move.reason.clear();
    if (unit.target == move.from) {
        move.to.clear();
        move.state = State::Waiting;
    } else {
        judge(move, unit);
    }
    return move;
}

} // namespace qd::fleet
