// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/policy.h"
#include "agent/cluster/control/worker_directory.h"

#include <QVersionNumber>

/// The release of each node's programs, from the store, so also of nodes that are down. A voter
/// records its own when it starts. A worker's is recorded by the voter that it connects to.
namespace qd::access {

struct NodeRelease {
    QString name;
    QVersionNumber release; ///< null, and so older than any, if it has none recorded: 0.5 or older

    bool operator==(const NodeRelease &) const = default;
};

/// Voters and learners, then workers. A member that was added and has never started is left out.
QList<NodeRelease>
nodeReleases(const State &state, const QMap<QString, control::WorkerRecord> &workers);

} // namespace qd::access
