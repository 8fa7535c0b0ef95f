// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/firewall/openings.h"

namespace qd::firewall {

struct HostRules {
    QString nftables;    ///< from `nft list ruleset`
    QByteArray iptables; ///< from iptables-save
    QByteArray ip6tables = {};
};

/// The shell commands that make the host's firewalls admit `needs`, without the ports that they
/// name already. A rule can also admit a port without naming it, so some may be unnecessary. Pure.
QStringList commandsFor(const Needs &needs, const HostRules &host);

} // namespace qd::firewall
