// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <functional>

/// Runs the iptables programs. All of these functions block.
namespace qd::network {

/// The output of iptables-save.
Result<QByteArray> readFirewall();
/// Applies the input for iptables-restore that `changes` derives from that output.
Result<void> updateFirewall(const std::function<QByteArray(const QByteArray &saved)> &changes);
/// Appends or deletes one rule of the filter table, if needed. `rule` is the chain and the rule's
/// arguments, separated by single spaces.
Result<void> setFirewallRule(const QString &rule, bool isPresent);

Result<void> enableForwarding();

} // namespace qd::network
