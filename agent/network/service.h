// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"

namespace qd::network {

/// Serves shared/api/methods/network.h, and runs the overlay as --overlay says. If `wasRemoved`
/// returns true when the feature is destroyed, the node's network is cleaned up; otherwise it keeps
/// forwarding without the agent.
control::Feature start(const control::FeatureContext &context, std::function<bool()> wasRemoved);

} // namespace qd::network
