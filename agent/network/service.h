// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"
#include "agent/network/firewall_keeper.h"

namespace qd::network {

/// Serves shared/api/methods/network.h, and runs the overlay as --overlay and the cluster's
/// settings say. If `wasRemoved` returns true when the feature is destroyed, the node's network is
/// cleaned up; otherwise it keeps forwarding without the agent. `status` and `firewall` must
/// outlive it.
control::Feature start(
    const control::FeatureContext &context, NodeStatus &status, FirewallKeeper &firewall,
    std::function<bool()> wasRemoved);

} // namespace qd::network
