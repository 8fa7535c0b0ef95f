// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/network_config.h"

/// Sends connections between the nodes' own addresses through WireGuard. They keep those addresses,
/// so programs and firewalls see what they saw on the LAN.
///
///     request to a peer's address --mark--> routing rule --> flannel-wg --> the peer
///     the peer marks the connection, and its replies return the same way
///
/// A mark, unlike a route, leaves the way to the peer open for the tunnel's own packets, and for
/// the replies to a connection that came over the LAN, as to a floating address.
namespace qd::network {

/// Of those packets and connections, and the number of the routing table for them.
inline constexpr quint32 kNodeTrafficMark = 0x52000052;

struct NodeTraffic {
    Ipv4 address = 0;  ///< on this node's uplink
    Ipv4 publicIp = 0; ///< what the peers call it; differs behind NAT
    QList<Ipv4> peers;
    /// TCP ports that stay outside, because they have TLS and the tunnel's keys depend on them.
    QList<quint16> directPorts;
};

/// nftables rules, by their place in the guard's table.
struct NodeTrafficRules {
    QStringList marking; ///< for the node's own packets, and those that `arriving` sends there
    QStringList arriving;
    QStringList sourceNat;
    QStringList beforeTracking;
    QStringList leaving;
};

inline constexpr char kMarkingChain[] = "to-nodes";

/// A node accepts such traffic whenever it receives on WireGuard, so that its peers may begin
/// first.
NodeTrafficRules nodeTrafficRules(const NetworkConfig &config, const NodeTraffic &traffic);

/// Whether a host's own rules accept something by the name of the uplink, and have no rule for the
/// tunnel. They would refuse that traffic once it arrives there. `rules` is the output of
/// `nft list ruleset` and of iptables-save.
bool admitsOnlyOnUplink(QString rules, const QString &uplink);

} // namespace qd::network
