// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/etcd_tunnel.h"
#include "agent/node/node.h"
#include "agent/node/reconnect/search.h"
#include "agent/node/setup/setup.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/node/workers/remote_store.h"
#include "shared/base/single_shot_timer.h"

namespace qd::node {

/// The agent of a node without a vote. It starts from its own files, whether or not a voter is
/// reachable, and keeps its certificate and its list of voters current.
///
/// It is also the gate of its control port, which admits only the voters.
class WorkerNode final : public Node, private rpc::Gate {
public:
    explicit WorkerNode(Config config);
    ~WorkerNode() override;

    Result<void> start() override;
    void stop(std::function<void()> done) override { done(); }

private:
    Result<security::Peer> identify(const QList<QSslCertificate> &chain) const override;
    void admit(const security::Peer &peer, Done done) override { done(check(peer)); }
    Result<void> check(const security::Peer &peer) const override;
    Result<void> permit(const security::Peer &peer, const rpc::Call &) const override
    {
        return check(peer);
    }

    Result<void> loadState();
    Result<void> loadCredentials();
    Result<void> startServices();
    Result<void> listenForEtcd();
    void followVoters();
    Task<> followOnce();
    Task<> renewCertificate();
    Task<QCborMap> callVoter(QString method, QCborMap params, int deadlineMs);
    void saveWorker() const;
    reconnect::Query searchQuery() const;
    void noteSighting(const reconnect::Sighting &seen);
    void handleRefusal(const Error &error);
    void becomeVoter(const rpc::CallOf<api::kWorkerBecomeVoter> &call);

    WorkerIdentity m_worker;
    QString m_caId;
    QString m_clusterCa; ///< the CA that the voters last reported
    bool m_followFailed = false;
    QString m_lastError;
    SingleShotTimer m_followTimer{[this] { followVoters(); }};
    TaskHandle m_following;

    std::unique_ptr<workers::RemoteStore> m_store;
    std::unique_ptr<EtcdTunnelListener> m_etcd;
    std::unique_ptr<Joining> m_promotion;
    reconnect::Search m_search{
        {[this] { return searchQuery(); }, std::bind_front(&WorkerNode::noteSighting, this)}};
};

} // namespace qd::node
