// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/backend.h"
#include "agent/node/cluster_view.h"
#include "agent/node/raft_view.h"
#include "agent/store/peer/network.h"
#include "agent/store/replica/local_kv.h"

namespace qd::node {

/// The backend of a member of the Raft group.
class VoterBackend final : public Backend {
public:
    /// All of these must outlive the backend.
    struct Core {
        store::Replica &replica;
        const store::Keyspace &keyspace;
        store::StoreClient &store;
        ClusterMembership &membership;
        wal::ThreadSyncRunner &syncs;
        const Clock &clock;
        const peer::Network &peers;
    };
    VoterBackend(const NodeIdentity &identity, const Core &core);

    store::StoreClient &store() override { return m_core.store; }
    control::Membership &membership() override { return m_core.membership; }
    control::RaftView &raft() override { return m_raftWindow; }
    etcd::ClusterInfo &clusterInfo() override { return m_clusterView; }
    etcd::MemberChanges &memberChanges() override { return m_clusterView; }
    kv::Client *kv() override { return &m_kv; }
    store::StoreImage saveStore() const override
    {
        const bool hasV3 = m_core.replica.v3Status().enabled;
        return {saved(m_core.keyspace), hasV3 ? saved(m_core.replica.v3()) : QByteArray()};
    }
    void attach(control::ControlService &control, etcd::Service &etcd) override;
    void detach() override;
    fleet::LossWatch::Heard heard() override;

private:
    Core m_core;
    RaftWindow m_raftWindow;
    ClusterView m_clusterView;
    store::LocalKv m_kv{m_core.replica};
};

} // namespace qd::node
