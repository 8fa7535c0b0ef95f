// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/feature.h"
#include "agent/network/overlay/firewall_keeper.h"

namespace qd::mesh {

/// What the mesh uses of the agent. The objects must outlive the feature.
struct Agent {
    const node::Config &config;
    network::NodeStatus &status;
    network::FirewallKeeper &firewall;
    std::function<Result<void>()> restart;
    std::function<bool()> wasRemoved;
};

/// Serves the mesh's methods. Only a node that has a tunnel runs anything.
control::Feature start(const control::FeatureContext &context, Agent agent);

} // namespace qd::mesh
