// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/network/overlay/firewall_keeper.h"

namespace qd::network {

/// Serves shared/protocol/api/methods/network.h, and runs the overlay as --overlay and the
/// cluster's settings say. If `wasRemoved` returns true when the feature is destroyed, the node's
/// network is cleaned up; otherwise it keeps forwarding without the agent. `status` and `firewall`
/// must outlive it. NodeTraffic explains `directPorts`.
control::Feature start(
    const control::FeatureContext &context, NodeStatus &status, FirewallKeeper &firewall,
    std::function<bool()> wasRemoved, QList<quint16> directPorts);

} // namespace qd::network
