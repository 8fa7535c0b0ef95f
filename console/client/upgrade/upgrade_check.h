// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/session/client.h"
#include "shared/async/task.h"
#include "shared/protocol/upgrade/finding.h"

/// The check of shared/protocol/upgrade, on a cluster of this release or the previous one.
namespace qd::upgrade {

/// It changes nothing, and needs the role admin.
Task<Findings> checkCluster(session::Client &client);
/// Stores that an admin has accepted the effect.
Task<> accept(session::Client &client, Finding finding);

} // namespace qd::upgrade
