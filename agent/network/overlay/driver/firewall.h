// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/firewall/iptables.h"
#include "agent/network/overlay/engine/environment_files.h"

namespace qd::network {

/// Brings the overlay's iptables rules in line with `local` (none: removes them). Blocks.
Result<void> syncFirewall(const std::optional<LocalNetwork> &local);

/// Fails if the host's firewall would refuse in the tunnel what it admits on the uplink.
Result<void> checkFirewallAdmitsTunnel(const QString &uplink);

} // namespace qd::network
