// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/protocol/health/problems.h"

namespace qd::health {

/// How long a running pod may be unready beyond its probe's initial delay and period, and a new
/// Service may have no endpoints.
inline constexpr qint64 kUnreadyGraceMs = 5'000;
/// How long a pod may take to start, which includes pulling its images.
inline constexpr qint64 kStartGraceMs = 60'000;

/// Stalled or unavailable workloads, and Services without endpoints.
Problems workloadProblems(const kube::State &state, qint64 nowMs);

} // namespace qd::health
