// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/instant_backup.h"
#include "shared/protocol/api/methods/node_backup.h"

#include <QSet>

namespace qd::backup {

inline const QString kNoHookTime = QStringLiteral(
    "the hooks of its namespace have used up their time; see quarterdeck/backup-hook-time");

/// The steps that run on a volume's node, which may be a worker. A step ends even if its caller is
/// lost, so that a pod's second hook still runs.
class NodeSteps {
public:
    using Group = api::Items<api::VolumeBackupStep>;
    using Outcomes = api::Items<api::VolumeOutcome>;

    explicit NodeSteps(const operations::Context &context);

    /// These run the step on the node with this machine ID, and name that node in an error.
    Task<> probeOn(const QString &node, const api::BackupProbe &request);
    Task<api::VolumeSnapshot> saveOn(const QString &node, const api::VolumeBackupStep &step);
    Task<Outcomes> saveGroupOn(const QString &node, const Group &group);
    Task<> fetchOn(const QString &node, const api::VolumeBackupStep &step);

private:
    template <class Request, class Reply>
    Task<Reply>
    runOn(QString node, api::Method<Request, Reply> method, Request request, Task<Reply> local);
    Task<api::VolumeSnapshot> save(api::VolumeBackupStep step);
    Task<Outcomes> saveGroup(Group group);
    Result<VolumeToSave> sourceOf(const api::VolumeBackupStep &step) const;
    Task<> fetch(api::VolumeBackupStep step);

    operations::Context m_context;
    QString m_stateDirectory;
    QSet<QString> m_saving;
    QObject m_tasks;
};

/// Identifies the repository in a local directory.
Task<QString> repositoryDigest(const QString &directory);

} // namespace qd::backup
