// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/membership/worker_setup.h"
#include "agent/node/backend.h"

namespace qd::node {

/// The backend of a worker, whose members are the voters and the worker itself. `identity` and
/// `store` must outlive it.
std::unique_ptr<Backend>
makeWorkerBackend(const WorkerIdentity &identity, quint16 controlPort, store::StoreClient &store);

} // namespace qd::node
