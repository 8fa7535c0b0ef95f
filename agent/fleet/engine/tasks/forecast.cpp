// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/forecast.h"

#include "agent/fleet/engine/tasks/rebalance_plan.h"

#include <limits>

namespace qd::fleet {

QList<UnitMove>
forecast(FleetTask task, const ClusterView &view, const QMap<QString, FleetTask> &tasks)
{
    if (task.kind == FleetTask::Kind::Rebalance)
        return rebalancePlan(view, tasks);
    task.atOnce = std::numeric_limits<int>::max(); // nobody waits for another one
    const TaskRound round = taskRound({{task.id, task}}, view, {});
    QList<UnitMove> out;
    for (const FleetTask &each : round.tasks) { // also of units that leave where they have failed
        if (each.id == task.id)
            out = each.moves;
    }
    for (UnitMove &move : out) {
        if (move.state != UnitMove::State::Blocked)
            move.state = UnitMove::State::Waiting;
    }
    return out;
}

} // namespace qd::fleet
