// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/members.h"

/// Where a peer may be found. An endpoint is IP:PORT, as `wg` prints it.
namespace qd::mesh {

/// What this node knows about its own place in the network.
struct Surroundings {
    QStringList local;                  ///< as Member::local
    QList<Subnet> tunnelled;            ///< the mesh and the other nodes' pods
    QStringList hints;                  ///< hosts that the user has named
    QMap<QString, QStringList> lookups; ///< the IP addresses of host names
};

QString endpointAt(const QString &ip);
/// Whether it is in the subnet of one of the `local` addresses.
bool isOnLink(const QString &endpoint, const QStringList &local);
/// Whether it is a private address of the peer itself, so that no NAT is in between.
bool isPrivateEndpointOf(const QString &endpoint, const Member &peer);

/// The endpoints to try, with those on this node's LAN first. `seen` are those at which this node
/// or another has heard from the peer.
QStringList endpointsOf(const Member &peer, const QStringList &seen, const Surroundings &around);

/// The hosts at which a machine with the `local` addresses may reach the peer without the tunnel.
QStringList hostsOf(const Member &peer, const QStringList &local);

} // namespace qd::mesh
