// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/unit.h"

namespace qd::units {

/// What the unit's cgroup gets: its own settings, and those that it inherits from its slices. A
/// slice's cgroup has no address filter, so that a unit can allow what its slice denies.
ResourceSettings effectiveResources(const Unit &unit);

} // namespace qd::units
