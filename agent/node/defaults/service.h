// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::defaults {

/// Serves defaults.*, for the table in shared/formats/kube/cluster_defaults.h. Null on a worker.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::defaults
