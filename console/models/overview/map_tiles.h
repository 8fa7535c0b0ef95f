// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "cluster_state.h"
#include "console/models/common/map_data.h"

namespace qd::models {

/// The tiles of the cluster map, sized by memory or by CPU. The workloads that `state` counts but
/// does not list become one tile for each node and state. Pure.
charts::MapData buildClusterMap(const ClusterState &state, bool byMemory);

} // namespace qd::models
