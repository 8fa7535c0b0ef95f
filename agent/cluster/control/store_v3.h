// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/client.h"
#include "shared/net/rpc/methods.h"

namespace qd::control {

/// Serves shared/protocol/api/methods/kv.h. `keyspace` must outlive the calls; if it is null, they
/// fail.
void addKvMethods(rpc::Methods &methods, kv::Client *keyspace);

} // namespace qd::control
