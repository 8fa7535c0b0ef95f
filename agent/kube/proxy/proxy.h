// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/node_view.h"

namespace qd::kube::proxy {

/// What is served at the node's address stays served at `addressBeforeMesh`, which may be empty.
control::Feature start(
    const Context &context, const control::FeatureContext &agent, const NodeView &view,
    const QString &addressBeforeMesh);

} // namespace qd::kube::proxy
