// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine_runner.h"
#include "agent/kube/core/leadership.h"
#include "agent/operations/core/controller.h"

namespace qd::operations {

/// Gives the runtime the scope that this node has, from now on.
void followLeader(Runtime &runtime, fleet::EngineRunner &engine, kube::Leadership &pods);

} // namespace qd::operations
