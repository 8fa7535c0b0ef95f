// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"

#include <map>

namespace qd::control {

class CollectionRelay;

/// Why a node's rows are missing or stale.
struct NodeFailure {
    QString nodeId;
    QString nodeName;
    Error error; ///< code::unsupported: the node answered, and cannot have such rows

    /// One line that names the node and the cause.
    QString text() const;
};

/// The union of one per-node collection over all members. It follows the membership, and marks the
/// rows of a lost node as `stale`. Use it through ClusterCollection.
class MergedCollection : public rpc::LiveCollection {
    Q_OBJECT
public:
    /// How long a silent node can delay settled().
    static constexpr int kMaxWaitMs = 4'000;

    struct Source {
        NodeLookup nodes;
        QString collection; ///< the name of the per-node collection
        QString keyField;
        Result<rpc::CollectionPtr> local; ///< this node's rows, or why it has none
    };

    explicit MergedCollection(Source source);
    ~MergedCollection() override;

    bool isSettled() const { return m_isSettled; }
    QList<NodeFailure> failures() const;
    /// The last known rows of one node.
    QByteArrayList rowsOf(const QString &nodeId) const;

Q_SIGNALS:
    /// Emitted once, from the event loop: every node has answered or failed, or the time is up.
    void settled();

private:
    struct Feed {
        std::unique_ptr<CollectionRelay> relay;
        QStringList keys;           ///< of its rows in this collection
        std::optional<Error> error; ///< the first subscription failed
        int retryTicks = 0;
        bool hasAnswered = false;
    };

    void followMembers();
    void subscribe(const QString &nodeId, Feed &feed);
    void copyRows(Feed &feed, const rpc::LiveCollection &from, bool isStale);
    void settleIfComplete();

    Source m_source;
    Feed m_local;
    std::map<QString, Feed> m_remote;
    QTimer m_memberTimer;
    QTimer m_settleTimer;
    bool m_isSettled = false;
};

} // namespace qd::control
