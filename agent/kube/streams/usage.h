// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/local_pods.h"
#include "agent/kube/core/object.h"
#include "agent/kube/streams/engine/usage_history.h"
#include "shared/base/clock.h"
#include "shared/protocol/api/methods/pod_streams.h"

namespace qd::kube::streams {

using Usages = api::Items<api::ResourceUsage>;

/// Reads the counters of this node and of the running containers of these pods twice, half a
/// second apart. CPU use covers a longer window if the history has one. The pointers must outlive
/// the task.
Task<Usages>
sampleUsage(LocalPods *pods, const Clock *clock, UsageHistory *history, QStringList uids);

/// The NodeMetrics or PodMetrics of an object. `usages` are its own, and not empty.
QJsonObject
metricsItem(const Object &object, const QList<api::ResourceUsage> &usages, qint64 nowMs);

} // namespace qd::kube::streams
