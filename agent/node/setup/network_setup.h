// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/network/overlay/engine/cluster_ranges.h"

namespace qd::node {

/// The ranges that `init` would give a new cluster, checked against this machine's routes. Without
/// --pod-network, there is a pod network if this node can run the overlay. Changes nothing.
Result<network::ClusterRanges> chooseRanges(const Config &config);

/// Whether a new cluster's pod network starts with WireGuard: if this machine can run it.
/// Prints a warning about a public address.
bool chooseEncryption(const Config &config, const network::ClusterRanges &ranges);

} // namespace qd::node
