// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/interfaces.h"
#include "agent/store/client/store_client.h"

namespace qd::control {

/// Refuses a joining machine with an address outside the cluster's mesh, if there is one.
Result<void> requireMeshAddress(
    const store::StoreClient &store, const Membership &membership, const QString &machineId,
    const QString &address);
/// Whether this is that refusal. The token is still valid.
bool needsMesh(const Error &error);

} // namespace qd::control
