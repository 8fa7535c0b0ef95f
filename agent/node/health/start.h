// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/health/setup.h"

namespace qd::etcd {
class Service;
}

namespace qd::health {

/// On a voter, serves shared/protocol/api/methods/health.h and adds to /metrics. On a worker, sends
/// the heartbeats. `etcd` must outlive the feature.
control::Feature start(const Setup &setup, etcd::Service &etcd);

} // namespace qd::health
