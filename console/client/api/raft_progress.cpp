// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/api/raft_progress.h"

#include "shared/protocol/model/quorum_tracker.h"

#include <array>

namespace qd::session {

const RaftStatus *leaderOf(const QList<RaftStatus> &all)
{
    return currentLeader(all);
}

QList<RaftStatus> alignedWithLeader(const QList<RaftStatus> &all)
{
    QList<RaftStatus> out = withOneLeader(all);
    const RaftStatus *leader = leaderOf(all);
    if (!leader)
        return out;
    for (RaftStatus &member : out) {
        if (member.term > leader->term)
            continue; // its figures are not from this leader
        member.lastIndex = qMin(member.lastIndex, leader->lastIndex);
        member.commitIndex = qMin(member.commitIndex, leader->commitIndex);
        member.appliedIndex = qMin(member.appliedIndex, leader->appliedIndex);
    }
    return out;
}

std::optional<qint64> lagOf(const RaftStatus &member, const QList<RaftStatus> &all)
{
    const RaftStatus *leader = leaderOf(all);
    if (!leader)
        return std::nullopt;
    // A new leader's match index for a member is 0 until that member has responded.
    const qint64 match = progressOf(member, all).value_or(RaftPeer()).matchIndex;
    return qMax<qint64>(0, leader->lastIndex - (match > 0 ? match : member.lastIndex));
}

std::optional<RaftPeer> progressOf(const RaftStatus &member, const QList<RaftStatus> &all)
{
    const RaftStatus *leader = leaderOf(all);
    if (!leader)
        return std::nullopt;
    for (const RaftPeer &peer : leader->peers) {
        if (peer.raftId == member.raftId)
            return peer;
    }
    return std::nullopt;
}

QString snapshotText(const RaftPeer &peer)
{
    static const std::array units{"B", "KiB", "MiB", "GiB"};
    if (peer.snapshotBytes <= 0)
        return {};
    size_t unit = 0;
    double scale = 1;
    while (double(peer.snapshotBytes) / scale >= 1024 && unit + 1 < units.size()) {
        scale *= 1024;
        ++unit;
    }
    const int decimals = unit == 0 ? 0 : 1;
    return QStringLiteral("%1 of %2 %3")
        .arg(double(peer.snapshotSent) / scale, 0, 'f', decimals)
        .arg(double(peer.snapshotBytes) / scale, 0, 'f', decimals)
        .arg(QLatin1String(units[unit]));
}

} // namespace qd::session
