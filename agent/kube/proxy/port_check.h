// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "agent/kube/core/cache.h"

namespace qd::kube::proxy {

/// Refuses a write of a Service that would newly publish a port on which a node's program listens.
/// A node that does not respond refuses nothing; PublishedPorts protects its programs.
Task<> checkNewPorts(control::NodeLookup nodes, const Cache &cache, Key key, QJsonObject service);

} // namespace qd::kube::proxy
