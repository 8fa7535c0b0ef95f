// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/base/result.h"

#include <QStringList>

namespace qd::network {

enum class Backend { Udp, Vxlan, HostGateway, Alloc, WireGuard };

inline constexpr QLatin1String kWireGuardDevice("flannel-wg");

/// flannel's name, such as "host-gw".
QString backendName(Backend backend);
/// A running network can switch between these.
inline bool isSwitchable(Backend backend)
{
    return backend == Backend::Vxlan || backend == Backend::WireGuard;
}

/// flannel's network configuration, with all defaults filled in.
struct NetworkConfig {
    Subnet network;
    int subnetLength = 24;
    Ipv4 subnetMin = 0;
    Ipv4 subnetMax = 0;
    Backend backend = Backend::Udp;
    quint16 port = 0;         ///< udp and vxlan
    quint32 vni = 0;          ///< vxlan
    QStringList warnings;     ///< about settings that have no effect
    quint16 listenPort = 0;   ///< wireguard
    bool isSwitching = false; ///< both vxlan and wireguard receive; `backend` sends
    /// Whether wireguard also carries the traffic between the nodes' own addresses. Releases up to
    /// 0.5 cannot receive that, so it is unset until a switch has checked every node.
    std::optional<bool> nodeTraffic = {};

    bool tunnelsNodes() const { return backend == Backend::WireGuard && nodeTraffic == true; }
    bool receives(Backend each) const
    {
        return each == backend || (isSwitching && isSwitchable(each));
    }
    /// Whether a node may lease this subnet.
    bool allows(const Subnet &subnet) const;
    /// The tunnel's interface; empty if the back end has none.
    QString device() const { return deviceOf(backend); }
    QString deviceOf(Backend each) const;
    /// What the containers' MTU leaves free. WireGuard has vxlan's, so that a switch changes
    /// nothing for them; path MTU discovery finds the rest.
    int overheadBytes() const;

    bool operator==(const NetworkConfig &) const = default;
};

Result<NetworkConfig> parseNetworkConfig(const QByteArray &json);

} // namespace qd::network
