// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/protocol/model/node.h"

/// Waits for what follows a membership request, so that the next command can rely on it. Each wait
/// survives a reconnection, and fails with code::deadline after a minute.
namespace qd::session {

/// Until the promoted node votes and has recorded its key, which a CA rotation needs.
QFuture<Result<void>> awaitVoter(Client &client, const Node &node);

/// Until the demoted node's agent has restarted as a worker. `started` is AgentInfo::started from
/// before the demotion.
QFuture<Result<void>> awaitWorker(Client &client, const Node &node, qint64 started);

/// Until the client is no longer connected to the removed node, which serves no further request.
QFuture<Result<void>> awaitDisconnection(Client &client, const Node &node);

} // namespace qd::session
