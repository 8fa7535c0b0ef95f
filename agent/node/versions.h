// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"

namespace qd::fleet {
class Service;
}

namespace qd::node {

/// Publishes the versions of this node's programs with its presence, and serves node.versions.
control::Feature startVersions(const control::FeatureContext &context, fleet::Service &fleet);

} // namespace qd::node
