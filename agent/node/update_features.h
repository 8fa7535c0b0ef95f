// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/features.h"

namespace qd::node {

/// Starts the update server, the reboot coordinator and the update engine.
control::Feature startUpdates(const control::FeatureContext &context, const CoreServices &core);

} // namespace qd::node
