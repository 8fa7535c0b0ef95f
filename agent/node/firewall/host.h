// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/firewall/advice.h"

/// The machine's firewall. These functions block.
namespace qd::firewall {

/// Empty files in the state directory. The first marks a node that may change its firewall, and
/// the second is a copy of the cluster's default open-firewall.
inline constexpr char kAdmitsNodesFile[] = "/firewall-admits-nodes";
inline constexpr char kAdmitsAnyoneFile[] = "/firewall-admits-anyone";

Admission admissionOf(const node::Config &config);
bool hasMeshDevice();
std::optional<network::Assignment> savedOverlay(const node::Config &config);
/// Rules that cannot be read count as none.
HostRules readHostRules();

Result<void> admit(const Needs &needs, Admission admission);
/// commandsFor() a running node, without what its agent admits.
QStringList missingCommands(const node::Config &config, bool isWorker);

} // namespace qd::firewall
