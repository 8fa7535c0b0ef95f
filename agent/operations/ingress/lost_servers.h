// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"
#include "agent/operations/ingress/engine/table.h"
#include "shared/async/task.h"

/// Finds the servers that this node cannot reach. The endpoints name a dead node's pods for much
/// longer, and do not change at all while this node is cut off.
///
/// HAProxy's own checks would fill the applications' logs, and take a busy pod for a dead one.
namespace qd::ingress {

/// "IP:PORT", by the name of another node.
using RemoteServers = QMap<QString, QSet<QString>>;

RemoteServers remoteServersOf(const Table &table, const kube::State &state, const QString &self);
/// Ends within a few seconds, and never fails.
Task<QSet<QString>> findLostServers(RemoteServers servers);
/// Whether the server, as "IP:PORT", refuses a connection. Fails if its machine does not respond.
Task<bool> knock(QString server);

} // namespace qd::ingress
