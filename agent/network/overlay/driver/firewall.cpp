// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/firewall.h"

#include "agent/network/overlay/engine/firewall_rules.h"
#include "agent/network/overlay/engine/node_traffic.h"
#include "shared/os/process.h"

namespace qd::network {

Result<void> syncFirewall(const std::optional<LocalNetwork> &local)
{
    return updateFirewall(
        [&local](const QByteArray &saved) { return firewallChanges(saved, local); });
}

Result<void> checkFirewallAdmitsTunnel(const QString &uplink)
{
    constexpr int listTimeoutMs = 5'000;
    const os::Command list{{os::findProgram("nft"), "--terse", "list", "ruleset"}, listTimeoutMs};
    QD_TRY_ASSIGN(nftables, os::runBlocking(list));
    QD_TRY_ASSIGN(iptables, readFirewall());
    if (!admitsOnlyOnUplink(QString::fromUtf8(nftables->output + *iptables), uplink))
        return {};
    return fail(
        code::conflict, "The firewall admits traffic by the interface " + uplink +
                            ". The other nodes' traffic would arrive on " + kWireGuardDevice +
                            ", so add such rules for that too");
}

} // namespace qd::network
