// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/driver/netlink.h"
#include "agent/network/overlay/driver/udp_tunnel.h"
#include "agent/network/overlay/driver/wireguard.h"
#include "agent/network/overlay/engine/environment_files.h"
#include "agent/network/overlay/engine/flannel_options.h"
#include "agent/network/overlay/engine/mesh_routes.h"

namespace qd::network {

/// The interface that carries the overlay's traffic.
struct Uplink {
    int index = 0;
    QString name;
    int mtu = 0;
    Ipv4 address = 0;
    Ipv4 publicIp = 0; ///< differs from `address` behind NAT
};

/// The interface that the options name, else the one with `nodeIp`, else the default route's.
Result<Uplink> findUplink(Netlink &netlink, const FlannelOptions &options, const QString &nodeIp);

/// The state that the node's network should have.
struct Plan {
    Assignment assignment;
    Uplink uplink;
    QByteArray vtepMac;
    bool masquerade = true;
    std::optional<MeshRoutes> mesh = {};

    /// The mesh then replaces the configured back end.
    bool isOnMesh() const { return mesh && mesh->network.contains(uplink.address); }
    LocalNetwork local() const;
};

struct DataPathState {
    int device = 0;                   ///< the tunnel's interface index, if there is one
    QMap<Subnet, QString> peerErrors; ///< the peers that have no route, and why
    QString standbyError = {};        ///< of the tunnel that only receives, during a switch
};

/// Keeps the overlay's device, address, routes and neighbour entries as planned. It compares with
/// the kernel and changes only what differs, so traffic continues across a restart of the agent.
class DataPath {
public:
    explicit DataPath(QString wireGuardKeyPath)
        : m_wireGuard(std::move(wireGuardKeyPath))
    {
    }

    WireGuard &wireGuard() { return m_wireGuard; }
    Result<DataPathState> apply(Netlink &netlink, Plan plan);
    Result<void> remove(Netlink &netlink);

private:
    Result<void> removeDevicesExcept(Netlink &netlink, const QStringList &names);
    Result<Link> ensureDevice(Netlink &netlink, const Plan &plan, Backend backend);
    /// Everything but the routes. Returns the tunnel's interface index, or 0.
    Result<int> prepare(Netlink &netlink, const Plan &plan, Backend backend, DataPathState &state);

    std::unique_ptr<UdpTunnel> m_tunnel;
    WireGuard m_wireGuard;
};

} // namespace qd::network
