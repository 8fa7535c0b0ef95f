// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/api/automation_job.h"

namespace qd::cli {

/// Clones the newest commit of the job's Git repository into its checkout directory, and returns
/// the commit's ID. `client` outlives the task.
Task<QString> cloneRepository(session::Client *client, automations::Job job);
/// The run of a follower, after the clone. `client` outlives the task. Returns what to log.
Task<QStringList> deployCheckout(session::Client *client, automations::Job job, QString commit);

} // namespace qd::cli
