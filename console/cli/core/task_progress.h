// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/cli/core/invocation.h"

namespace qd::cli {

/// What is new of its units since the last look, a line each. `names`: the machines', by id.
QStringList
newsOf(const FleetTask &before, const FleetTask &now, const QMap<QString, QString> &names);

/// What a task that nobody has begun would do, a line each unit.
QStringList planOf(const FleetTask &plan, const QMap<QString, QString> &names);

/// How a task that has ended has ended: a sentence, or an error that names who is left, and why.
Result<QString> outcomeOf(const FleetTask &task, const QMap<QString, QString> &names);

/// An option such as `--deadline 10m` in seconds; 0: it was not given. Nothing: it is no time, and
/// the run has ended with that.
std::optional<qint64> secondsOf(Invocation &run, const QString &option);

/// Ends it, and the run.
void cancelTask(Invocation &run, const QString &id);

/// Prints what a drain, a rollout or a rebalance would do, as ClusterApi::fleetPlan has it, and
/// ends the run.
void showPlan(
    Invocation &run, const QString &id, const QList<Node> &nodes, const QString &text = {});

/// Prints what becomes of the task; its end is that of the run.
void followTask(Invocation &run, const FleetTask &task, const QList<Node> &nodes);

} // namespace qd::cli
