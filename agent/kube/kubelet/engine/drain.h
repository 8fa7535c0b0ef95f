// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kubelet {

/// Whether all of a pod's Services show it as terminating, and none has another pod to serve it.
/// Clients then wait for the pod to stop. Otherwise, a full drain delays nobody.
bool hasLeftWithoutSuccessor(const State &state, const Key &pod);

} // namespace qd::kube::kubelet
