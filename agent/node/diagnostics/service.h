// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "shared/protocol/api/methods/doctor.h"

namespace qd::nativeruntime {
struct Services;
}

namespace qd::diagnostics {

/// Returns the node's listeners and the addresses of the API's Service and of DNS.
using DescribeNode = std::function<api::NodeInspection()>;
/// Returns NodeInspection::firewallCommands, on another thread.
using AdviseFirewall = std::function<Result<QStringList>()>;

/// Serves shared/protocol/api/methods/doctor.h. `runtime` is null if the node cannot run
/// containers, and otherwise outlives the feature.
control::Feature start(
    const control::FeatureContext &context, nativeruntime::Services *runtime, DescribeNode describe,
    AdviseFirewall advise);

} // namespace qd::diagnostics
