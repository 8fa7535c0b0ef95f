// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/volume_source.h"
#include "agent/operations/backup/jobs.h"

/// Jobs that create deleted objects again, with the data of their volumes.
namespace qd::backup {

Task<Backup> restoreNamespace(Job job, api::BackupRestoreNamespace request);
/// Continues State::namespaceRestore. After an error, that stays set unless `isLastAttempt`.
Task<Backup> resumeNamespaceRestore(Job job, bool isLastAttempt);
/// Restores a volume together with its claim and, if that is missing too, its Namespace.
Task<Backup> restoreClaim(Job job, OpenTarget *open, VolumeSource source, QString node);

} // namespace qd::backup
