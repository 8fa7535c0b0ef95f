// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/membership/identity.h"

/// When most members are lost for good (ch5-etcd.md 7.5).
namespace qd::node {

/// The members after all but one are lost: it alone votes, and none of the others ever returns.
/// Pure.
raft::Membership onlyOf(const raft::Membership &before, const MemberInfo &survivor);

/// Writes into the log of a node that does not run: all that it holds counts as committed, and the
/// node is the only member. What was acknowledged and lies on its disk stays; what the others alone
/// had is lost with them. The node's lock must be held. code::corrupt: the log is damaged.
/// The flag for it may stay where it is: it counts only at the first start that has it, or a crash
/// would forget the members that came since. Whether it was done now; a new node has no log yet.
Result<bool> makeOnlyMemberOnce(const NodePaths &paths, const NodeIdentity &identity);

/// The same, without the marker that limits it to one start.
/// `isComplete`: the log is known to have every committed entry, so its records can be trusted.
Result<void>
makeOnlyMember(const NodePaths &paths, const NodeIdentity &identity, bool isComplete = false);

/// The ID of a cluster that is restored on its worker `machineId`. A voter that returns can tell
/// from it that it was replaced, and that this is no rehearsal.
quint64 successorClusterId(quint64 cluster, const QString &machineId);

struct LogSummary {
    raft::Membership membership; ///< the newest, committed or not
    raft::Term lastTerm = 0;
    raft::Index lastIndex = 0;
};
/// Only reads, so the agent may be running.
Result<LogSummary> readLogSummary(const NodePaths &paths);

/// Copies the identity, keys, log and snapshots of a stopped voter to a new directory, unchanged.
Result<void> copyMemberState(const NodePaths &paths, const QString &target);

/// Copies a node's folder, which may be in use, to `target`: snapshot, log, keys, and an identity
/// with new ids of cluster and member, so that nobody of the old cluster takes it for one of its
/// own. It starts with --force-new-cluster. code::conflict: something is there already.
Result<NodeIdentity> backUp(const NodePaths &paths, const QString &target);

} // namespace qd::node
