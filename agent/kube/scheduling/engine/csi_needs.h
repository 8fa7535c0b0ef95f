// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/volume_needs.h"

namespace qd::kube::scheduling {

/// The nodes on which external provisioners and drivers can serve all of a pod's claims, by
/// topology, registration, capacity and volume limits. Fails with the reasons if there is none.
Result<NodeConstraints>
nodesForDrivers(const State &state, const QList<Key> &claims, const ClaimUsers &users);

} // namespace qd::kube::scheduling
