// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QList>
#include <QString>

namespace qd::host {

/// How the nodes of a local cluster are connected. Stored in DIR/network.json; a directory without
/// that file has the defaults.
struct NetworkSettings {
    bool isOwn = false;       ///< each node has its own network namespace
    QString tools;            ///< unpacked packages whose programs the nodes see; may be empty
    QList<quint16> hostPorts; ///< ports of the host's 127.0.0.1 that the nodes can reach

    bool operator==(const NetworkSettings &) const = default;

    static Result<NetworkSettings> load(const QString &clusterDirectory);
    Result<void> save(const QString &clusterDirectory) const;
};

/// Parses "5000,5001", or "none" for an empty list.
Result<QList<quint16>> parseHostPorts(const QString &text);

// The addresses avoid 10.0.0.0/8 and 172.16.0.0/12, which the overlay and Docker use.
inline constexpr QLatin1StringView kSwitchAddress("192.168.231.1");
inline constexpr QLatin1StringView kSlirpNetwork("192.168.230.0/23"); ///< includes the nodes
inline constexpr QLatin1StringView kSlirpGateway("192.168.230.2");
inline constexpr QLatin1StringView kSlirpDns("192.168.230.3");
inline constexpr QLatin1StringView kSlirpClient("192.168.230.100");

struct NodeAddresses {
    QString name;
    QString loopback; ///< where the agent listens
    QString ip;       ///< of eth0
    QString mac;      ///< of eth0; constant, so that ARP caches survive a restart of the node
};

/// `index` counts from 0.
NodeAddresses nodeAddresses(const QString &name, const QString &loopback, int index);

/// What a node with its own network needs to know about its cluster.
struct NodeNetwork {
    QString clusterDirectory;
    NetworkSettings settings;
    NodeAddresses self;
    QList<NodeAddresses> peers;
};

} // namespace qd::host
