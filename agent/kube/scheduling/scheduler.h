// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/context.h"
#include "agent/kube/core/leadership.h"

namespace qd::kube::scheduling {

control::Feature start(const Context &context, Leadership &leadership, fleet::Service &fleet);

} // namespace qd::kube::scheduling
