// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"
#include "shared/protocol/api/automation_job.h"

namespace qd::cli {

/// Clones the newest commit of the job's Git repository into its checkout directory, and returns
/// the commit's ID.
Task<QString> cloneRepository(automations::Job job);

} // namespace qd::cli
