// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"

#include <QMap>

namespace qd::network {

/// What the overlay needs in order to route pods through the mesh's tunnel.
struct MeshRoutes {
    Subnet network;
    /// The mesh addresses of the nodes that have yet to move, by the addresses in their leases.
    QMap<Ipv4, Ipv4> formerAddresses;

    /// The peer's mesh address as soon as either of the two nodes has moved, else 0.
    Ipv4 gateway(Ipv4 own, Ipv4 peer) const
    {
        if (network.contains(peer))
            return peer;
        return network.contains(own) ? formerAddresses.value(peer) : 0;
    }
};

} // namespace qd::network
