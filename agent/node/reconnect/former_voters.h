// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/reconnect/search.h"
#include "shared/protocol/api/methods/recovery.h"

/// A former voter cannot ask a survivor behind NAT whether it was removed. So on the mesh, the
/// survivor of a recovery or a restore calls the former voters.
namespace qd::reconnect {

/// Stores the hosts of the wanted members, before the mesh forgets them. Nothing without a mesh.
Result<void> saveFormerVoters(const Query &query);

/// Only a voter, or the holder of a backup, can compute it.
bool isProofOfRestore(const QString &proof, const node::NodePaths &paths, quint64 restoredCluster);

struct Survivor {
    QString machineId;
    quint64 cluster = 0;
    quint16 controlPort = 0;
    api::RemovedMembers removed;
    std::function<bool()> isOnlyVoter;
};

/// Calls those hosts every 15 s, for 30 days after they were stored, or until this node has
/// another voter again at one of them.
Task<> notifyFormerVoters(Query query, Survivor self);

} // namespace qd::reconnect
