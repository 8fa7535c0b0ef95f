// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/node_releases.h"

#include "shared/base/release.h"

namespace qd::access {

QList<NodeRelease>
nodeReleases(const State &state, const QMap<QString, control::WorkerRecord> &workers)
{
    QList<NodeRelease> nodes;
    QSet<QString> voting;
    for (const Member &member : state.roster.members) {
        // A node that changes its role counts as a worker unless it has a vote.
        if (member.learner && (member.machineId.isEmpty() || workers.contains(member.machineId)))
            continue;
        const KeyRecord *record = recordOf(state, member);
        nodes.append({member.name, releaseOf(record ? record->release.value_or("") : "")});
        voting.insert(member.machineId);
    }

    for (auto worker = workers.begin(); worker != workers.end(); ++worker) {
        if (!voting.contains(worker.key()))
            nodes.append({worker->name, releaseOf(worker->release.value_or(""))});
    }
    return nodes;
}

} // namespace qd::access
