// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/features.h"

namespace qd::node {

/// `address` is the node's cluster address.
control::WorkloadSettings workloadSettings(const Config &config, const QString &address);

/// Starts the overlay network, the image store, both container runtimes and Kubernetes.
control::Feature startWorkloads(const control::FeatureContext &context, const CoreServices &core);

} // namespace qd::node
