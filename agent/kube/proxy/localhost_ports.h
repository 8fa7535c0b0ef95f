// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/engine/rules.h"
#include "agent/kube/proxy/sockets.h"
#include "agent/network/firewall/nftables.h"
#include "shared/base/single_shot_timer.h"

namespace qd::kube::proxy {

/// Serves published TCP ports at 127.0.0.1 and ::1 while no program of the node listens there. It
/// relays them, because NAT cannot lead from IPv6 to a pod.
class LocalhostPorts : public QObject {
public:
    static constexpr size_t kMaxPorts = 256;
    static constexpr qsizetype kMaxConnections = 1024;

    LocalhostPorts(const QString &runDirectory, std::function<void(const Error &)> failed);

    void set(const Service &service);

private:
    struct Port {
        Target target;
        bool isRedirected = false;
    };

    void refresh();
    Task<> update();
    Result<void> listen(quint16 port);
    void accept(quint16 port);

    const QString m_markerPath; ///< exists while the kernel may have the table
    std::function<void(const Error &)> m_failed;
    QString m_lastError;
    std::map<Key, std::map<quint16, Port>> m_services;
    std::map<quint16, Port> m_ports;
    std::map<quint16, WatchedSocket> m_listeners; ///< by published port; 0 is the one for IPv6
    std::optional<QByteArray> m_rules;            ///< in the kernel, if they are known
    network::Nftables m_nftables;
    QObject m_connections;
    SingleShotTimer m_timer{[this] { refresh(); }};
    TaskHandle m_updating;
};

} // namespace qd::kube::proxy
