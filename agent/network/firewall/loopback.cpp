// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/loopback.h"

#include "agent/network/firewall/chain.h"
#include "agent/network/firewall/iptables.h"

namespace qd::network {

Result<void> guardLoopback(const QByteArray &bridge)
{
    const QByteArray fromBridge = " 127.0.0.0/8 -i " + bridge + " -j DROP";
    const QByteArray toBridge = "-o " + bridge + " -m conntrack --ctorigdst 127.0.0.0/8 -j DROP";
    const Chain leaving{"raw", "PREROUTING", "QD-LOOPBACK", {"-s" + fromBridge, "-d" + fromBridge}};
    const Chain entering{"mangle", "FORWARD", "QD-LOOPBACK", {toBridge}};
    return updateFirewall([&](const QByteArray &saved) -> QByteArray {
        return chainChanges(saved, leaving) + chainChanges(saved, entering);
    });
}

} // namespace qd::network
