// SPDX-License-Identifier: GPL-3.0-or-later
// The part of ClusterState that covers exit records and outdated instances.
#include "agent/fleet/engine/cluster_state.h"
#include "shared/formats/unitfile/unit_name.h"

#include <utility>

namespace qd::fleet {

bool ClusterState::applyExit(const QStringList &path, const std::optional<QByteArray> &value)
{
    const QStringList keys = path.isEmpty() ? m_exits.keys() : path.mid(0, 1);
    const auto record = value && path.size() == 1 ? readExitRecord(*value) : std::nullopt;
    for (const QString &key : keys) {
        m_changed.insert(key.section(u',', 0, 0));
        if (record)
            m_exits.insert(key, *record);
        else
            m_exits.remove(key);
    }
    return false;
}

void ClusterState::markInstancesChanged(const QString &name)
{
    if (!isTemplate(name))
        return;
    const QString prefix = name.left(name.indexOf(u'@') + 1);
    const auto &jobs = std::as_const(m_jobs);
    for (auto it = jobs.lowerBound(prefix); it != jobs.end() && it.key().startsWith(prefix); ++it)
        m_changed.insert(it.key());
}

/// A global unit shows its worst copy.
void ClusterState::showExitAndVersion(Unit &unit, const Job &job) const
{
    const Job *const parent = this->job(unitfile::templateOf(unit.name));
    unit.outdated = parent != nullptr && parent->hash != job.hash;
    const auto severity = [](const ExitRecord &record) {
        return std::tuple(record.crashLooping, !record.result.isEmpty(), record.restarts);
    };
    ExitRecord worst;
    const QString prefix = unit.name + u',';
    for (auto it = m_exits.lowerBound(prefix); it != m_exits.end() && it.key().startsWith(prefix);
         ++it) {
        const QString machine = it.key().mid(prefix.size());
        const bool isCurrent =
            job.states.contains(machine) && (job.need.global || machine == job.target);
        if (isCurrent && severity(*it) > severity(worst))
            worst = *it;
    }
    unit.restarts = worst.restarts;
    unit.result = worst.result;
    unit.exitCode = worst.exitCode;
    unit.exitSignal = worst.exitSignal;
    unit.crashLooping = worst.crashLooping;
}

} // namespace qd::fleet
