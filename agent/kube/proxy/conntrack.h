// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/engine/rules.h"

namespace qd::kube::proxy {

/// Deletes the connection tracking entries for which isStale() holds. A UDP client that keeps
/// sending would otherwise stay with a backend that is gone. Blocks.
Result<void>
deleteStaleFlows(const UdpRoutes &routes, Ipv4 nodeIp, const network::Subnet &services);

} // namespace qd::kube::proxy
