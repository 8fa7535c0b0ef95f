// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/scheduler.h"
#include "shared/protocol/model/placement.h"

namespace qd::fleet {

/// Asks every machine about the workload, as though it were nowhere now. Pure. Where it is, and
/// what was said of that, is left to whoever knows.
Placement explain(const Workload &workload, Snapshot snapshot);

} // namespace qd::fleet
