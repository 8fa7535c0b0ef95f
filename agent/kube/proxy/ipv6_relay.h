// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/sockets.h"

#include <QDeadlineTimer>

namespace qd::kube::proxy {

/// Serves published ports at the node's IPv6 addresses, from which NAT cannot lead to a pod. Each
/// address has its own sockets, so a UDP reply has the right source, and ::1 stays free.
class Ipv6Relay {
public:
    static constexpr size_t kMaxListeners = 4096;
    static constexpr qsizetype kMaxConnections = 4096;
    static constexpr size_t kMaxFlows = 1024;

    struct Port {
        Backends backends;
        AddressList allowed;
    };

    /// Call it every few seconds: it also follows the addresses, and ends idle UDP flows.
    Result<void> serve(std::map<NodePort, Port> ports);
    bool owns(const ListeningSocket &socket) const;

private:
    using Front = std::pair<NodePort, QString>;   ///< with the address
    using FlowKey = std::pair<Front, QByteArray>; ///< with the client's sockaddr
    struct Flow : WatchedSocket {
        using WatchedSocket::WatchedSocket;
        Target backend;
        QDeadlineTimer expiry;
    };

    std::optional<Target> backendFor(const Front &front, const QHostAddress &client) const;
    void accept(const Front &front);
    void forwardRequest(const Front &front);
    void forwardReply(const FlowKey &key);

    std::map<NodePort, Port> m_ports;
    std::map<Front, WatchedSocket> m_listeners; ///< each has an entry in m_ports
    std::map<FlowKey, Flow> m_flows;            ///< each has a listener
    QObject m_connections;
};

} // namespace qd::kube::proxy
