// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/config/config.h"
#include "agent/control/feature.h"

namespace qd::node {

/// `address` is the node's cluster address.
control::WorkloadSettings workloadSettings(const Config &config, const QString &address);

/// Starts the overlay network, the image store and both container runtimes.
control::Feature startWorkloads(const control::FeatureContext &context);

} // namespace qd::node
