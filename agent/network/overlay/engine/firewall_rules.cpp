// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/firewall_rules.h"

#include "agent/network/firewall/chain.h"

namespace qd::network {
namespace {

/// Docker 28 drops packets that are routed to its containers, in the raw table and below
/// DOCKER-FORWARD. The exemption leaves out its user-defined networks, which stay isolated.
QByteArray dockerChanges(const QByteArray &saved, const std::optional<LocalNetwork> &local)
{
    Chain raw{"raw", "PREROUTING", "FLANNEL-DOCKER", {}, " ! -i docker0 "};
    Chain forward{"filter", "FORWARD", "FLANNEL-DOCKER", {}, " -j DOCKER-FORWARD"};
    if (local && saved.contains("\n:DOCKER-FORWARD ")) {
        const QByteArray match = "-d " + local->dockerRange().text().toLatin1() + " ! -i br-+";
        raw.rules = {match + " -j ACCEPT"};
        forward.rules = {match + " -o docker0 -j ACCEPT"};
    }
    return chainChanges(saved, raw) + chainChanges(saved, forward);
}

/// Without these rules, packets would take the default route while the tunnel is missing, and any
/// neighbour could route plain text to the pods. They see a node port's packets before their DNAT.
QByteArray sealChanges(const QByteArray &saved, const std::optional<LocalNetwork> &local)
{
    Chain in{"mangle", "PREROUTING", "FLANNEL-SEAL-IN", {}};
    Chain out{"mangle", "POSTROUTING", "FLANNEL-SEAL-OUT", {}};
    if (local && !local->sealedUplink.isEmpty()) {
        const QByteArray network = local->network.text().toLatin1();
        const QByteArray drop = local->sealedUplink.toUtf8() + " -j DROP";
        in.rules = {"-s " + network + " -i " + drop, "-d " + network + " -i " + drop};
        out.rules = {"-d " + network + " -o " + drop};
    }
    return chainChanges(saved, in) + chainChanges(saved, out);
}

} // namespace

QByteArray firewallChanges(const QByteArray &saved, const std::optional<LocalNetwork> &local)
{
    Chain forward{"filter", "FORWARD", "FLANNEL-FWD", {}};
    Chain nat{"nat", "POSTROUTING", "FLANNEL", {}};
    if (local) {
        const QByteArray from = "-s " + local->network.text().toLatin1();
        const QByteArray to = "-d " + local->network.text().toLatin1();
        forward.rules = {from + " -j ACCEPT", to + " -j ACCEPT"};
        if (local->masquerade) {
            nat.rules = {
                from + ' ' + to + " -j ACCEPT", from + " ! -d 224.0.0.0/4 -j MASQUERADE",
                "! " + from + " -d " + local->subnet.text().toLatin1() + " -j RETURN",
                "! " + from + ' ' + to + " -j MASQUERADE"};
        }
        // A relay must not translate, or connections would break when their path changes.
        if (local->masquerade && local->mesh) {
            for (const Subnet &source : {*local->mesh, local->network})
                nat.rules.prepend("-s " + source.text().toLatin1() + " -o qd-mesh -j ACCEPT");
        }
    }
    return chainChanges(saved, forward) + chainChanges(saved, nat) + dockerChanges(saved, local) +
           sealChanges(saved, local);
}

} // namespace qd::network
