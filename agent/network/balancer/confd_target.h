// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/balancer/confd_files.h"
#include "agent/network/balancer/engine/confd_functions.h"

namespace qd::balancer {

struct SyncOptions {
    bool isDryRun = false;
    bool skipsCommands = false;
    bool keepsStagedFile = false;
};

/// Renders the template and, if the result differs from the destination, checks it, puts it in
/// place and runs the reload command. Blocks while the commands run.
Result<void> syncTarget(
    const TemplateResource &resource, const KeyValues &values, const SyncOptions &options,
    const CommandLog &log);

} // namespace qd::balancer
