// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/units/engine/process_traits.h"

namespace qd::units {

/// Gives the calling process its traits, before it becomes its user. Calls nothing but the kernel.
/// An exit status of exit_status.h, with errno; 0: done.
int applyTraits(const ProcessTraits &traits);
/// What only its user may: KeyringMode=shared.
int applyOwnTraits(const ProcessTraits &traits);

} // namespace qd::units
