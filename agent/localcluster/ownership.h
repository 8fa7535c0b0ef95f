// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/local_cluster.h"

/// A cluster with its own network runs as root, often through sudo, in a user's directory.
namespace qd::host {

/// Under sudo, gives the console profile, and all else outside the nodes, to the invoking user.
void returnProfileToUser(const LocalCluster &cluster);

/// Under sudo, lets the invoking user sign releases.
void returnReleaseKeyToUser(const LocalCluster &cluster);

/// Under sudo, gives root's files in a stopped cluster to the invoking user, who can then start it
/// with a shared network. The nodes' disks keep their owners.
void returnFilesToUser(const LocalCluster &cluster);

/// Fails with an explanation if the caller is not root and the cluster runs as root.
Result<void> requireControl(const LocalCluster &cluster);

/// The same if a node's state belongs to another user or, with `includingDisks`, its disk does.
Result<void> requireFileAccess(const LocalCluster &cluster, bool includingDisks);

} // namespace qd::host
