// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QStringList>

namespace qd {

/// The only row of the collection `ingressSettings`, key `id`.
struct IngressSettings {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(bool enabled MEMBER enabled)
    Q_PROPERTY(bool allVoters MEMBER allVoters)
    Q_PROPERTY(QStringList nodes MEMBER nodes)
    Q_PROPERTY(QStringList nodeNames MEMBER nodeNames)
    Q_PROPERTY(QString addressRequest MEMBER addressRequest)
    Q_PROPERTY(QStringList addresses MEMBER addresses)
    Q_PROPERTY(qint32 httpPort MEMBER httpPort)
    Q_PROPERTY(qint32 httpsPort MEMBER httpsPort)
    Q_PROPERTY(QStringList publicNodes MEMBER publicNodes)

public:
    QString id = QStringLiteral("ingress");
    bool enabled = false;
    bool allVoters = true; ///< the nodes follow the membership
    QStringList nodes;     ///< machine IDs
    QStringList nodeNames;
    QString addressRequest; ///< a pool or an IP address; empty: no floating address
    QStringList addresses;  ///< the floating address, or else those of the ready nodes
    qint32 httpPort = 80;
    qint32 httpsPort = 443;
    QStringList publicNodes = {}; ///< those of `nodes` that visitors reach at a public address

    /// The nodes of which visitors need one.
    QStringList entrances() const { return publicNodes.isEmpty() ? nodes : publicNodes; }
    bool operator==(const IngressSettings &) const = default;
};

/// HAProxy on one node. Collection `ingressProxies`, key `node`.
struct IngressNode {
    Q_GADGET
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QString version MEMBER version)
    Q_PROPERTY(QString revision MEMBER revision)
    Q_PROPERTY(qint32 routes MEMBER routes)
    Q_PROPERTY(qint32 reloads MEMBER reloads)
    Q_PROPERTY(bool stale MEMBER stale)

public:
    /// Degraded: it serves earlier routes, or only a part of the current ones.
    enum class State { Unknown, Starting, Ready, Degraded, Down };
    Q_ENUM(State)

    QString node; ///< machine ID
    QString nodeName;
    State state = State::Unknown;
    QString message;
    QString version;  ///< of HAProxy
    QString revision; ///< identifies the routes and certificates that it serves
    qint32 routes = 0;
    qint32 reloads = 0; ///< since the agent started
    bool stale = false; ///< the node is unreachable; this is the last known state

    bool operator==(const IngressNode &) const = default;
};

/// One path of an Ingress or a unit. Collection `ingressRoutes`, key `id`.
struct IngressRoute {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString source MEMBER source)
    Q_PROPERTY(QString host MEMBER host)
    Q_PROPERTY(QString path MEMBER path)
    Q_PROPERTY(QString pathType MEMBER pathType)
    Q_PROPERTY(QString backend MEMBER backend)
    Q_PROPERTY(qint32 endpoints MEMBER endpoints)
    Q_PROPERTY(QString tlsSecret MEMBER tlsSecret)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QStringList restrictions MEMBER restrictions)

public:
    /// Degraded: it is served, but not as written, or it has no endpoint.
    enum class State { Active, Degraded, Rejected };
    Q_ENUM(State)

    QString id;
    QString source; ///< "ingress/NAMESPACE/NAME" or "unit/NAME"
    QString host;   ///< "*": any host that has no routes of its own
    QString path;
    QString pathType;     ///< "Exact", "Prefix" or "Default"
    QString backend;      ///< "SERVICE:PORT", a unit's ":PORT", or the URL of a redirect
    qint32 endpoints = 0; ///< that are ready
    QString tlsSecret;    ///< "NAMESPACE/NAME"; empty: only HTTP
    State state = State::Rejected;
    QString message;               ///< the reason, unless the state is Active
    QStringList restrictions = {}; ///< such as "password"; empty: everyone may use it

    bool operator==(const IngressRoute &) const = default;
};

} // namespace qd
