// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/object.h"
#include "shared/async/task.h"
#include "shared/net/http/answer.h"

namespace qd::kube {

/// The parts of the API that need a pod's node, whichever node that is. The API server has
/// authenticated and authorized the caller.
class PodAccess {
public:
    virtual ~PodAccess() = default;
    /// Answers a request for "log", "exec", "attach" or "portforward", also with an error.
    virtual void serve(
        const ObjectPtr &pod, const QString &subresource, const http::Request &request,
        const http::Answer &answer) = 0;
    /// The NodeMetrics or PodMetrics items of metrics.k8s.io/v1beta1 for these Nodes or Pods.
    /// Objects that have no current figures are left out.
    virtual Task<QJsonArray> metrics(std::vector<ObjectPtr> objects) = 0;
};

} // namespace qd::kube
