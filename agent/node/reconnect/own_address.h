// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/node/reconnect/engine/address_choice.h"
#include "shared/async/task.h"

/// Follows the machine's address, for a node without the setting `address`.
namespace qd::reconnect {

bool isAddressMissing(const QString &address);
/// The machine's global addresses, without IPv6's temporary ones.
QList<MachineAddress> machineAddresses();

/// The address that has replaced `own`. Empty if there is none, or the machine still has `own`.
QString findNewAddress(const node::NodePaths &paths, const QString &own);

/// Stores the node's new address if it has one, before the node starts. Returns the settings to
/// start with. code::denied: this machine is a copy of a node that still runs.
Task<node::Config> followAddress(node::Config config, std::chrono::milliseconds waited);

/// Notes the interface of a running node, for findNewAddress().
Result<void> saveAttachment(const node::NodePaths &paths, const QString &own);

} // namespace qd::reconnect
