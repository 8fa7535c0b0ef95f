// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/task_round.h"

/// How machines are emptied: what is there in, who leaves next out. Pure.
namespace qd::fleet {

/// One step of all drains, in a cluster where whatever can has its place. Of a template's units so
/// many are on their way at a time, over all machines, as its drain allows: the next one leaves
/// when one of them runs elsewhere. Who can run nowhere else stays; global units do not count. The
/// tasks of a machine that has left the cluster end.
TaskRound
drainPlan(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now);

} // namespace qd::fleet
