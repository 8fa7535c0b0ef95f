// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/node_host.h"

namespace qd::host {

bool hasOverlayFilesystem();

/// Gives a node with its own network its own /etc, /opt, /var/lib and /sys, and the cluster's
/// tools. Call it in the node's mount and network namespaces, after making the mounts private. The
/// node's changes are kept in NodeSpec::diskDir().
Result<void> mountNodeFilesystem(const NodeSpec &spec, const NodeNetwork &network);

} // namespace qd::host
