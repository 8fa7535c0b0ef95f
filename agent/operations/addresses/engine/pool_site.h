// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/addresses/engine/table.h"
#include "shared/protocol/api/methods/mesh.h"

/// On the mesh, a pool belongs to one site. Another site may use the same private network, or have
/// an interface of the same name, but the pool's clients cannot reach it.
namespace qd::addresses {

/// Empty if the cluster has no mesh.
using MeshMembers = QList<api::MeshMember>;

/// Checks a new pool against the members' addresses, and that its site is beyond doubt.
Result<void> checkOnMesh(const Pool &pool, const MeshMembers &members);
/// A site is renamed when its first node is removed, so a pool that names one remembers its nodes.
void followSite(Pool &pool, const MeshMembers &members);
/// Why this node may not hold the pool's addresses; empty if it may.
QString siteObstacle(const Pool &pool, const MeshMembers &members, const QString &machineId);

} // namespace qd::addresses
