// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/task_round.h"

/// How the instances of a template, or the copies of a global unit, get another text. Pure.
namespace qd::fleet {

/// The next step of a rollout that runs: so many get the text as may at once, and the next ones
/// when all that have it run, after the task's pause. When one that has it fails or is restarted,
/// also during the pause, all of them get their earlier text again, or it stops there.
TaskRound rolloutStep(FleetTask task, const ClusterView &view, const QDateTime &now);

/// Whether the machine is to have the rollout's text of a global unit already, or still. The unit
/// itself gets it when all machines have it.
bool hasNewText(const FleetTask &task, const QString &machineId);
/// From now on it goes back. Who has the earlier text is left in peace.
void turnBack(FleetTask &task, const QString &why);

} // namespace qd::fleet
