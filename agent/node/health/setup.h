// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/local_pods.h"
#include "agent/operations/core/feature.h"

namespace qd::fleet {
class Service;
}

namespace qd::health {

/// What the checks read. The objects outlive the feature.
struct Setup {
    control::FeatureContext agent;
    kube::Context kubernetes;
    const kube::LocalPods *pods; ///< null if this node cannot run containers
    const operations::Features &operations;
    fleet::Service &fleet;
    std::vector<const containers::Runtime *> runtimes = {};
    qint64 startedMs = agent.clock.monotonicMs();
};

} // namespace qd::health
