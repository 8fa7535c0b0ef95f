// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::applications {

/// Asks registries whether the tags of a workload have moved: on request, and on the leader
/// regularly for the workloads that have kWatchAnnotation.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::applications
