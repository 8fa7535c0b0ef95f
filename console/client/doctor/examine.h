// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/doctor/report.h"
#include "console/client/session/client.h"
#include "shared/async/task.h"

namespace qd::doctor {

struct Scope {
    QStringList nodes;  ///< names or IDs, besides the voters; empty: any
    bool isAll = false; ///< without `nodes`: every node instead of one group
    std::function<void(qsizetype done, qsizetype total)> onProgress = {}; ///< counts groups
};

/// Runs every check. It fails only if the nodes cannot be listed, or `scope` names an unknown one.
/// `client` outlives the task.
Task<Report> examineCluster(session::Client &client, Scope scope);

} // namespace qd::doctor
