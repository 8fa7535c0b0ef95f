// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"

namespace qd::api {

struct NodeAddresses {
    QString nodeId;
    QString name;
    QString address; ///< for cluster traffic
    int controlPort = 0;
    bool worker = false;
    bool onMesh = false; ///< only nodes reach `address`
    QStringList outside; ///< host names and IP addresses at which people reach it
    QStringList direct;  ///< `address`, or on the mesh the addresses of its interfaces
    QD_FIELDS(nodeId, name, address, controlPort, worker, onMesh, outside, direct)

    /// The best one to give to a person.
    QString host() const { return (outside + direct).value(0, address); }
    /// Where a new node tries it. Without a mesh, a node must reach `address` in any case.
    QStringList joinHosts() const { return onMesh ? outside + direct : direct + outside; }
};

struct NodeAddressQuery {
    bool votersOnly = false;
    QD_FIELDS(votersOnly)
};

struct OutsideAddresses {
    QStringList hosts;
    QD_FIELDS(hosts)
};

inline constexpr Method<NodeAddressQuery, Items<NodeAddresses>> kNodeAddresses{
    "node.addresses", Access::Viewer, "List how people reach each node, the connected one first."};
inline constexpr Method<OutsideAddresses, OutsideAddresses> kNodeOutsideSet{
    "nodeoutside.set", Access::Admin,
    "Store this node's outside addresses, which apply once its agent restarts."};

} // namespace qd::api
