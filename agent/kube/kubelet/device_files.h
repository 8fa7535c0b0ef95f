// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/launch.h"
#include "agent/kube/kubelet/engine/device_edits.h"

namespace qd::kube::kubelet {

/// `launch` with the edits, for which it reads the node's CDI specs and device files. It blocks.
Result<nativeruntime::Launch> applyDeviceEdits(nativeruntime::Launch launch, DeviceEdits edits);

} // namespace qd::kube::kubelet
