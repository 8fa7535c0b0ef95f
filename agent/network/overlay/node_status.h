// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/mesh_routes.h"

#include <QMap>
#include <QObject>

namespace qd::network {

/// The current problems of this node's networking, for its Node object and for health checks.
class NodeStatus : public QObject {
    Q_OBJECT
public:
    enum class Part {
        PodNetwork,   ///< the node lacks the pod network that it needs, and is NotReady
        Firewall,     ///< iptables rules cannot be installed or restored
        Services,     ///< the nftables table of Services is not current
        ServiceRange, ///< a warning: the range conflicts with a route or a node's address
        Dns,          ///< cluster DNS is not listening
        Ports,        ///< a warning: another program listens on a published port
        Mesh,         ///< its device or records are not as they should be
        Policy,       ///< network policy and isolation are not applied in full
    };

    std::optional<MeshRoutes> mesh; ///< set if the node has a tunnel
    /// Whether the overlay's lease names the node's IP address, without NAT. Unset until it runs.
    std::optional<bool> leasesNodeIp;

    /// Empty if there is none.
    QString problem(Part part) const { return m_problems.value(part); }
    /// Returns whether the text is new.
    bool setProblem(Part part, const QString &text)
    {
        if (std::exchange(m_problems[part], text) == text)
            return false;
        Q_EMIT changed();
        return true;
    }

Q_SIGNALS:
    void changed();

private:
    QMap<Part, QString> m_problems;
};

} // namespace qd::network
