// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/agent_plan.h"

#include <optional>

namespace qd::fleet {

namespace {

/// The stop, start or restart that a loaded unit needs.
std::optional<AgentTask> runTask(const QString &unit, const WantedUnit &want, const FoundUnit &have)
{
    using Action = RunRequest::Action;
    const Action requested = want.request.id != have.requestId ? want.request.action : Action::None;
    const bool mustStop = have.mustStop || requested == Action::Stop;
    const auto task = [&](AgentTask::Kind kind, const char *reason) {
        return AgentTask{kind, unit, QLatin1String(reason), want.request.id};
    };
    if (want.target != Unit::Target::Launched) {
        if (have.launched)
            return task(AgentTask::Stop, "unit currently launched but desired state is loaded");
        if (mustStop)
            return task(AgentTask::Stop, "a stop was requested");
        return std::nullopt;
    }
    if (want.isOver || want.isHeld)
        return std::nullopt;
    if (mustStop || requested == Action::Restart)
        return task(AgentTask::Restart, "a restart was requested");
    if (!have.launched)
        return task(AgentTask::Start, "unit currently loaded but desired state is launched");
    if (requested == Action::Start)
        return task(AgentTask::Start, "a start was requested");
    return std::nullopt;
}

} // namespace

QList<AgentTask> agentTasks(
    const QMap<QString, WantedUnit> &wanted, const QMap<QString, FoundUnit> &found, bool stale)
{
    QList<AgentTask> unload;
    QList<AgentTask> load;
    QList<AgentTask> stop;
    QList<AgentTask> start;
    for (auto it = found.begin(); it != found.end(); ++it) {
        const auto want = wanted.constFind(it.key());
        if (it->unloading)
            continue;
        if (want == wanted.constEnd())
            unload.append(
                {AgentTask::Unload, it.key(),
                 QStringLiteral("unit loaded but not scheduled here")});
        else if (want->hash != it->hash && !want->isOver)
            unload.append(
                {AgentTask::Unload, it.key(),
                 QStringLiteral("unit loaded but hash differs to expected")});
    }
    for (auto it = wanted.begin(); it != wanted.end(); ++it) {
        const auto have = found.constFind(it.key());
        const bool isNew = have == found.constEnd();
        if (isNew)
            load.append(
                {AgentTask::Load, it.key(), QStringLiteral("unit scheduled here but not loaded"),
                 it->request.id});
        else if (have->unloading || have->hash != it->hash)
            continue;
        const FoundUnit fresh{it->hash, false, false, false, it->request.id};
        if (const auto task = runTask(it.key(), *it, isNew ? fresh : *have))
            (task->kind == AgentTask::Stop ? stop : start).append(*task);
    }
    QList<AgentTask> out = unload + load;
    if (stale || !load.isEmpty())
        out.append({AgentTask::Reload, {}, QStringLiteral("unit files have changed")});
    return out + stop + start;
}

} // namespace qd::fleet
