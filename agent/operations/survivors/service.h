// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::survivors {

/// In a restored cluster, finds the data that the old nodes still have, and adopts or offers it.
/// agent/operations/backup/engine/survivors.h has the rules.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::survivors
