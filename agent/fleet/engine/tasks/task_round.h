// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/reconcile.h"
#include "shared/protocol/model/fleet_task.h"

namespace qd::fleet {

/// What the engine has to write for the tasks.
struct TaskRound {
    EngineRound moves;
    QList<FleetTask> tasks;       ///< those that are other ones now
    QMap<QString, QString> texts; ///< unit -> hash of the text that it gets
};

/// The next step of everything that an operator has asked for, and of what goes away from where it
/// fails, in a cluster where whatever can has its place.
TaskRound
taskRound(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now);

/// Its steps are timed by the clock of the machine whose engine leads; the next one's may say
/// something else. Then a step in progress gets its time anew. The end of a drain stays: an
/// operator has named it.
FleetTask timedAnew(FleetTask task, const QDateTime &now);

/// The way of a unit that leaves its machine for another one now. One that does not run is there as
/// soon as it has its place: nobody waits for it.
UnitMove setOut(const PlannedUnit &unit, const QString &to);

/// So many seconds a unit may take to run with what is new to it.
inline constexpr qint64 kPatienceS = 600;
bool has(const FleetTask &task, UnitMove::State state);

void endTask(FleetTask &task, FleetTask::Stage how, const QDateTime &now);
/// Whether units of the last step are still to run before the next one. A task with one that has
/// failed ends, and so does one whose time for that is up.
bool isHeldUp(FleetTask &task, const QDateTime &now);

/// Whether the pause after the last step lasts still.
bool isPausing(FleetTask &task, const QDateTime &now);

/// Whether a unit runs that is to be somewhere else, or to have another text, than before.
void judge(UnitMove &move, const PlannedUnit &unit);
/// What has become of it, by where the unit is now, and how it fares. Waiting: it is where it was.
UnitMove followed(UnitMove move, const PlannedUnit &unit);

} // namespace qd::fleet
