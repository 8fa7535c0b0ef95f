// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/raft_status.h"

#include <optional>

namespace qd::session {

/// How far the one who leads knows this member to be; nothing of the leader itself, and of none
/// while nobody leads.
std::optional<RaftPeer> progressOf(const RaftStatus &member, const QList<RaftStatus> &all);

/// The member that leads in the highest term, of those that can be reached.
const RaftStatus *leaderOf(const QList<RaftStatus> &all);
/// The rows as of the leader's sample: one leader, and no follower ahead of it. Each member reports
/// at a different moment, so the raw rows guarantee neither.
QList<RaftStatus> alignedWithLeader(const QList<RaftStatus> &all);
/// The leader's last index minus its match index for the member; nothing without a leader.
std::optional<qint64> lagOf(const RaftStatus &member, const QList<RaftStatus> &all);

/// "12.5 of 40.0 MiB"; empty while no snapshot is on its way.
QString snapshotText(const RaftPeer &peer);

} // namespace qd::session
