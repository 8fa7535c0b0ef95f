// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/environment_files.h"

namespace qd::network {

/// chainChanges() for all the overlay's chains (no `local`: no chains).
///
/// The rules are in iptables, not in a separate nftables table, because only an ACCEPT in the
/// same chain overrides the policies of Docker and ufw. DOCKER-USER always comes first.
QByteArray firewallChanges(const QByteArray &saved, const std::optional<LocalNetwork> &local);

} // namespace qd::network
