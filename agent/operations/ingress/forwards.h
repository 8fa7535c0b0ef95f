// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/kube/core/context.h"
#include "shared/protocol/api/methods/forwards.h"

/// A forward is a route to a machine outside the cluster: an Ingress in the namespace default,
/// which owns a Service and its EndpointSlice. An interrupted call leaves a degraded route, and
/// can be repeated.
namespace qd::ingress {

kube::Key forwardKey(const QString &host);
Task<> setForward(kube::Context context, control::NodeLookup nodes, api::IngressForward request);
Task<> removeForward(kube::Context context, api::IngressHost request);

} // namespace qd::ingress
