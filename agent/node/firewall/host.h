// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/firewall/advice.h"

/// The machine's firewall. These functions block.
namespace qd::firewall {

/// What the setting open-firewall says. "auto" stands for the value in STATE/open-firewall.
Admission admissionOf(const node::Config &config);
/// Lets a new node admit any address, until storeAdmission() has seen its cluster.
Result<void> storeAdmissionOfNewNode(const node::Config &config);
/// Writes the node's present value, or `limit` for a new node, unless it has been written before.
Result<void> storeAdmission(const node::Config &config, Admission limit);

bool hasMeshDevice();
std::optional<network::Assignment> savedOverlay(const node::Config &config);
/// Rules that cannot be read count as none.
HostRules readHostRules();

Result<void> admit(const Needs &needs, Admission admission);
/// commandsFor() a running node, without what its agent admits.
QStringList missingCommands(const node::Config &config, bool isWorker);

} // namespace qd::firewall
