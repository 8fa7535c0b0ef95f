// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"

namespace qd::cloudconfig {

/// Serves shared/api/methods/cloud_config.h.
control::Feature startMethods(const control::FeatureContext &context);

} // namespace qd::cloudconfig
