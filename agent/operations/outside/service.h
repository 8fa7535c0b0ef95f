// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/feature.h"
#include "agent/cluster/control/interfaces.h"
#include "shared/protocol/api/methods/outside.h"

namespace qd::outside {

/// From a voter's replica, so it needs no quorum.
api::NodeAddresses addressesOf(const store::StoreClient &store, const control::Member &member);

/// Copies this node's outside addresses to the store, and serves methods/outside.h.
control::Feature start(const control::FeatureContext &context, const node::Config &config);

} // namespace qd::outside
