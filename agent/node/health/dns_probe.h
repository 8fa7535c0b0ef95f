// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/async/task.h"

namespace qd::health {

/// Resolves the API's Service from inside these network namespaces, so that the query takes a pod's
/// path through the firewall. One correct response is enough. Takes at most 2 seconds.
Task<> probeDns(QStringList networkNamespaces, network::Ipv4 server);

} // namespace qd::health
