// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_links.h"
#include "agent/cluster/external_etcd/node_records.h"
#include "agent/store/client/mirror.h"
#include "shared/protocol/api/methods/migration.h"

namespace qd::externalstore {

/// Moves a cluster from the embedded store to an external etcd. Runs on every voter.
class Migration final : public QObject {
    Q_OBJECT
public:
    /// All references must outlive the migration.
    struct Voter {
        node::NodePaths paths;
        quint64 clusterId = 0;
        QString machineId;
        store::StoreClient &store;
        const store::Keyspace &keyspace;
        control::NodeLinks &links;
        std::function<NodeList()> nodes;
        std::function<qint64()> v3Keys;
        std::function<Result<void>()> mayRestart;
    };
    Migration(Voter voter, rpc::Methods &methods);

    /// Serves the same methods on a node that already uses an external etcd.
    static void refuse(rpc::Methods &methods);

Q_SIGNALS:
    /// The node's settings now name the external etcd.
    void restartAsked();

private:
    Task<api::MigrationReport> migrate(api::MigrationRequest request);
    Task<> prepareAll(api::MigrationPlan plan, NodeList nodes);
    Task<> prepare(api::MigrationPlan plan);
    Task<api::MigrationReport> copy(Layout *layout, NodeList nodes);
    Result<void> requireMigratable(const NodeList &nodes) const;
    /// Succeeds if the migration was not committed, and now never will be.
    Task<> abort(QString id);
    void markerChanged(const QByteArray &value);

    Voter m_voter;
    store::Mirror m_marker;
    QString m_frozenId;
    QTimer m_abortTimer;
    TaskHandle m_running;
    QObject m_tasks;
};

} // namespace qd::externalstore
