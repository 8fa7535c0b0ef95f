// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"
#include "agent/operations/core/feature.h"

namespace qd::trash {

/// Serves shared/protocol/api/methods/trash.h.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::trash
