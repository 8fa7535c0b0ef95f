// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <functional>

/// Runs the iptables programs. All of these functions block.
namespace qd::network {

enum class IpVersion { V4, V6 };

/// The output of iptables-save.
Result<QByteArray> readFirewall(IpVersion version = IpVersion::V4);
/// Applies the input for iptables-restore that `changes` derives from that output.
Result<void> updateFirewall(
    const std::function<QByteArray(const QByteArray &saved)> &changes,
    IpVersion version = IpVersion::V4);
/// Applies ruleChanges().
Result<void> setFirewallRule(const QString &rule, bool isPresent);

Result<void> enableForwarding();

} // namespace qd::network
