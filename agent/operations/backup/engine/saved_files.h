// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/backup_files.h"

/// Paths and listings of the files in a volume's snapshot. Pure.
namespace qd::backup {

inline constexpr qsizetype kMaxPathLength = 4'096;

/// Without empty components and ".". A path with ".." is refused.
Result<QString> cleanVolumePath(const QString &path);
/// Reads a line of `restic ls --json`. Empty unless it is `root`, or an entry below it. `root` is
/// the absolute path of the volume in the snapshot.
std::optional<api::BackupFile> parseSavedFile(const QCborMap &line, const QString &root);

} // namespace qd::backup
