// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/node/install/invitation.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/mesh.h"

/// The two ways in which a joining machine gets its ticket to the mesh.
namespace qd::install {

/// From one of the invitation's voters.
Task<api::MeshTicket> requestMeshTicket(node::Config config, Invitation invitation);

/// From the operator, for a machine that cannot reach a voter. The next join takes it.
Result<void> acceptMeshTicket(const node::Config &config, const QByteArray &json);
bool hasMeshTicket(const node::NodePaths &paths);
Result<QString> clusterOfMeshTicket(const node::NodePaths &paths);
Result<api::MeshTicket> takeMeshTicket(const node::NodePaths &paths);

} // namespace qd::install
