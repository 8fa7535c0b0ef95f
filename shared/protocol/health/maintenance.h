// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/health/incidents.h"

/// Tells what an operation has taken down on purpose from what has failed. Pure.
///
///     since                  the agent stops           end            end + settling   until
///       |---- its workloads -------|---- and its node ---|-- what still starts --|        |
///
/// Work covers a problem only if it names the problem's object, the problem began after the work
/// did, and the deadline has not passed. It never covers a lost quorum, or a fault that waiting
/// does not end, such as a missing image.
namespace qd::health {

/// By problem ID. `until` is valid in each.
QHash<QString, PlannedWork>
coverageOf(const Problems &problems, const QList<PlannedWork> &planned, const IncidentFacts &facts);

/// One `work.overdue` for each that has passed its deadline.
Problems overdueProblems(const QList<PlannedWork> &planned, const QDateTime &now);

} // namespace qd::health
