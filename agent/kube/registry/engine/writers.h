// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/api.h"
#include "agent/kube/core/state.h"

namespace qd::kube::registry {

/// Refuses a write that would give a volume of a Compose project or a form more writers than its
/// definition names. The authors of manifests and charts decide that themselves. Pure.
Result<void> checkWriters(
    const State &state, const Key &key, const QJsonObject &object, const QJsonObject &previous,
    const WriteOptions &options);

} // namespace qd::kube::registry
