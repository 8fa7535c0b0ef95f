// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/node_view.h"

namespace qd::fleet {
class Service;
}

namespace qd::kube::dns {

control::Feature start(
    const Context &context, const control::FeatureContext &agent, const NodeView &view,
    const fleet::Service &fleet);

} // namespace qd::kube::dns
