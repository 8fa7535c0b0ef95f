// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/membership/identity.h"
#include "agent/node/install/invitation.h"
#include "agent/node/install/restore.h"
#include "shared/async/task.h"

#include <optional>

/// `quarterdeckd init --start` and `quarterdeckd join --start`.
namespace qd::install {

struct StartOptions {
    bool skipsChecks = false;
    std::chrono::milliseconds timeout = std::chrono::minutes(2);
};

/// Removes --start and its options from `words`; nothing without --start. It is an error if a flag
/// or variable sets something that the service would not see.
Result<std::optional<StartOptions>>
extractStartOptions(QStringList &words, const QProcessEnvironment &environment);

using CreateCluster = Task<node::NodeIdentity> (*)(node::Config);

/// These check the machine, create the node, start it and wait until it is ready. On a machine that
/// is already a node of that cluster, they resume with starting it.
Task<> initAndStart(node::Config config, StartOptions options, CreateCluster create);
Task<> restoreAndStart(node::Config config, StartOptions options, backup::RestoreOptions restore);
Task<>
joinAndStart(node::Config config, StartOptions options, Invitation invitation, bool asWorker);

/// Only creates the node's identity. Returns the cluster's name.
Task<QString>
joinCluster(node::Config config, Invitation invitation, bool asWorker, bool checksNat = true);

} // namespace qd::install
