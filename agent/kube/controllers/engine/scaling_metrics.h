// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/autoscaling.h"

/// The metrics of a HorizontalPodAutoscaler: where to read each, and how many replicas it calls
/// for.
namespace qd::kube::controllers {

/// A shorter sample of CPU use says too little about a bursty workload.
inline constexpr qint64 kMinCpuWindowMs = 10'000;

struct MetricQuery {
    ObjectPtr apiService;
    QByteArray target; ///< the path and query of a GET
};

/// False for CPU and memory, which the nodes measure.
bool needsMetricsApi(const QJsonObject &metric);
/// `metric` is an entry of spec.metrics.
Result<MetricQuery>
metricQueryOf(const State &state, const ScaleTarget &scaled, const QJsonObject &metric);

/// The `window` of a PodMetrics item from a node.
qint64 windowMsOf(const QJsonObject &item);

struct ScaledPods {
    std::vector<ObjectPtr> pods;
    qint64 replicas = 0; ///< of the workload's spec
    qint64 nowMs = 0;
};

struct MetricProposal {
    qint64 replicas = 0;
    QJsonObject status; ///< the entry of status.currentMetrics
};

/// `items` are PodMetrics, or the items of the response to the metric's query.
Result<MetricProposal>
proposeReplicas(const QJsonObject &metric, const QJsonArray &items, const ScaledPods &scaled);

} // namespace qd::kube::controllers
