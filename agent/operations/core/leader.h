// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/service.h"
#include "agent/kube/core/leadership.h"
#include "agent/operations/core/context.h"

namespace qd::operations {

/// Whether this node acts and reports for the whole cluster. Context::leadership alone has no
/// leader in a cluster that has never used Kubernetes.
inline bool isLeader(const Context &context)
{
    return context.kubernetes.cache.isActive() ? context.leadership.isLeader()
                                               : context.fleet.isEngineLeader();
}

} // namespace qd::operations
