// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/core/leader.h"

namespace qd::operations {

void followLeader(Runtime &runtime, fleet::EngineRunner &engine, kube::Leadership &pods)
{
    const auto update = [&] {
        const Scope leading = pods.isLeader() ? Scope::LeaderWithPods : Scope::Leader;
        runtime.setScope(engine.isLeader() ? leading : Scope::EveryNode);
    };
    QObject::connect(&engine, &fleet::EngineRunner::leaderChanged, &runtime, update);
    QObject::connect(&pods, &kube::Leadership::changed, &runtime, update);
    update();
}

} // namespace qd::operations
