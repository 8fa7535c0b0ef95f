// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"

namespace qd::install {

/// Records what the agent may do to the machine's firewall and Docker. It must precede the node's
/// identity, because a node that has one keeps its choices. Only for an installed machine.
Result<void> prepareHost(const node::Config &config);
/// Opens the firewall for the mesh, because nodes behind NAT must reach this one before it joins.
Result<void> admitMesh(const node::Config &config);

} // namespace qd::install
