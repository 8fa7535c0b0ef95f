// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/task_round.h"

/// What a task would do, before anybody begins it. Pure.
namespace qd::fleet {

/// All its steps at once, as things stand: who would go where, or get the other text (Waiting), and
/// who could not, and why (Blocked). Of a rollout `hash` is the new text. `tasks`: those that
/// stand.
QList<UnitMove>
forecast(FleetTask task, const ClusterView &view, const QMap<QString, FleetTask> &tasks = {});

} // namespace qd::fleet
