// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/staleness.h"
#include "console/models/common/words.h"
#include "shared/protocol/model/access_entry.h"
#include "shared/protocol/model/alarm.h"
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/health_problem.h"
#include "shared/protocol/model/node_update.h"
#include "shared/protocol/model/object_state.h"
#include "shared/protocol/model/raft_status.h"
#include "shared/protocol/model/reboot_queue.h"
#include "shared/protocol/model/release.h"
#include "shared/protocol/model/usage.h"

#include <array>

namespace qd::models {

/// The input of the Overview's pure functions. Its size does not grow with the number of workloads.
struct ClusterState {
    QDateTime now;
    session::Staleness staleness;
    QList<Node> nodes; ///< by name
    QList<RaftStatus> members;
    QList<Alarm> alarms;
    bool usesExternalEtcd = false;
    /// All of them in a small cluster, otherwise some that are failing or unscheduled.
    QList<Unit> units;
    /// Of all units that are not global, by machine ID and Tone.
    QHash<QString, std::array<int, Tone::Bad + 1>> unitCounts;
    QMap<QString, NodeUsage> usage; ///< by machine ID
    QMap<QString, PodGroup> pods;
    QMap<QString, FleetTask> tasks;
    QMap<QString, UpdateGroup> updateGroups;
    QMap<QString, NodeUpdate> nodeUpdates;
    QList<RebootQueue> rebootLocks;
    QMap<QString, AccessEntry> certificates;
    QMap<QString, ObjectState> nodeStates; ///< by machine ID
    /// Empty if the problems cannot be read, as in a capture that lacks them.
    std::optional<QList<HealthProblem>> reported;
};

/// Adds the silent workers to `staleness`. Only the health model knows them: they are not members.
inline void noteSilentWorkers(ClusterState &state)
{
    for (const HealthProblem &problem : state.reported.value_or(QList<HealthProblem>())) {
        if (problem.rule == u"node.silent" && !state.staleness.ageOf(problem.node))
            state.staleness.status.silentNodes.append({problem.node});
    }
}

/// False if what the node and its workloads have reported may be out of date.
inline bool isReporting(const Node &node, const session::Staleness &staleness)
{
    return node.state == Node::State::Ready && !staleness.ageOf(node.id);
}

inline Tone::Value unlessStale(Tone::Value tone, bool isStale)
{
    return isStale && (tone == Tone::Good || tone == Tone::Busy) ? Tone::Neutral : tone;
}

inline Tone::Value toneOf(PodState::Health health)
{
    const std::array tones{Tone::Bad, Tone::Warn, Tone::Busy, Tone::Good, Tone::Neutral};
    return tones.at(size_t(health));
}

inline int podCount(const PodGroup &group)
{
    return group.failing + group.unschedulable + group.starting + group.ready + group.completed;
}

} // namespace qd::models
