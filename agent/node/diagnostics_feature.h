// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/native_runtime.h"
#include "agent/kube/core/cache.h"
#include "agent/node/features.h"

namespace qd::node {

/// The agent's side of `qdctl doctor`. `runtime` and `cache` outlive the feature.
control::Feature startDiagnostics(
    const control::FeatureContext &context, const CoreServices &core,
    nativeruntime::NativeRuntime &runtime, const kube::Cache &cache);

} // namespace qd::node
