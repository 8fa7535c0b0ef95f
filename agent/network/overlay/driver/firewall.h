// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/firewall/iptables.h"
#include "agent/network/overlay/engine/environment_files.h"

namespace qd::network {

/// Brings the overlay's iptables rules in line with `local` (none: removes them). Blocks.
Result<void> syncFirewall(const std::optional<LocalNetwork> &local);

} // namespace qd::network
