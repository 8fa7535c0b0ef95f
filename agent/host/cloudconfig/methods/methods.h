// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"

namespace qd::cloudconfig {

/// Serves shared/protocol/api/methods/cloud_config.h.
control::Feature startMethods(const control::FeatureContext &context);

} // namespace qd::cloudconfig
