// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/layout.h"
#include "shared/base/result.h"

namespace qd::nativeruntime {

/// Restores the iptables rules of the bridge and of all published ports, also those of rkt's pods,
/// if they are missing. Runs no program on a node without the bridge. Blocks.
Result<void> repairFirewall(const Layout &layout);

} // namespace qd::nativeruntime
