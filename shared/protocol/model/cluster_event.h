// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QDateTime>
#include <QObject>
#include <QString>

namespace qd {

/// Something that happened in the cluster. Collection `events`, key `id`.
struct ClusterEvent {
    Q_GADGET
    Q_PROPERTY(QString id MEMBER id)
    Q_PROPERTY(QDateTime time MEMBER time)
    Q_PROPERTY(Severity severity MEMBER severity)
    Q_PROPERTY(QString kind MEMBER kind)
    Q_PROPERTY(QString subject MEMBER subject)
    Q_PROPERTY(QString node MEMBER node)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(qint64 count MEMBER count)
    Q_PROPERTY(qint64 index MEMBER index)
    Q_PROPERTY(bool pending MEMBER pending)

public:
    enum class Severity { Info, Warning, Error };
    Q_ENUM(Severity)

    QString id;
    QDateTime time;
    Severity severity = Severity::Info;
    QString kind;    ///< "group.occurrence", such as "unit.failed"
    QString subject; ///< the name of the unit, node or other object
    QString node;    ///< the name of the node concerned, if any
    QString message;
    qint64 count = 1;     ///< the occurrences that this row stands for
    qint64 index = 0;     ///< the store index of the change that caused it; 0: none
    bool pending = false; ///< queued on the connected node, not replicated yet

    bool operator==(const ClusterEvent &) const = default;
};

} // namespace qd
