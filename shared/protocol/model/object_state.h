// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QMetaEnum>
#include <QObject>
#include <QStringList>

namespace qd {

/// The one state of an application, service, unit or node. Collection `states`, key `id`.
struct ObjectState {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString object MEMBER object)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString cause MEMBER cause)
    Q_PROPERTY(QDateTime since MEMBER since)
    Q_PROPERTY(QDateTime until MEMBER until)
    Q_PROPERTY(QString application MEMBER application)
    Q_PROPERTY(QStringList sites MEMBER sites)

public:
    /// From the best to the worst.
    enum class State { Stopped, Running, Deploying, Maintenance, Unknown, Degraded, Down };
    Q_ENUM(State)

    QString id;     ///< "KIND/OBJECT"
    QString kind;   ///< "application", "service", "unit" or "node"
    QString object; ///< "NAMESPACE/NAME", "NAMESPACE/KIND/NAME", a unit's name or a machine ID
    QString name;
    State state = State::Unknown;
    QString cause = {};       ///< empty if it is Running
    QDateTime since = {};     ///< of the state; invalid: unknown
    QDateTime until = {};     ///< the deadline of the planned work that causes the state
    QString application = {}; ///< of a service
    QStringList sites = {};   ///< the hosts and published ports that it serves

    QString word() const { return QMetaEnum::fromType<State>().valueToKey(int(state)); }
    bool operator==(const ObjectState &) const = default;
};

} // namespace qd
