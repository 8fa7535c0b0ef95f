// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/operations/backup/engine/saved_store.h"
#include "shared/async/task.h"

/// `quarterdeckd restore`. Both tasks print their results.
namespace qd::install {

/// Removes the target, which is the first word, and the options of a restore from `words`.
Result<backup::RestoreOptions> extractRestoreOptions(QStringList &words);

Task<> listBackups(api::BackupTarget target);

/// Makes this machine the only voter of the cluster in a backup. It may be a worker that has lost
/// that cluster. After a failure it has its volumes, and the command can be repeated.
Task<> restoreCluster(node::Config config, backup::RestoreOptions options);

/// Exists from a restore until `restore --start` has started the node. Holds the backup's ID.
inline QString unstartedRestoreFile(const node::NodePaths &paths)
{
    return paths.state + "/backup/unstarted";
}

} // namespace qd::install
