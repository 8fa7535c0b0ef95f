// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kubelet/pod_worker.h"

namespace qd::kube::kubelet {

/// Evicts the pods that exceed a disk limit. It ends when no pod has one, or the cluster does not
/// enforce them.
Task<> enforceStorageLimits(const NodeServices *node);

} // namespace qd::kube::kubelet
