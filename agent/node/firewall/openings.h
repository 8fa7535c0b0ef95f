// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/firewall/iptables.h"
#include "agent/network/overlay/engine/lease.h"

namespace qd::node {
struct Config;
}

/// What a host's firewall must admit for a node. Pure.
namespace qd::firewall {

struct Opening {
    enum class From {
        Anyone, ///< the port authenticates its clients
        Mesh,   ///< likewise, and the nodes' addresses cannot be known
        Nodes,
        Pods,
    };
    From from = From::Nodes;
    QString protocol;
    int port = 0;
    int lastPort = port;
    bool isOptional = false; ///< only some clusters use it

    QString ports(char separator) const;
    /// Whether a rule in the syntax of iptables or nft mentions the port, whatever its verdict.
    bool isNamedIn(const QString &rules) const;
    bool operator==(const Opening &) const = default;
};

struct Needs {
    QList<Opening> openings;
    bool hasMesh = false;   ///< also everything that arrives on its device
    QStringList nodes = {}; ///< the IPv4 ranges of the other nodes
    QString pods = {};      ///< their range; empty: none

    bool operator==(const Needs &) const = default;
};

/// `hasMesh` is true before `config.isOnMesh` while a cluster moves to the mesh.
Needs needsOf(
    const node::Config &config, bool isWorker, bool hasMesh,
    const std::optional<network::Assignment> &overlay);

/// How much of the needs the agent admits by itself. Each level includes those before it.
enum class Admission { Nothing, Mesh, Nodes, Anyone };

/// chainChanges() for QD-INPUT. `hostRules` has the rules of both IP versions, because a port that
/// is restricted to an IPv4 network must not open to all of IPv6.
QByteArray admissionChanges(
    const Needs &needs, Admission admission, const QString &hostRules, network::IpVersion version,
    const QByteArray &saved);

} // namespace qd::firewall
