// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QList>
#include <QObject>
#include <QString>

namespace qd {

/// A member that does not respond. What the store says about it and its units may be out of date.
struct SilentNode {
    Q_GADGET
    Q_PROPERTY(QString nodeId MEMBER nodeId)
    Q_PROPERTY(qint64 seconds MEMBER seconds)

public:
    QString nodeId;
    qint64 seconds = 0; ///< it has been silent for at least this long

    bool operator==(const SilentNode &) const = default;
};

/// Whether one node's copy of the replicated state is current. Collection `quorum`, key `nodeId`.
/// The row does not change while the cluster is healthy.
struct QuorumStatus {
    Q_GADGET
    Q_PROPERTY(QString nodeId MEMBER nodeId)
    Q_PROPERTY(QString nodeName MEMBER nodeName)
    Q_PROPERTY(bool quorum MEMBER quorum)
    Q_PROPERTY(qint64 staleSeconds MEMBER staleSeconds)
    Q_PROPERTY(int voters MEMBER voters)
    Q_PROPERTY(int reachableVoters MEMBER reachableVoters)
    Q_PROPERTY(QList<qd::SilentNode> silentNodes MEMBER silentNodes)

public:
    QString nodeId;
    QString nodeName;
    bool quorum = true;      ///< stays true during a short election
    qint64 staleSeconds = 0; ///< without a quorum, the state is at least this old
    int voters = 0;
    int reachableVoters = 0; ///< including this node
    QList<SilentNode> silentNodes;

    bool operator==(const QuorumStatus &) const = default;
};

} // namespace qd
