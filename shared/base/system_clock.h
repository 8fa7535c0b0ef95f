// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/clock.h"

namespace qd {

/// For an object that keeps a reference to its clock.
inline const SystemClock kSystemClock;

} // namespace qd
