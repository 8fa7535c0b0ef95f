// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/backend.h"
#include "agent/node/setup/worker_setup.h"

namespace qd::node {

/// The backend of a worker, whose members are the voters and the worker itself. `identity` and
/// `store` must outlive it.
std::unique_ptr<Backend>
makeWorkerBackend(const WorkerIdentity &identity, quint16 controlPort, store::StoreClient &store);

} // namespace qd::node
