// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/paths.h"

namespace qd::mesh {

struct DevicePlan {
    Ipv4 address = 0;
    QList<PeerPlan> peers;
    QMap<Ipv4, QString> dials;
    /// Whether the table that confines the entry node is installed. Unset: not known.
    std::optional<bool> confinesEntry = {};
    /// The pod subnets that the overlay is about to route through the device, with their nodes.
    QMap<Subnet, Ipv4> expectedPods = {};
};

struct DeviceDump {
    struct Peer {
        QString endpoint;
        QStringList allowed; ///< sorted
    };
    QString publicKey;
    int port = 0;
    QMap<QString, Peer> peers; ///< by public key
};

/// Reads the output of `wg show DEVICE dump`.
DeviceDump parseDump(const QByteArray &text);

/// Whether the peer may send from any address. Until it is known whether that is safe, the device
/// gains nothing, and keeps what it has: a restart of the agent must not cut the visitors off.
bool carriesVisitors(const DeviceDump &dump, const DevicePlan &plan, const PeerPlan &peer);

/// The arguments of `wg set DEVICE` for the peers; none if they are as planned. Unlike
/// `wg syncconf`, this keeps the endpoints that WireGuard has learned. `pods` has the node's
/// address for each subnet.
QStringList
peerChanges(const DeviceDump &dump, const DevicePlan &plan, const QMap<Subnet, Ipv4> &pods);

} // namespace qd::mesh
