// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/kubelet/token_source.h"

namespace qd::access {
class Service;
}

namespace qd::node {

/// The source of the tokens of this node's pods. A voter signs them, also for its workers, for as
/// long as `context.cache` exists. On a worker, `access` is null.
kube::kubelet::TokenSource startPodTokens(
    const kube::Context &context, const control::FeatureContext &agent, access::Service *access);

} // namespace qd::node
