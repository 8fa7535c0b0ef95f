// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/context.h"
#include "agent/kube/core/leadership.h"
#include "agent/kube/core/pod_access.h"

namespace qd::kube::controllers {

/// Sends a GET for a path and query to the server of an APIService.
using ReadMetrics = std::function<Task<QJsonObject>(ObjectPtr apiService, QByteArray target)>;

/// Runs the HorizontalPodAutoscalers on the leader. The arguments must outlive the result.
std::unique_ptr<QObject>
startAutoscaler(const Context &context, Leadership &leadership, PodAccess &pods, ReadMetrics read);

} // namespace qd::kube::controllers
