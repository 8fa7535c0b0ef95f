// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/stats/kubelet_port.h"

namespace qd::kube::server {
class Authenticator;
}

namespace qd::node {

/// A voter decides for its own kubelet port and for those of its workers, for as long as `owner`
/// exists. On a worker, `authenticator` is null.
kube::stats::KubeletPort::Voter startKubeletAccess(
    const kube::Context &context, const control::FeatureContext &agent,
    kube::server::Authenticator *authenticator, QObject *owner);

} // namespace qd::node
