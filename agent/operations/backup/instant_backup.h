// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/repository.h"
#include "agent/operations/core/context.h"

namespace qd::backup {

/// A directory to save, and where to.
struct VolumeToSave {
    api::VolumeBackupStep step;
    kube::ObjectPtr volume;
    QString path;
    bool isUnused = false; ///< no pod has run with it, and an empty directory stands in
};

/// Saves volumes of this node as they all were at one instant: in place if they are idle, and
/// otherwise from a copy, for whose last pass their pods are paused. If neither works, they are
/// saved in place, with a flaw.
Task<QList<api::VolumeOutcome>>
saveInstant(operations::Context context, QList<VolumeToSave> sources);

/// Saves the directory as restic finds it. It fills in the paths and tags of `options`.
Task<api::VolumeSnapshot>
saveDirectory(operations::Context context, VolumeToSave source, Repository::Source options);

api::VolumeOutcome outcomeOf(const Result<api::VolumeSnapshot> &saved);
Result<void> requireDirectory(const QString &path);

inline const QString kUnsharedTarget =
    QStringLiteral("the repository is not visible here; mount the same "
                   "directory on every node, or use SFTP or S3");

} // namespace qd::backup
