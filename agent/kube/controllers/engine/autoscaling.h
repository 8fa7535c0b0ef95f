// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "shared/formats/kube/labels.h"

/// The decision of a HorizontalPodAutoscaler.
namespace qd::kube::controllers {

/// What a leader remembers about one autoscaler. Each entry has a time and a number of replicas.
struct ScalingHistory {
    std::deque<std::pair<qint64, qint64>> recommendations;
    std::deque<std::pair<qint64, qint64>> sizes; ///< before each change
};

struct Measurements {
    QJsonArray usage; ///< the PodMetrics of the target's pods
    /// For each entry of spec.metrics: the items from its metrics API, if it needs one.
    QList<Result<QJsonArray>> queried = {};
};

struct Scaling {
    QJsonObject status;
    std::optional<qint64> replicas = {}; ///< empty: no change
};

/// The subresource `scale` of an autoscaler's target.
struct ScaleTarget {
    ObjectPtr object;
    std::optional<Selector> selector; ///< of its pods; empty if it has none, or an invalid one
    std::string replicasPath = "spec.replicas";
    QString version = {}; ///< of a custom kind, to which the path belongs
};

/// Fails unless the target is in the autoscaler's namespace and has the subresource.
Result<ScaleTarget> scaleTargetOf(const State &state, const Object &autoscaler);
std::vector<ObjectPtr> activePodsOf(const State &state, const ScaleTarget &target);
Scaling decideScaling(
    const State &state, const Object &autoscaler, const Measurements &measurements,
    ScalingHistory &history, qint64 nowMs);

} // namespace qd::kube::controllers
