// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kv/client.h"
#include "shared/rpc/methods.h"

namespace qd::control {

/// Serves shared/api/methods/kv.h. `keyspace` must outlive the calls; if it is null, they fail.
void addKvMethods(rpc::Methods &methods, kv::Client *keyspace);

} // namespace qd::control
