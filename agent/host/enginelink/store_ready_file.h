// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/feature.h"
#include "agent/host/systemd/unit_backend.h"

namespace qd::enginelink {

/// Creates store.ready in the run directory once the store has served a quorum read and `engine` is
/// connected, which implies that units get etcdctl's environment. Removes it when the agent stops.
/// The built-in etcd2.service and fleet.service wait for this file.
control::Feature
startStoreReadyFile(const control::FeatureContext &context, const fleet::UnitBackend &engine);

} // namespace qd::enginelink
