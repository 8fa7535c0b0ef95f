// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/voter_backend.h"

#include "agent/cluster/control/control_service.h"
#include "agent/store/etcd_api/service.h"
#include "shared/protocol/api/methods/recovery.h"

namespace qd::node {
namespace {

/// Joining waits for consensus, and for a leader.
constexpr int kCallNodeMs = 25'000;

/// Whether the peer has answered recently. Unlike Raft, a new leader does not assume so.
bool hasAnswered(const raft::Progress &progress)
{
    return progress.isReachable() &&
           (progress.match > 0 || progress.state == raft::Progress::State::Snapshot);
}

/// Whether each other machine is alive. One whose kernel responds may only be overloaded, so it
/// stays until its presence expires. Empty unless this member is the leader.
fleet::LossWatch::Heard heardBy(
    const store::Replica &replica, const ClusterMembership &membership, const peer::Network &peers)
{
    return [&replica, &membership, &peers] {
        QMap<QString, bool> out;
        if (!replica.isLeader())
            return out;
        const raft::Status status = replica.consensus()->status();
        const QList<MemberInfo> members = membership.known();
        for (const raft::PeerStatus &peer : status.peers) {
            const auto member =
                std::find_if(members.begin(), members.end(), [&](const MemberInfo &each) {
                    return each.id == peer.id && !each.machineId.isEmpty();
                });
            // A promoted worker is a silent learner until its agent has restarted.
            if (peer.id != status.id && !peer.learner && member != members.end())
                out.insert(
                    member->machineId,
                    hasAnswered(peer.progress) || peers.isAcknowledgedBy(peer.id));
        }
        return out;
    };
}

} // namespace

VoterBackend::VoterBackend(const NodeIdentity &identity, const Core &core)
    : m_core(core)
    , m_raftWindow(identity, core.replica, core.membership, core.syncs)
    , m_clusterView(identity, core.replica, core.keyspace, core.membership, core.syncs, core.clock)
{
}

void VoterBackend::attach(control::ControlService &control, etcd::Service &etcd)
{
    m_core.membership.setCallNode([&control](
                                      const QString &nodeId, const QString &method,
                                      const QCborMap &params, rpc::Answer done) {
        control.links().call(nodeId, method, params, kCallNodeMs, std::move(done));
    });
    m_core.membership.addMethods(control.methods());
    rpc::serve(control.methods(), api::kRaftLastEntry, [this](const auto &call) {
        const raft::Log &log = m_core.replica.consensus()->log();
        call.reply(api::LogPosition{qint64(log.lastTerm()), qint64(log.lastIndex())});
    });
    m_raftWindow.setStatistics([&etcd] { return etcd.statistics(); });
}

void VoterBackend::detach()
{
    m_core.membership.setCallNode({});
}

fleet::LossWatch::Heard VoterBackend::heard()
{
    return heardBy(m_core.replica, m_core.membership, m_core.peers);
}

} // namespace qd::node
