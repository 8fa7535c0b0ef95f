// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/health/problems.h"
#include "shared/protocol/model/access_entry.h"
#include "shared/protocol/model/alarm.h"
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/node.h"
#include "shared/protocol/model/node_update.h"
#include "shared/protocol/model/quorum_status.h"
#include "shared/protocol/model/release.h"
#include "shared/protocol/model/unit.h"
#include "shared/protocol/model/usage.h"

/// The rules that need only the rows of public collections. The agent applies them; a client does
/// so only for an agent or a capture that has no health model.
namespace qd::health {

inline constexpr int kNearlyFullPercent = 90;
inline constexpr int kFullPercent = 97;
inline constexpr int kExpiryWarningDays = 14;
inline constexpr int kMaxAdvisedVoters = 7;

struct ClusterFacts {
    QDateTime now;
    QuorumStatus quorum; ///< `silentNodes` may include workers
    QList<Node> nodes;
    QList<Alarm> alarms;
    bool usesExternalEtcd = false;
    QList<Unit> units;
    /// Of all units. Those that are missing from `units` are reported as a count.
    int failingUnits = 0;
    int waitingUnits = 0;
    QList<PodGroup> pods;
    QList<FleetTask> tasks;
    QList<UpdateGroup> updateGroups;
    QList<AccessEntry> certificates;
};

/// In no particular order; see ranked().
Problems clusterProblems(const ClusterFacts &facts);
Problems usageProblems(const NodeUsage &usage);
Problems updateProblems(const NodeUpdate &update);

/// The unit should be loaded or running, and has no node.
bool waitsForNode(const Unit &unit);

} // namespace qd::health
