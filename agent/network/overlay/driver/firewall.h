// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/environment_files.h"
#include "shared/base/result.h"

#include <functional>

namespace qd::network {

/// The output of iptables-save. Blocks.
Result<QByteArray> readFirewall();
/// Applies the input for iptables-restore that `changes` derives from that output. Blocks.
Result<void> updateFirewall(const std::function<QByteArray(const QByteArray &saved)> &changes);

/// Brings the overlay's iptables rules in line with `local` (none: removes them). Blocks.
Result<void> syncFirewall(const std::optional<LocalNetwork> &local);

Result<void> enableForwarding();

} // namespace qd::network
