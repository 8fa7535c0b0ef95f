// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/cluster_view.h"

#include "agent/cluster/membership/member_rules.h"
#include "agent/store/raft/membership.h"

namespace qd::node {

namespace {

etcd::ClusterInfo::Member shown(const MemberInfo &member)
{
    etcd::ClusterInfo::Member out;
    out.id = member.id;
    out.name = member.name;
    out.peerUrls = urlsOf(member.peerEndpoints());
    out.clientUrls = urlsOf(member.clientEndpoints());
    return out;
}

} // namespace

ClusterView::ClusterView(
    const NodeIdentity &identity, const store::Replica &replica, const store::Keyspace &keyspace,
    ClusterMembership &membership, const wal::ThreadSyncRunner &syncs, const Clock &clock)
    : m_cluster(identity.cluster)
    , m_self(identity.self)
    , m_replica(replica)
    , m_keyspace(keyspace)
    , m_membership(membership)
    , m_syncs(syncs)
    , m_startedUs(clock.wallUs())
{
}

std::vector<etcd::ClusterInfo::Member> ClusterView::members() const
{
    std::vector<Member> out;
    const QList<MemberInfo> all = m_membership.known();
    const auto voting = m_replica.status().membership;
    for (const MemberInfo &member : all) {
        // A founder's entry tells of its place alone until it has announced itself. Clients that
        // come before that are sent to it all the same: etcd's give up on a list without places.
        const bool isUnannounced = member.id == m_self.id && member.machineId.isEmpty();
        out.push_back(shown(isUnannounced ? announced(member, m_self) : member));
        out.back().isLearner = raft::isLearner(voting, member.id);
    }
    return out;
}

bool ClusterView::wasRemoved(quint64 id) const
{
    return raft::wasRemoved(m_replica.membership(), id);
}

void ClusterView::add(const QList<Endpoint> &peerUrls, std::function<void(Result<Member>)> done)
{
    m_membership.reserve(peerUrls, [done = std::move(done)](const Result<MemberInfo> &member) {
        done(member ? Result<Member>(shown(*member)) : fail(member.error()));
    });
}

void ClusterView::move(
    quint64 id, const QList<Endpoint> &peerUrls, std::function<void(Result<void>)> done)
{
    m_membership.move(id, peerUrls, std::move(done));
}

void ClusterView::remove(quint64 id, std::function<void(Result<void>)> done)
{
    m_membership.remove(id, std::move(done));
}

etcd::ClusterInfo::SelfStats ClusterView::selfStats() const
{
    const store::ReplicaStatus status = m_replica.status();
    SelfStats out;
    out.startedUs = m_startedUs;
    out.leaderSinceUs = status.leaderSinceUs;
    out.received = status.appendsReceived;
    out.sent = status.appendsSent;
    out.receivedRate = status.receivedRate;
    out.sentRate = status.sentRate;
    return out;
}

std::map<quint64, store::FollowerStatistics> ClusterView::followers() const
{
    return m_replica.status().followers;
}

std::map<quint64, store::PeerStatistics> ClusterView::peers() const
{
    return m_replica.status().peers;
}

etcd::ClusterInfo::RaftFigures ClusterView::raftFigures() const
{
    const store::ReplicaStatus status = m_replica.status();
    RaftFigures out;
    out.vote = status.raft.vote;
    out.applied = status.applied;
    out.pending = status.pending;
    out.failed = status.failed;
    out.failedReads = status.failedReads;
    out.learner = raft::isLearner(status.membership, m_self.id);
    out.campaigns =
        status.raft.role == raft::Role::Candidate || status.raft.role == raft::Role::PreCandidate;
    out.alarms = status.alarms.size();
    for (const Alarm &alarm : status.alarms) {
        auto &members = alarm.kind == Alarm::Kind::NoSpace ? out.fullMembers : out.corruptMembers;
        // etcd's alarms always name a member, so this one reports those of the whole cluster.
        const quint64 id = alarm.member.isEmpty() ? m_self.id : idFromText(alarm.member);
        if (std::count(members.begin(), members.end(), id) == 0)
            members.push_back(id);
    }
    out.syncs = m_syncs.times();
    return out;
}

} // namespace qd::node
