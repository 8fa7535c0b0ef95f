// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "tests/simulation/operations/event_loop.h"

namespace qd::opsim {

struct Agent;

/// What a user does with one feature, and what must hold meanwhile. Its tasks run outside the
/// cluster, and an error of theirs fails the run.
class Workflow {
public:
    virtual ~Workflow() = default;
    /// Starts its features in each new agent, with Agent::use().
    virtual void extend(Agent &) {}
    /// Runs without faults.
    virtual Task<> prepare() { co_return {}; }
    virtual Task<> run() = 0;
    /// Calls violated() unless the invariants hold. Runs after each write and effect, and every
    /// second.
    virtual void check() {}
    /// After run(): what has yet to happen; empty if nothing does.
    virtual QString unfinished() = 0;
    /// The health rules that may report why it stays unfinished beside other workflows.
    virtual QStringList excuses() const { return {}; }
    /// The health rules that may remain when it has finished.
    virtual QStringList leftovers() const { return {}; }
};

/// Of this run, for a workflow that enumerates its cases.
inline int g_seed = 0;

/// The group of a workflow that shares its cluster with no other, and runs only when it is named.
inline const QString kOnlyByName = QStringLiteral("only by name");

struct WorkflowType {
    std::unique_ptr<Workflow> (*make)();
    QString group;           ///< a run has at most one workflow of a group
    bool isScenario = false; ///< see scenario.h
};

inline QMap<QString, WorkflowType> &workflowTypes()
{
    static QMap<QString, WorkflowType> types;
    return types;
}

/// `const bool kHasMove = addWorkflow<Move>("move");`
template <class Type>
bool addWorkflow(const QString &name, const QString &group = {})
{
    const auto make = []() -> std::unique_ptr<Workflow> { return std::make_unique<Type>(); };
    workflowTypes().insert(name, {make, group.isEmpty() ? name : group});
    return true;
}

/// Polls. The run fails at its time limit.
inline Task<> until(std::function<bool()> condition)
{
    while (!condition())
        co_await sleepFor(std::chrono::milliseconds(500));
    co_return {};
}

} // namespace qd::opsim
