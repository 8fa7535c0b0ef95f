// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/admission/field.h"

namespace qd::kube::admission {

/// The fields that claims and PersistentVolumes share.
void checkStorageSpec(const Field &spec, const Field &size);
void checkClaimRequest(const Field &spec);
/// A pod's `csi` and `ephemeral` volumes, and its Bidirectional mounts.
void checkPodStorage(const Field &spec);

} // namespace qd::kube::admission
