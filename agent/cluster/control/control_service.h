// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/admission.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/cluster/control/node_links.h"
#include "agent/cluster/control/worker_directory.h"
#include "agent/store/client/store_client.h"
#include "shared/base/clock.h"
#include "shared/net/rpc/server.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/quorum_tracker.h"

namespace qd::control {

/// The control protocol of one agent: server on 7443, methods, collections `nodes`, `raft` and
/// `store`, routing to the other agents. Others add their own through methods().
class ControlService : public QObject {
    Q_OBJECT
public:
    struct Setup {
        rpc::Server::About about;
        QString address; ///< where to listen, and how the others reach this node
        quint16 port = 7443;
        security::Credentials credentials;
        /// None on a worker, which serves neither the store nor the state of the cluster.
        std::optional<security::Authority> authority;
        int gatherMs = 1'000; ///< between two looks at machines and raft
        rpc::Limits limits;
        bool listensOnAll = false; ///< on every IPv4 and IPv6 address of the machine
    };
    ControlService(
        Setup setup, store::StoreClient &store, Membership &membership, RaftView &raft,
        const Clock &clock, QObject *parent = nullptr);
    ~ControlService() override;

    /// For fleet and journal to add unit.* and journal.*, and the collection `units`; before start.
    rpc::Methods &methods() { return m_methods; }
    /// What fleet adds to a machine's row of `nodes`: how many units it has, whether it takes more.
    void setFleetFacts(std::function<void(Node &)> add) { m_addFleetFacts = std::move(add); }
    Result<void> start();
    quint16 port() const { return m_server.port(); }
    /// For `quarterdeckd token`, and for the composition's own use.
    Admission &admission() { return *m_admission; }
    /// The voters and the workers.
    WorkerDirectory &membership() { return m_membership; }
    const Setup &setup() const { return m_setup; }
    rpc::Server &server() { return m_server; }
    NodeLinks &links() { return m_links; }
    rpc::Collection<Node> &nodes() { return m_nodes; }
    rpc::Collection<RaftStatus> &raft() { return m_raftRows; }
    void setCredentials(const security::Credentials &credentials);

private:
    void addMethods();
    void gather();
    void refreshNodes();
    void gatherRaft(const Member &member);
    void gatherNodes(const QList<Member> &members);
    void addQuorumMethods();
    /// Updates the `quorum` row from the Raft rows, and demotes former leaders among those.
    QuorumStatus updateQuorum();

    Setup m_setup;
    store::StoreClient &m_store;
    WorkerDirectory m_membership;
    RaftView &m_raftView;
    const Clock &m_clock;
    rpc::Methods m_methods;
    rpc::Collection<Node> m_nodes;
    rpc::Collection<RaftStatus> m_raftRows;
    rpc::Collection<QuorumStatus> m_quorumRow{&QuorumStatus::nodeId};
    QuorumTracker m_quorum;
    std::function<void(Node &)> m_addFleetFacts;
    /// When a machine's presence was last renewed.
    struct Renewal {
        quint64 index = 0; ///< of its key
        QDateTime at;      ///< the date here
        qint32 lasts = 0;  ///< seconds
        qint64 expirationUs = 0;
    };
    QHash<QString, Renewal> m_seen;
    QSet<QString> m_asking;                           ///< nodes whose raft status is on its way
    std::weak_ptr<rpc::LiveCollection> m_nodeReaders; ///< shared by the subscribers of `nodes`
    qsizetype m_skippedGathers = 0;
    std::optional<Admission> m_admission;
    // Answers that are on their way are settled when the links go: what they touch stands above.
    NodeLinks m_links;
    rpc::Server m_server;
    QTimer m_timer;
};

} // namespace qd::control
