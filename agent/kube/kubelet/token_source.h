// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/pod_tokens.h"
#include "shared/async/task.h"

namespace qd::kube::kubelet {

/// Obtains a token for a pod of this node. It ends in a bounded time.
using TokenSource = std::function<Task<QByteArray>(const PodTokenRequest &)>;

} // namespace qd::kube::kubelet
