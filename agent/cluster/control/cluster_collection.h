// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/merged_collection.h"
#include "shared/async/task.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/cluster_listing.h"

namespace qd::control {

/// The rows of all nodes at one moment, in the order of the nodes' names.
template <class Row>
struct Gathered {
    QList<Row> rows;
    QList<NodeFailure> failures;
};

/// The part of ClusterCollection that does not depend on the row type.
class ClusterRows : public QObject {
    Q_OBJECT
public:
    using Encoded = Gathered<QByteArray>;

    explicit ClusterRows(MergedCollection::Source source);

    /// Passes the merged collection that all subscribers share, once it has settled.
    void subscribe(const rpc::CollectionDone &done);
    /// Asks every node, so the result includes all changes that completed before the call.
    Task<Encoded> gather();
    /// Drops the rows that do not fit into one frame. Returns the warnings.
    static QStringList fitIntoFrame(Encoded &gathered);

private:
    using Done = std::function<void(Result<Encoded>)>;

    void startRound();
    Encoded resultOf(const MergedCollection &round) const;

    MergedCollection::Source m_source;
    std::weak_ptr<MergedCollection> m_shared;
    QList<Done> m_waiting; ///< for the next round
    int m_rounds = 0;      ///< in flight
};

/// Serves a per-node collection and its union over all nodes. Other nodes are contacted only while
/// the union has subscribers, or for a listing. `Row` has the fields `node`, `nodeName` and
/// `stale`.
///
///     ClusterCollection<Image> images(
///         context.methods, NodeLookup(context), api::kImages, api::kNodeImages, &Image::id,
///         context.workloads.unavailable);
///     images.serveListing(context.methods, api::kImageList);
///     images.assignLocal(rows); // after every change
template <class Row>
class ClusterCollection {
public:
    /// Keys must be unique in the cluster. If `unavailable` is not empty, this node has no rows:
    /// `perNode` fails with that text (code::unsupported), and listings show it as a warning.
    ClusterCollection(
        rpc::Methods &methods, const NodeLookup &nodes, const api::Collection<Row> &all,
        const api::Collection<Row> &perNode, QString Row::*key, const QString &unavailable = {})
        : m_nodes(nodes)
        , m_local(std::make_shared<rpc::Collection<Row>>(key))
        , m_rows({nodes, perNode.name, perNode.keyField, localOr(unavailable)})
    {
        rpc::serveEach(
            methods, perNode,
            [local = localOr(unavailable)](api::NoParameters, const rpc::CollectionDone &done) {
                done(local);
            });
        rpc::serveEach(methods, all, [this](api::NoParameters, const rpc::CollectionDone &done) {
            m_rows.subscribe(done);
        });
    }

    /// Replaces this node's rows, and sets their `node` and `nodeName`.
    void assignLocal(QList<Row> rows)
    {
        for (Row &row : rows) {
            row.node = m_nodes.self();
            row.nodeName = m_nodes.selfName();
        }
        m_local->assign(rows);
    }

    /// All rows, whatever their size. Never fails; waits at most MergedCollection::kMaxWaitMs for a
    /// node. The stale rows of a lost node are included while the union has subscribers.
    Task<Gathered<Row>> gather()
    {
        auto encoded = co_await m_rows.gather();
        QD_CO_TRY(encoded);
        co_return Gathered<Row>{decoded(encoded->rows), encoded->failures};
    }

    /// The same as a reply: failures become warnings, and so do rows beyond the size of a frame.
    Task<api::ClusterListing<Row>> list()
    {
        auto encoded = co_await m_rows.gather();
        QD_CO_TRY(encoded);
        const QStringList warnings = ClusterRows::fitIntoFrame(*encoded);
        co_return api::ClusterListing<Row>{decoded(encoded->rows), warnings};
    }

    void serveListing(
        rpc::Methods &methods,
        const api::Method<api::NoParameters, api::ClusterListing<Row>> &method)
    {
        rpc::serve(methods, method, [this](const auto &call) { list().spawn(&m_rows, call); });
    }

private:
    Result<rpc::CollectionPtr> localOr(const QString &unavailable) const
    {
        if (!unavailable.isEmpty())
            return fail(code::unsupported, unavailable);
        return m_local;
    }

    static QList<Row> decoded(const QByteArrayList &encoded)
    {
        QList<Row> rows;
        for (const QByteArray &bytes : encoded) {
            if (const auto row = codec::fromCbor<Row>(QCborValue::fromCbor(bytes).toMap()))
                rows.append(*row);
        }
        return rows;
    }

    NodeLookup m_nodes;
    std::shared_ptr<rpc::Collection<Row>> m_local;
    ClusterRows m_rows;
};

} // namespace qd::control
