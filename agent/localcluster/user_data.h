// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/local_cluster.h"

/// A node with user data runs on a private copy-on-write root file system. It keeps that even if
/// the user data is removed, because the units that it installed remain.
namespace qd::host {

/// Reads and validates a cloud-config or script. Prints its warnings; errors fail the call.
Result<QByteArray> readUserData(const QString &path);

/// Makes it the user data of all nodes. Fails if that would change a running node's.
Result<void> storeUserData(const LocalCluster &cluster, const QByteArray &userData);

bool hasOwnRoot(const NodeSpec &spec);
/// Fails if the node needs its own root but `hasOwnNetwork` is false.
Result<void> requireIsolation(const NodeSpec &spec, bool hasOwnNetwork);
/// In PID 1, before the mounts: decides what hasOwnRoot() returns.
Result<void> prepareOwnRoot(const NodeSpec &spec);
/// In PID 1, after each mount of /run: writes the markers that coreos-cloudinit and the agent
/// check, and the unit that applies the user data.
Result<void> installUserDataUnit(const NodeSpec &spec);

} // namespace qd::host
