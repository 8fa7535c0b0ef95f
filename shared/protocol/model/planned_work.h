// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QStringList>

namespace qd {

/// What an operation takes down on purpose, why, and until when.
struct PlannedWork {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(Kind kind MEMBER kind)
    Q_PROPERTY(QString subject MEMBER subject)
    Q_PROPERTY(QString reason MEMBER reason)
    Q_PROPERTY(QDateTime since MEMBER since)
    Q_PROPERTY(QDateTime until MEMBER until)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(bool stopsAgent MEMBER stopsAgent)
    Q_PROPERTY(bool hasEnded MEMBER hasEnded)
    Q_PROPERTY(QStringList nodes MEMBER nodes)
    Q_PROPERTY(QStringList applications MEMBER applications)
    Q_PROPERTY(QStringList volumes MEMBER volumes)
    Q_PROPERTY(QStringList units MEMBER units)
    Q_PROPERTY(QDateTime returned MEMBER returned)

public:
    /// Upgrade restarts only the agent. Start is the first minute of an agent.
    enum class Kind { Reboot, Upgrade, Drain, Deployment, Restore, Move, Backup, Start };
    Q_ENUM(Kind)

    QString id; ///< stays while the operation runs
    Kind kind = Kind::Reboot;
    QString subject; ///< the name of its node, application or volume
    QString reason = {};
    QDateTime since = {};          ///< invalid if its record has no time
    QDateTime until = {};          ///< likewise; the default deadline then counts from each effect
    QString node = {};             ///< machine ID of the node that it is about
    bool stopsAgent = false;       ///< that node may be away by now
    bool hasEnded = false;         ///< but what it took down may still be starting
    QStringList nodes = {};        ///< machine IDs of the nodes that it needs
    QStringList applications = {}; ///< each "NAMESPACE/NAME"
    QStringList volumes = {};
    QStringList units = {};
    QDateTime returned = {}; ///< when its node's agent ran again; invalid before that

    bool operator==(const PlannedWork &) const = default;
};

} // namespace qd
