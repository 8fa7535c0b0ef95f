// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QObject>
#include <QStringList>

namespace qd {

/// A persistent volume that the nodes manage. Collection `volumes`, key `name`.
struct LocalVolume {
    Q_GADGET
    Q_PROPERTY(QString name MEMBER name)
    Q_PROPERTY(QString claim MEMBER claim)
    Q_PROPERTY(QString capacity MEMBER capacity)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(QString directory MEMBER directory)
    Q_PROPERTY(State state MEMBER state)
    Q_PROPERTY(QString target MEMBER target)
    Q_PROPERTY(QString message MEMBER message)
    Q_PROPERTY(QStringList fenced MEMBER fenced)
    Q_PROPERTY(qint64 usedBytes MEMBER usedBytes)
    Q_PROPERTY(QString replication MEMBER replication)
    Q_PROPERTY(QString replicaNode MEMBER replicaNode)
    Q_PROPERTY(int syncPercent MEMBER syncPercent)
    Q_PROPERTY(qint64 repairedBytes MEMBER repairedBytes)

public:
    /// Waiting: a move has not begun, or replication is incomplete. Copying: its pods still run.
    /// Switching: they are stopped for the last copy. Blocked: a move is impossible or has failed.
    /// Unavailable: its node is.
    enum class State { Ready, Waiting, Copying, Switching, Blocked, Unavailable };
    Q_ENUM(State)

    QString name;
    QString claim;    ///< "NAMESPACE/NAME"; empty if it has none
    QString capacity; ///< as requested, such as "1Gi"
    QString nodeName;
    QString directory; ///< below that node's state directory
    State state = State::Ready;
    QString target; ///< the name of the node that it is moving to
    QString message;
    QStringList fenced;       ///< "NODE:DIRECTORY" of each outdated copy that is kept aside
    qint64 usedBytes = -1;    ///< on disk, at the last measurement; -1: unknown
    QString replication = {}; ///< empty, "pending", "current", "syncing" or "degraded"
    QString replicaNode = {}; ///< the name of the node with the second copy
    int syncPercent = -1;
    qint64 repairedBytes = 0; ///< that differed when the copies were last compared

    bool isLostWith(const QString &node) const
    {
        return node == nodeName ? replication != u"current"
                                : node == replicaNode && state == State::Unavailable;
    }
    bool operator==(const LocalVolume &) const = default;
};

} // namespace qd
