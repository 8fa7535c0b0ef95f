// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/worker_backend.h"

namespace qd::node {
namespace {

template <class T>
void refuseOnWorker(const std::function<void(Result<T>)> &done)
{
    done(fail(code::denied, QStringLiteral("A worker cannot change the cluster's membership.")));
}

class WorkerMembers final : public control::Membership, public control::RaftView {
public:
    WorkerMembers(const WorkerIdentity &identity, quint16 controlPort)
        : m_identity(identity)
        , m_controlPort(controlPort)
    {
    }

    QList<control::Member> members() const override
    {
        const WorkerIdentity &self = m_identity;
        QList<control::Member> out;
        for (const api::Voter &voter : self.voters) {
            if (voter.machineId != self.machineId)
                out.append(
                    {voter.machineId, voter.name, voter.address, quint16(voter.controlPort), {}});
        }
        out.append({self.machineId, self.name, self.address, m_controlPort, {}, false, true});
        return out;
    }
    void
    admit(const control::NewMember &, std::function<void(Result<control::Admitted>)> done) override
    {
        refuseOnWorker(done);
    }
    void remove(const QString &, std::function<void(Result<void>)> done) override
    {
        refuseOnWorker(done);
    }
    void promote(const QString &, std::function<void(Result<void>)> done) override
    {
        refuseOnWorker(done);
    }
    void transferLeadership(const QString &, std::function<void(Result<QString>)> done) override
    {
        refuseOnWorker(done);
    }
    RaftStatus status() const override { return {}; }

private:
    const WorkerIdentity &m_identity;
    quint16 m_controlPort;
};

/// A worker never starts its own etcd service: see etcd_tunnel.h.
class NoEtcdCluster final : public etcd::ClusterInfo, public etcd::MemberChanges {
public:
    quint64 clusterId() const override { return 0; }
    quint64 self() const override { return 0; }
    quint64 leader() const override { return 0; }
    qint64 leaderlessMs() const override { return 0; }
    quint64 leaderChanges() const override { return 0; }
    quint64 raftTerm() const override { return 0; }
    quint64 raftIndex() const override { return 0; }
    quint64 storeIndex() const override { return 0; }
    std::vector<Member> members() const override { return {}; }
    bool wasRemoved(quint64) const override { return false; }
    SelfStats selfStats() const override { return {}; }
    std::map<quint64, store::FollowerStatistics> followers() const override { return {}; }
    std::map<quint64, store::PeerStatistics> peers() const override { return {}; }
    RaftFigures raftFigures() const override { return {}; }
    store::Statistics storeStatistics() const override { return {}; }
    void add(const QList<Endpoint> &, std::function<void(Result<Member>)> done) override
    {
        refuseOnWorker(done);
    }
    void move(quint64, const QList<Endpoint> &, std::function<void(Result<void>)> done) override
    {
        refuseOnWorker(done);
    }
    void remove(quint64, std::function<void(Result<void>)> done) override { refuseOnWorker(done); }
};

class WorkerBackend final : public Backend {
public:
    WorkerBackend(const WorkerIdentity &identity, quint16 controlPort, store::StoreClient &store)
        : m_members(identity, controlPort)
        , m_store(store)
    {
    }

    store::StoreClient &store() override { return m_store; }
    control::Membership &membership() override { return m_members; }
    control::RaftView &raft() override { return m_members; }
    etcd::ClusterInfo &clusterInfo() override { return m_etcd; }
    etcd::MemberChanges &memberChanges() override { return m_etcd; }
    bool isWorker() const override { return true; }
    void attach(control::ControlService &, etcd::Service &) override {}

private:
    WorkerMembers m_members;
    NoEtcdCluster m_etcd;
    store::StoreClient &m_store;
};

} // namespace

std::unique_ptr<Backend>
makeWorkerBackend(const WorkerIdentity &identity, quint16 controlPort, store::StoreClient &store)
{
    return std::make_unique<WorkerBackend>(identity, controlPort, store);
}

} // namespace qd::node
