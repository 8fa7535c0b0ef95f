// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/task_round.h"

/// How units are spread anew over the machines, with the fewest moves. Pure.
namespace qd::fleet {

/// Who would go from where to where, and why, until no move makes the load more even. What belongs
/// together goes together; a cordoned machine keeps what it has. `tasks`: those that stand, for
/// nobody goes back to where it has failed (MovesOnFailure) while that counts.
QList<UnitMove> rebalancePlan(const ClusterView &view, const QMap<QString, FleetTask> &tasks = {});

/// One that is to begin by itself now, by the policy. Nothing: the load is even enough, no move
/// would help, or machines are being drained or units replaced. After one that was stopped or
/// cancelled there is none until the store has forgotten it.
std::optional<FleetTask>
dueRebalance(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now);

/// The next step of a rebalance that runs: one unit after the other, as the plan of this moment has
/// it, with the task's pause between. It stops at the first one that does not run where it has come
/// to.
TaskRound rebalanceStep(
    FleetTask task, const QMap<QString, FleetTask> &tasks, const ClusterView &view,
    const QDateTime &now);

} // namespace qd::fleet
