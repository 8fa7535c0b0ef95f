// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/jobs.h"

namespace qd::backup {

/// Deletes a backup, and frees the space that no other backup shares. If it is interrupted, the
/// same request or the next backup frees the rest.
Task<Backup> deleteBackup(Job job, QString id);

/// Frees the data of State::deleting, and whatever failed backups have left in the cluster's
/// repository and in those of `volumes`. It needs the lock.
Task<> freeUnusedData(Job job, Repository repository, QSet<QString> volumes);

} // namespace qd::backup
