// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/limits.h"
#include "shared/base/invalid.h"

namespace qd::appc {

using images::quoted;

} // namespace qd::appc
