// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/leadership.h"

namespace qd::kube::nodes {

std::unique_ptr<Leadership> startLeadership(const Context &context, fleet::Service &fleet);

control::Feature start(
    const Context &context, const control::FeatureContext &agent, Leadership &leadership,
    fleet::Service &fleet);

} // namespace qd::kube::nodes
