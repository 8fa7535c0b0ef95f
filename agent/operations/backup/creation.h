// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/jobs.h"

namespace qd::backup {

/// Takes a backup and applies the retention. If a part cannot be saved, the rest is kept as an
/// incomplete backup, and the task fails.
Task<Backup> createBackup(Job job);
/// A partial backup, which exists only if it has all of these claims that backups include. It does
/// not count for the schedule or for health.
Task<Backup> backUpClaims(Job job, QString ns, QStringList claims, std::optional<bool> isHeld);

} // namespace qd::backup
