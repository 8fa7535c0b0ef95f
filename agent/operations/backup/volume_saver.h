// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/engine/save_plan.h"
#include "agent/operations/backup/jobs.h"
#include "shared/async/notifier.h"

namespace qd::backup {

/// Has the nodes save the volumes of one backup. Those without hooks come first. Then each
/// namespace runs its hooks, and the next one waits for it only briefly.
class VolumeSaver {
public:
    VolumeSaver(Job job, OpenTarget &open, VolumeGroup volumes);

    /// Ends when every volume is done, except in namespaces whose hooks are slow.
    Task<> start();
    bool isFinished() const { return m_running.isEmpty(); }
    Task<> finish();
    /// Adds the volumes as they stand. `missing` is what else the backup lacks.
    Manifest describe(Manifest manifest, QStringList missing) const;

private:
    Task<> saveNamespace(QString ns);
    Task<> awaitNamespace(QString ns);
    /// `hookMs` is absent for volumes without hooks.
    Task<> saveOrRetry(VolumeGroup group, std::optional<qint64> hookMs);
    Task<> save(VolumeGroup group, std::optional<qint64> hookMs);
    Task<api::VolumeBackupStep> prepare(QString volume, kube::kinds::VolumeCopy copy);
    Task<QList<api::VolumeOutcome>>
    request(kube::kinds::VolumeCopy place, NodeSteps::Group steps, bool hasHooks);
    kube::kinds::VolumeCopy currentCopy(const QString &volume) const;

    Job m_job;
    OpenTarget &m_open;
    VolumeGroup m_volumes;
    SavePlan m_plan;
    QMap<QString, api::VolumeOutcome> m_outcomes; ///< by volume
    QSet<QString> m_running;                      ///< namespaces
    Notifier m_ended;
    int m_unanswered = 0; ///< consecutive listings that found the target unreachable
    QObject m_tasks;
};

} // namespace qd::backup
