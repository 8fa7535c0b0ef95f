// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

/// The decision of a HorizontalPodAutoscaler.
namespace qd::kube::controllers {

/// What a leader remembers about one autoscaler. Each entry has a time and a number of replicas.
struct ScalingHistory {
    std::deque<std::pair<qint64, qint64>> recommendations;
    std::deque<std::pair<qint64, qint64>> sizes; ///< before each change
};

struct Scaling {
    QJsonObject status;
    std::optional<qint64> replicas = {}; ///< empty: no change
};

/// Null unless it exists and is a built-in kind that can be scaled.
ObjectPtr scaleTargetOf(const State &state, const Object &autoscaler);
std::vector<ObjectPtr> activePodsOf(const State &state, const Object &workload);
/// `metrics` has the PodMetrics of the target's pods.
Scaling decideScaling(
    const State &state, const Object &autoscaler, const QJsonArray &metrics,
    ScalingHistory &history, qint64 nowMs);

} // namespace qd::kube::controllers
