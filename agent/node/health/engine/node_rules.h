// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/node_status.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/api/methods/versions.h"
#include "shared/protocol/health/cluster_rules.h"

namespace qd::health {

/// How many subnets each node probes. Up to seven nodes, every pair is covered.
inline constexpr qsizetype kProbedNeighbours = 3;

/// The subnets that follow `own` in the ring of all subnets.
QStringList neighboursOf(const QString &own, QStringList subnets);

/// Programs that a restart would replace with the installed version.
Problems versionProblems(const api::NodeVersions &versions, const Subject &node);
/// `workloads` has the names of those that lack a limit or a protection, by the cause.
Problems limitProblems(const QMultiMap<QString, QString> &workloads, const Subject &node);
/// What the firewall, the Service proxy and the DNS server report.
Problems networkProblems(const network::NodeStatus &status, const Subject &node);

/// Combines the nodes' own checks. It attributes failed probes to the nodes that explain most of
/// them, and reports each running node that is missing from `checked` as unknown.
Problems nodeProblems(const ClusterFacts &facts, const api::NodeHealth &checked);

} // namespace qd::health
