// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/agent.h"

namespace qd::opsim {

/// A script for a rule that random faults rarely reach. It sets the state up itself, so it runs
/// alone and without other faults: once in each sweep, and in no seed.
class Scenario : public Workflow {
    QString unfinished() override { return {}; }
};

template <class Type>
bool addScenario(const QString &name)
{
    addWorkflow<Type>(name);
    workflowTypes()[name].isScenario = true;
    return true;
}

inline void expect(bool holds, const QString &otherwise)
{
    if (!holds)
        violated(otherwise);
}

/// Runs a task in a node's agent, and waits for it outside the cluster.
inline Task<> onNode(int node, std::function<Task<>(Agent *)> work)
{
    std::optional<Result<void>> outcome;
    Agent *const agent = world().machines.at(node).agent;
    after(0, agent->process, [&] {
        work(agent).spawn(agent, [&outcome](const Result<void> &done) { outcome = done; });
    });
    while (!outcome)
        co_await sleepFor(std::chrono::milliseconds(10));
    co_return *outcome;
}

/// The node's replica gets no more entries, and its requests no response. `node` must not lead the
/// store.
inline void setLagging(int node, bool isLagging)
{
    world().machines.at(world().log.leader()).dropsTo.at(node) = isLagging;
}

/// The first or the second of the nodes that do not lead the store.
inline int follower(int index = 0)
{
    return (world().log.leader() + 1 + index) % kNodes;
}

} // namespace qd::opsim
