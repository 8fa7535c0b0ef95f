// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/firewall_keeper.h"
#include "agent/node/features.h"

namespace qd::containers {
class Runtime;
}
namespace qd::images {
class ImageService;
}
namespace qd::metrics {
class Service;
}
namespace qd::nativeruntime {
class NativeRuntime;
}

namespace qd::node {

/// Starts the Kubernetes components. The runtime and the image store must outlive the result.
control::Feature startKubernetes(
    const control::FeatureContext &agent, const CoreServices &core,
    nativeruntime::NativeRuntime &runtime, images::ImageService &images, metrics::Service &metrics,
    containers::Runtime &docker, network::NodeStatus &networkStatus,
    network::FirewallKeeper &firewall);

} // namespace qd::node
