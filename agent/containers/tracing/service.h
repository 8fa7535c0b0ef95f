// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "shared/protocol/model/container.h"

namespace qd::tracing {

inline constexpr qsizetype kMaxTraces = 8;

/// Serves trace.capture. `containers` lists this node's containers, including those of pods.
control::Feature
start(const control::FeatureContext &context, const std::function<QList<Container>()> &containers);

} // namespace qd::tracing
