// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/model/quorum_tracker.h"

#include <algorithm>

namespace qd {
namespace {

/// A member can respond to this node and still be partitioned from the leader.
bool isSilent(const RaftStatus &member, const RaftStatus *leader)
{
    if (!member.reachable)
        return true;
    return leader && std::any_of(leader->peers.begin(), leader->peers.end(), [&](const auto &peer) {
               return peer.raftId == member.raftId && !peer.active;
           });
}

} // namespace

const RaftStatus *currentLeader(const QList<RaftStatus> &members)
{
    const RaftStatus *leader = nullptr;
    for (const RaftStatus &member : members) {
        const bool leads = member.role == Node::Role::Leader && member.reachable;
        if (leads && (!leader || member.term > leader->term))
            leader = &member;
    }
    return leader;
}

QList<RaftStatus> withOneLeader(QList<RaftStatus> members)
{
    const RaftStatus *leader = currentLeader(members);
    const QString leaderId = leader ? leader->nodeId : QString();
    for (RaftStatus &member : members) {
        if (member.role != Node::Role::Leader || (member.reachable && member.nodeId == leaderId))
            continue;
        member.role = member.reachable ? Node::Role::Follower : Node::Role::None;
        member.leader.clear();
        member.peers.clear();
    }
    return members;
}

QuorumStatus
QuorumTracker::update(const QList<RaftStatus> &members, const QString &selfId, qint64 nowMs)
{
    QuorumStatus status;
    status.nodeId = selfId;
    bool hasLeader = false;
    bool hasLostEtcd = false; // reported only after a grace period of its own
    for (const RaftStatus &member : members) {
        if (member.nodeId == selfId) {
            status.nodeName = member.nodeName;
            hasLeader = !member.leader.isEmpty();
            hasLostEtcd =
                std::ranges::count(member.alarms, Alarm::Kind::Unavailable, &Alarm::kind) > 0;
        }
        if (member.role != Node::Role::Learner) {
            ++status.voters;
            status.reachableVoters += member.reachable ? 1 : 0;
        }
    }
    const qint64 lastContactMs = hasLeader ? nowMs : m_lastContactMs.value_or(nowMs);
    m_lastContactMs = lastContactMs;
    m_hadLeader = m_hadLeader || hasLeader;

    // The state of a node that has just started dates from before its start, so it gets no grace.
    const qint64 minorityGraceMs = m_hadLeader ? kMinorityGraceMs : 0;
    const bool inMinority = status.reachableVoters <= status.voters / 2;
    const qint64 leaderlessMs = nowMs - lastContactMs;
    const bool inGrace = leaderlessMs < (inMinority ? minorityGraceMs : kElectionGraceMs);
    m_quorum = hasLeader || (m_quorum && inGrace && !hasLostEtcd);

    status.quorum = m_quorum;
    status.staleSeconds = m_quorum ? 0 : leaderlessMs / 1'000;
    status.silentNodes = trackSilence(members, selfId, nowMs);
    return status;
}

QList<SilentNode>
QuorumTracker::trackSilence(const QList<RaftStatus> &members, const QString &selfId, qint64 nowMs)
{
    const RaftStatus *leader = currentLeader(members);
    QHash<QString, qint64> since;
    QList<SilentNode> silent;
    for (const RaftStatus &member : members) {
        if (member.nodeId.isEmpty() || member.nodeId == selfId || !isSilent(member, leader))
            continue;
        const qint64 sinceMs = m_silentSinceMs.value(member.nodeId, nowMs);
        since.insert(member.nodeId, sinceMs);
        silent.append({member.nodeId, (nowMs - sinceMs) / 1'000});
    }
    m_silentSinceMs = since;
    return silent;
}

} // namespace qd
