// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"

namespace qd::node {

/// Whether the state directory belongs to a voter or worker that was removed from its cluster.
bool isRemovedNode(const NodePaths &paths);

/// What of a removed node's workloads is to be stopped.
enum class Leftovers { Pods, PodsAndUnits };

/// Asks the unit engine to stop what the cluster now runs elsewhere. It needs no store, which a
/// removed node cannot reach. Call it after the agent is destroyed, whose kubelet would restart
/// the pods. It runs the event loop. It also erases the keys that the cluster's operations left.
Result<void> stopLeftovers(const Config &config, Leftovers which);

} // namespace qd::node
