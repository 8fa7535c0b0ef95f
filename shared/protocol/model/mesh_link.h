// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>

namespace qd {

/// How one node of the mesh reaches another. Collection `meshLinks`, key `id`.
struct MeshLink {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(QString site MEMBER site)
    Q_PROPERTY(QString peer MEMBER peer)
    Q_PROPERTY(QString peerName MEMBER peerName)
    Q_PROPERTY(QString peerSite MEMBER peerSite)
    Q_PROPERTY(Path path MEMBER path)
    Q_PROPERTY(QString endpoint MEMBER endpoint)
    Q_PROPERTY(QString relay MEMBER relay)
    Q_PROPERTY(qint64 roundTripUs MEMBER roundTripUs)
    Q_PROPERTY(qint32 mtu MEMBER mtu)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(bool stale MEMBER stale)

public:
    enum class Path { Down, Lan, Direct, Relayed };
    Q_ENUM(Path)

    QString id;
    QString node; ///< the machine ID of the node that measures
    QString nodeName;
    QString site; ///< named after its first node
    QString peer;
    QString peerName;
    QString peerSite;
    Path path = Path::Down;
    QString endpoint; ///< of the peer, unless the link is down or relayed
    QString relay;    ///< a node's name
    qint64 roundTripUs = 0;
    qint32 mtu = 0;     ///< inside the tunnel
    QString message;    ///< why it is down
    bool stale = false; ///< the node is unreachable; this is the last known state

    bool operator==(const MeshLink &) const = default;
};

} // namespace qd
