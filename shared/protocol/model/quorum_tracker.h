// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/quorum_status.h"
#include "shared/protocol/model/raft_status.h"

#include <QHash>
#include <optional>

namespace qd {

/// The reachable leader with the highest term, or null. Points into `members`.
const RaftStatus *currentLeader(const QList<RaftStatus> &members);
/// Rows are sampled at different times, so several can claim leadership. Leaves at most one: a
/// deposed leader becomes a follower, and an unreachable one has no role.
QList<RaftStatus> withOneLeader(QList<RaftStatus> members);

/// Derives a node's QuorumStatus from successive samples of the members' Raft status. Pure.
class QuorumTracker {
public:
    /// A node without a leader reports no quorum after this long, or after the shorter period if
    /// most voters are unreachable too.
    static constexpr qint64 kElectionGraceMs = 5'000;
    static constexpr qint64 kMinorityGraceMs = 1'500;

    /// `members` has one row per member, including `selfId`. `nowMs` is monotonic.
    QuorumStatus update(const QList<RaftStatus> &members, const QString &selfId, qint64 nowMs);
    /// If not, the ages count from the first sample, and the state can be much older.
    bool hasSeenLeader() const { return m_hadLeader; }

private:
    QList<SilentNode>
    trackSilence(const QList<RaftStatus> &members, const QString &selfId, qint64 nowMs);

    std::optional<qint64> m_lastContactMs; ///< the last sample with a leader, or else the first
    bool m_hadLeader = false;
    bool m_quorum = true;
    QHash<QString, qint64> m_silentSinceMs;
};

} // namespace qd
