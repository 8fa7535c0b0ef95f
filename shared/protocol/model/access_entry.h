// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QString>

namespace qd {

/// A node or console that holds a certificate of the cluster.
struct AccessEntry {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString role MEMBER role)
    Q_PROPERTY(QString state MEMBER state)
    Q_PROPERTY(QDateTime expiry MEMBER expiry)
    Q_PROPERTY(QDateTime lastSeen MEMBER lastSeen)

public:
    QString id; ///< derived from the public key, so a renewal keeps it
    QString name;
    QString kind;       ///< "node" or "console"
    QString role;       ///< "viewer", "operator", "admin" or "node"
    QString state;      ///< "valid", "expired" or "revoked"
    QDateTime expiry;   ///< invalid for a member that has not recorded its certificate
    QDateTime lastSeen; ///< invalid if never

    bool operator==(const AccessEntry &) const = default;
};

} // namespace qd
