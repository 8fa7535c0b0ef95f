// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/context.h"

namespace qd::upgrade {

/// On the leader, reports the findings of the upgrade's check to health. Once there are none and
/// every node runs this release, it migrates the cluster. Null on a worker.
operations::FeaturePtr start(const operations::Context &context);

} // namespace qd::upgrade
