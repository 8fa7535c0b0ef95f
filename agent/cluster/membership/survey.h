// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/membership/engine/lost_quorum.h"
#include "agent/cluster/membership/identity.h"
#include "shared/async/task.h"

namespace qd::recovery {

/// Reads this voter's log, and queries the agent of each member that the log names. It changes
/// nothing, and the local agent may be running. `found` has other addresses, by machine ID.
Task<Survey>
surveyMembers(node::NodePaths paths, node::NodeIdentity identity, QMap<QString, QString> found);

} // namespace qd::recovery
