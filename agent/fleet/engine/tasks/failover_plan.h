// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/task_round.h"

/// How a unit that fails where it is gets to another machine, when it asks for that. Pure.
namespace qd::fleet {

/// The next step of all units that have failed, or had. Each failure makes the wait before the next
/// move twice as long. The count of a unit stands in its task, until it has run well for as long as
/// the store keeps that.
TaskRound
failoverStep(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now);

/// Whether its end is no reason to forget it: a unit that has failed too often, and stays where it
/// is.
bool isGivenUp(const FleetTask &task);
/// It stays where it is until it has run well again, or is started anew.
void giveUp(FleetTask &task, const QDateTime &now);

/// The machines where the unit has failed, as long as that counts: until it has run well for an
/// hour, or gets another text.
QStringList failedOn(const FleetTask &failover, const PlannedUnit &unit);

/// What comes next for a unit that has failed; empty: nothing does.
QString failoverText(const FleetTask &task, const Requirements &need);

} // namespace qd::fleet
