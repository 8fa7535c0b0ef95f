// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/syntax.h"

#include <QJsonObject>

/// The configuration of the bridge network and of name resolution. Pure.
namespace qd::nativeruntime {

inline constexpr const char *kBridgeName = "qd0";

/// The addresses of this node's containers. The default applies without an overlay network.
struct AddressRange {
    QString subnet = QStringLiteral("10.88.0.0/16");
    QString gateway = QStringLiteral("10.88.0.1");
    int mtu = 1500;
    bool masquerade = true;

    bool operator==(const AddressRange &) const = default;
};

/// Parses the overlay's native.env.
Result<AddressRange> parseAddressRange(const QByteArray &text);

/// The input of the CNI plugins. `addressDirectory` holds the allocations of host-local.
QJsonObject bridgeConfig(const AddressRange &range, const QString &addressDirectory);
QJsonObject
portMapConfig(const QList<containers::PortMapping> &ports, const QJsonObject &bridgeResult);
/// The container's IPv4 address in the bridge plugin's result; empty if there is none.
QString assignedAddress(const QJsonObject &bridgeResult);

/// Input for `iptables-restore --noflush`. It replaces the chains QD-NATIVE.
QByteArray firewallRules(const AddressRange &range);

/// /etc/hosts of a container with its own network namespace, without the line for its name.
QByteArray baseHostsFile();
/// The node's resolv.conf without the servers that a bridged container cannot reach.
QByteArray containerResolvConf(const QByteArray &nodeResolvConf);

} // namespace qd::nativeruntime
