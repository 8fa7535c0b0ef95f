// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/node_view.h"
#include "agent/kube/proxy/engine/port_claim.h"
#include "agent/kube/proxy/ipv6_relay.h"
#include "shared/base/single_shot_timer.h"

namespace qd::kube::proxy {

/// In the state directory: a line such as "80/TCP" for each port that is left to a program.
inline constexpr char kCededPortsFile[] = "/ports_in_use.v1";

/// Shares the node's ports between Services and its other programs, and serves them over IPv6.
class PublishedPorts {
public:
    /// After `changed`, pass the Services to claim() again.
    PublishedPorts(
        const Context &context, const control::FeatureContext &agent, const NodeView &view,
        std::function<void()> changed);

    /// Clears `published` in the ports that this node must not serve.
    void claim(Service &service);

private:
    struct Port {
        PortClaim claim;
        Ipv6Relay::Port relayed;
        bool isOwnListener = false; ///< a pod of the Service listens there, on the host's network
    };

    /// By names such as "80/TCP".
    Result<QMap<QString, Rival>> readRivals() const;
    void check();

    Context m_context;
    const NodeView &m_view;
    std::function<void()> m_changed;
    /// Names the ports that are left to rivals, which after a boot may start later than the agent.
    const QString m_path;
    QByteArray m_saved;
    const qint64 m_bootGraceEndMs;
    std::map<Key, std::map<NodePort, Port>> m_services;
    Ipv6Relay m_ipv6;
    SingleShotTimer m_timer{[this] { check(); }};
};

} // namespace qd::kube::proxy
