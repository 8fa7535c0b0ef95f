// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/engine/environment_files.h"

namespace qd::network {

/// The common prefix of the overlay's iptables chains.
inline constexpr char kChainPrefix[] = "FLANNEL";

/// The input for `iptables-restore --noflush` that turns `saved`, the output of iptables-save,
/// into the rules for `local` (none: no rules). Empty if nothing needs to change.
///
/// The rules are in iptables, not in a separate nftables table, because only an ACCEPT in the
/// same chain overrides Docker's FORWARD policy. The jumps are appended, so that DOCKER-USER and
/// Docker's isolation chains come first.
QByteArray firewallChanges(const QByteArray &saved, const std::optional<LocalNetwork> &local);

} // namespace qd::network
