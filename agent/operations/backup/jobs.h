// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/catalog.h"
#include "agent/operations/backup/node_steps.h"
#include "agent/operations/backup/repository.h"

/// The long operations, on a voter. Run each through Catalog::exclusively().
namespace qd::backup {

/// What a job uses. The objects outlive it.
struct Job {
    const operations::Context &context;
    Catalog &catalog;
    NodeSteps &steps;
    std::function<void(const QString &)> report;
    std::function<void(const api::BackupRestoredObjects &)> summarize = {}; ///< may be empty

    const kube::State &objects() const { return context.kubernetes.state(); }
    Repository repositoryAt(const api::BackupTarget &target) const;
    /// The IDs of the machines that are present.
    QStringList liveMachines() const;
    /// `kind` is the part after "backup.".
    void record(const char *kind, const QString &subject, const Result<QString> &outcome) const;
};

struct OpenTarget {
    Repository repository;
    Contents contents;
    State state;
};

/// Catches up with the cluster, lists the target, and updates the rows.
Task<OpenTarget> openTarget(Job job);

/// The volumes whose newest backup must not expire. Call it after a backup, with all of them.
Task<QSet<QString>> protectedVolumes(Job job, QList<Manifest> backups);

/// Changes nothing in the cluster unless the target works. Its result is empty.
Task<Backup> changeTarget(Job job, api::BackupTarget target);
Task<Backup> verifyBackup(Job job, QString id);

} // namespace qd::backup
