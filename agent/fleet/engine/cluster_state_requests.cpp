// SPDX-License-Identifier: GPL-3.0-or-later
// The part of ClusterState that covers run requests and held units.
#include "agent/fleet/engine/cluster_state.h"

#include <algorithm>
#include <utility>

namespace qd::fleet {

bool ClusterState::applyRequest(const QStringList &path, const std::optional<QByteArray> &value)
{
    if (path.isEmpty()) {
        const QStringList units = std::exchange(m_requests, {}).keys();
        m_changed.unite(QSet<QString>(units.begin(), units.end()));
        return false;
    }
    m_changed.insert(path[0]);
    if (value)
        m_requests.insert(path[0], readRunRequest(*value));
    else
        m_requests.remove(path[0]);
    return value.has_value();
}

bool ClusterState::applyHeld(const QStringList &path, const std::optional<QByteArray> &value)
{
    if (path.isEmpty()) {
        m_changed.unite(std::exchange(m_held, {}));
        return true;
    }
    m_changed.insert(path[0]);
    if (value)
        m_held.insert(path[0]);
    else
        m_held.remove(path[0]);
    return true;
}

/// Until its nodes acknowledge a request to start it, a unit is only `loaded`, and the result of
/// its previous start no longer applies.
void ClusterState::showRequestAndHold(Unit &unit, const Job &job) const
{
    if (job.desired != Unit::Target::Launched)
        return;
    const RunRequest request = requestOf(unit.name);
    const auto isBehind = [&](const StateDocument &state) {
        const bool hasUnit = job.need.global || state.machineId == job.target;
        return hasUnit && state.requestId && *state.requestId != request.id;
    };
    const bool isPending =
        !request.id.isEmpty() && std::any_of(job.states.begin(), job.states.end(), isBehind);
    if (isPending) {
        unit.startResult.clear();
        unit.startError.clear();
        unit.startEnded = {};
    }
    if (isPending || isHeld(unit.name))
        unit.current = std::min(unit.current, Unit::Target::Loaded);
    if (isHeld(unit.name))
        unit.reason =
            QStringLiteral("Held: the cluster was restored from a backup. Run `qdctl unit "
                           "start %1` to start it. %2")
                .arg(unit.name, unit.reason);
}

WantedUnit ClusterState::wanted(const QString &machineId, const QString &name, const Job &job) const
{
    return {
        job.need.global ? hashOn(machineId, name) : job.hash, job.desired,
        resultOf(name) != nullptr, isHeld(name), requestOf(name)};
}

QMap<QString, WantedUnit>
ClusterState::wantedOn(const QString &machineId, const QSet<QString> &units) const
{
    m_looks += quint64(units.size());
    const std::optional<Machine> self = machine(machineId, {});
    const QSet<QString> excluded = self ? excludedGlobals(*self) : QSet<QString>();
    QMap<QString, WantedUnit> out;
    for (const QString &name : units) {
        const Job *const job = this->job(name);
        if (job == nullptr || !job->hasText || job->desired == Unit::Target::Inactive)
            continue;
        const bool isHere = job->need.global
                                ? self && hasMetadata(*self, job->need) && !excluded.contains(name)
                                : job->target == machineId;
        if (isHere)
            out.insert(name, wanted(machineId, name, *job));
    }
    return out;
}

} // namespace qd::fleet
