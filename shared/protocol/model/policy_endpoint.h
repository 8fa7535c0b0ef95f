// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QStringList>

namespace qd {

/// A pod or container whose traffic is filtered. Collection `policyEndpoints`, key `id`.
struct PolicyEndpoint {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QStringList addresses MEMBER addresses)
    Q_PROPERTY(QStringList ingress MEMBER ingress)
    Q_PROPERTY(QStringList egress MEMBER egress)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(bool stale MEMBER stale)

public:
    /// Waiting: the row stands for a node that has not read the policy yet. Degraded: a rule cannot
    /// be read and allows nothing, or a route is missing. Failed: the rules cannot be applied.
    enum class State { Waiting, Enforced, Degraded, Failed };
    Q_ENUM(State)

    QString id;
    QString name; ///< "pod/NAMESPACE/NAME" or "container/NAME"
    State state = State::Waiting;
    QString message; ///< the reason, unless the state is Enforced
    QStringList addresses;
    QStringList ingress; ///< the policies and profiles; empty: not filtered
    QStringList egress;
    QString node; ///< machine ID
    QString nodeName;
    bool stale = false; ///< the node is unreachable; this is the last known state

    bool operator==(const PolicyEndpoint &) const = default;
};

} // namespace qd
