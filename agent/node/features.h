// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"
#include "agent/fleet/http/api.h"
#include "agent/fleet/service.h"
#include "agent/update/rebooter.h"

namespace qd::node {

/// The services that the node itself drives at startup and shutdown.
struct CoreServices {
    fleet::Service &fleet;
    fleet::v1::Api &fleetApi;
    update::Rebooter &rebooter;
};

/// Starts every feature and registers its control methods.
std::vector<control::Feature>
startFeatures(const control::FeatureContext &context, const CoreServices &core);

} // namespace qd::node
