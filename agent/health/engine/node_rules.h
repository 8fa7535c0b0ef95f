// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/api/methods/health.h"
#include "shared/health/cluster_rules.h"

namespace qd::health {

/// How many subnets each node probes. Up to seven nodes, every pair is covered.
inline constexpr qsizetype kProbedNeighbours = 3;

/// The subnets that follow `own` in the ring of all subnets.
QStringList neighboursOf(const QString &own, QStringList subnets);

/// Combines the nodes' own checks. It attributes failed probes to the nodes that explain most of
/// them, and reports each running node that is missing from `checked` as unknown.
Problems nodeProblems(const ClusterFacts &facts, const api::NodeHealth &checked);

} // namespace qd::health
