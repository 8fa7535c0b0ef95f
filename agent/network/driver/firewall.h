// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/engine/environment_files.h"
#include "shared/base/result.h"

namespace qd::network {

/// Brings the overlay's iptables rules in line with `local` (none: removes them). Blocks.
Result<void> syncFirewall(const std::optional<LocalNetwork> &local);

Result<void> enableForwarding();

} // namespace qd::network
