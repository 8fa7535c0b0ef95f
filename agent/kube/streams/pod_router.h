// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/local_pods.h"
#include "agent/kube/core/pod_access.h"

namespace qd::kube::streams {

std::unique_ptr<PodAccess>
start(const Context &context, const control::FeatureContext &agent, LocalPods &pods);

} // namespace qd::kube::streams
