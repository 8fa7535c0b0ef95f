// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/sockets.h"
#include "agent/operations/core/context.h"
#include "agent/operations/ingress/engine/detours.h"
#include "shared/base/single_shot_timer.h"

namespace qd::ingress {

/// Keeps the detours of a node on the mesh current, and relays for the HAProxy of other nodes,
/// which names its server by SOCKS4. It listens only while there is such a server.
class Gateway {
public:
    static constexpr qsizetype kMaxConnections = 4096;

    Gateway(const operations::Context &context, const std::function<void()> &membersChanged);

    Detours detours() const;
    const QString &error() const { return m_error; }

private:
    void update();
    void accept();

    operations::Context m_context;
    operations::Records<api::MeshMember> m_members;
    QHash<QByteArray, kube::proxy::Target> m_targets; ///< by the start of the SOCKS4 request
    std::optional<kube::proxy::WatchedSocket> m_listener;
    QString m_error;
    QObject m_connections;
    SingleShotTimer m_timer{[this] { update(); }, 200};
};

} // namespace qd::ingress
