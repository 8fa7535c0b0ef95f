// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::exposure {

/// Serves ports.open.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::exposure
