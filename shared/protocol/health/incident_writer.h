// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/health/incidents.h"

namespace qd::health {

enum class Cause { NoQuorum, NodeDown, NodeStarting, FullDisk, Application, Planned, Other };

struct ProblemGroup {
    QString id;
    Cause cause = Cause::Other;
    Problems problems; ///< not empty; the first is closest to the cause
};

bool hasRule(const HealthProblem &problem, std::initializer_list<RuleId> rules);
bool isNodeDown(const HealthProblem &problem);
/// Whether the text has the name as a whole word.
bool mentions(const QString &text, const QString &name);
/// Empty if it is not known to affect one.
QString affectedApplication(const HealthProblem &problem, const IncidentFacts &facts);
/// The earliest time at which it is known to have existed.
QDateTime onsetOf(const HealthProblem &problem, const IncidentFacts &facts);

/// Says what has happened, and what can be done. A choice that loses data follows all that do not.
Incident writeIncident(const ProblemGroup &group, const IncidentFacts &facts);

} // namespace qd::health
