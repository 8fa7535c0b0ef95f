// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/cluster_rules.h"

/// Reboots and upgrades that wait. Each is advice until its deadline, if it has one. Pure.
namespace qd::health {

/// How long a node may run an older release than another.
inline constexpr qint64 kMixedVersionSeconds = 86'400;

struct Stalls {
    Problems problems;
    Problems advice;
};

Stalls stallsOf(const ClusterFacts &facts, const api::NodeHealth &checked);

/// Whether it is about the rollback of a version that no group is meant to get any more.
bool isOfWithdrawnRelease(
    const HealthProblem &problem, const ClusterFacts &facts, const api::NodeHealth &checked);

} // namespace qd::health
