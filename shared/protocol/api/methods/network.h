// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/method.h"
#include "shared/protocol/model/overlay.h"

namespace qd::api {

struct NetworkStatus {
    QString config; ///< the value of /coreos.com/network/config; empty: not set
    QList<OverlayNode> nodes;
    QList<SubnetLease> leases;
    QStringList warnings; ///< one for each node that did not answer
    QD_FIELDS(config, nodes, leases, warnings)
};

/// The result of one probe across the overlay.
struct NetworkProbe {
    QString from; ///< node name
    QString to;   ///< node name
    bool reachable = false;
    qint64 roundTripUs = 0;
    QString error; ///< the cause, if it is not reachable
    QD_FIELDS(from, to, reachable, roundTripUs, error)
};

struct NetworkTest {
    QString node; ///< name or machine ID of the sender; empty: every node
    QD_FIELDS(node)
};

struct NetworkEnable {
    QString podNetwork; ///< such as "10.244.0.0/16"; empty: the configured range, or a default
    QD_FIELDS(podNetwork)
};

struct NetworkBackend {
    QString name;             ///< "wireguard" or "vxlan"; or the present one, to stay unencrypted
    bool force = false;       ///< switch at once, without checking or waiting for any node
    bool needsKernel = false; ///< refuse if a node would use the slower wireguard-go
    QD_FIELDS(name, force, needsKernel)
};

/// What a node must confirm before a switch of the back end continues.
struct NetworkSwitchCheck {
    QString config;          ///< it has applied this configuration; empty: any
    bool tools = false;      ///< it can run WireGuard
    bool handshakes = false; ///< it has had a WireGuard handshake with every peer
    bool probes = false;     ///< it reaches every node across the overlay
    bool kernel = false;     ///< with `tools`: its kernel has WireGuard
    QD_FIELDS(config, tools, handshakes, probes, kernel)
};

struct NetworkSwitchSupport {
    bool nodeTraffic = false; ///< it accepts the nodes' own traffic through WireGuard
    QD_FIELDS(nodeTraffic)
};

inline constexpr Method<NetworkBackend, NetworkStatus> kNetworkSetBackend{
    "network.setBackend", Access::Admin, "Switch the running pod network to another back end."};
inline constexpr Method<NetworkSwitchCheck, NetworkSwitchSupport> kNodeNetworkCheck{
    "nodenetwork.check", Access::Node, "Confirm one step of a switch of the back end.",
    Effect::Read};
inline constexpr Method<NetworkEnable, NetworkStatus> kNetworkEnable{
    "network.enable", Access::Admin, "Start the pod network on all nodes, now and at every boot."};
inline constexpr Method<NoParameters, NetworkStatus> kNetworkStatus{
    "network.status", Access::Viewer, "Get the overlay's configuration, nodes and leases."};
inline constexpr Method<NetworkTest, Items<NetworkProbe>> kNetworkTest{
    "network.test", Access::Viewer, "Send probes between the nodes across the overlay."};
inline constexpr Collection<OverlayNode> kOverlayNodes{
    "overlayNodes", "node", "The overlay's state on all nodes."};
inline constexpr Collection<OverlayNode> kNodeOverlay{
    "nodeOverlay", "node", "The overlay's state on the connected node."};
inline constexpr Collection<SubnetLease> kSubnetLeases{
    "subnetLeases", "subnet", "The overlay's subnet leases."};

} // namespace qd::api
