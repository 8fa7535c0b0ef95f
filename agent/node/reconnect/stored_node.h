// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/paths.h"
#include "shared/base/result.h"
#include "shared/net/security/tls.h"

namespace qd::reconnect {

/// What the files of a voter and of a worker have in common.
struct StoredNode {
    QString clusterId;
    QString machineId;
    QString address;
    security::Credentials credentials;
    bool isWorker = false;
    bool isActive = false; ///< it has used its address, and was not removed
};

Result<StoredNode> loadNode(const node::NodePaths &paths);

/// Replaces the address in the node's identity and outside addresses, and in this user's qdctl
/// profiles and default kubeconfig. The agent must not be running. It can be repeated.
Result<void>
storeAddress(const node::NodePaths &paths, const StoredNode &self, const QString &address);

} // namespace qd::reconnect
