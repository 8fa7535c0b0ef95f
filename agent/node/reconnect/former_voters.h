// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/reconnect/search.h"
#include "shared/protocol/api/methods/recovery.h"

/// A former voter cannot ask a survivor behind NAT whether it was removed. So on the mesh, the
/// survivor of a recovery calls the former voters.
namespace qd::reconnect {

/// Stores the hosts of the wanted members, before the mesh forgets them. Nothing without a mesh.
Result<void> saveFormerVoters(const Query &query);

/// Sends the notice to those hosts every 15 s, for 30 days after they were stored, or until
/// `isNeeded` is false.
Task<> notifyFormerVoters(
    Query query, quint16 port, api::RemovedMembers notice, std::function<bool()> isNeeded);

} // namespace qd::reconnect
