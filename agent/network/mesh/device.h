// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/device_changes.h"

/// The mesh's WireGuard device and its routes. Every call blocks.
namespace qd::mesh {

struct DeviceReport {
    QMap<Ipv4, QString> endpoints; ///< in use before the changes, by the peer's address
    QList<Subnet> pods;            ///< the subnets that the overlay routes through the device
    QStringList local;
    Result<Ipv4> entry; ///< the peer to which replies to visitors are routed; 0: none
};

/// As Member::local. It leaves out the interfaces of containers and floating addresses.
QStringList localAddresses();

/// Creates the device with this node's addresses, unless it exists. Returns its index.
Result<int> ensureDevice(Ipv4 address);
/// Changes only what differs, so traffic continues across a restart of the agent.
Result<DeviceReport>
syncDevice(const DevicePlan &plan, const QString &keyFile, const QString &publicKey);
Result<void> removeDevice();
/// The smallest of `mtu` and those of the paths to the peers.
Result<int> limitToPaths(int mtu);

} // namespace qd::mesh
