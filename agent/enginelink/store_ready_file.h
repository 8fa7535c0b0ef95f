// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/control/feature.h"

namespace qd::enginelink {

/// Creates store.ready in the run directory after the store's first quorum read, and removes it
/// when the agent stops. The built-in etcd2.service and fleet.service wait for this file.
control::Feature startStoreReadyFile(const control::FeatureContext &context);

} // namespace qd::enginelink
