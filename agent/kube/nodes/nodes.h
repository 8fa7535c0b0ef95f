// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/leadership.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/nodes/engine/device_supply.h"

namespace qd::kube::nodes {

std::unique_ptr<Leadership> startLeadership(const Context &context, fleet::Service &fleet);

/// Registers this agent's Node and runs the node controller. `apiPort` is 0 if the API is off.
control::Feature start(
    const Context &context, const control::FeatureContext &agent, Leadership &leadership,
    fleet::Service &fleet, quint16 apiPort = kDefaultApiPort,
    const std::shared_ptr<DeviceSupply> &devices = std::make_shared<DeviceSupply>());

} // namespace qd::kube::nodes
