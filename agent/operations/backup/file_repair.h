// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/file_worker.h"

/// What restic 0.14 does not restore by itself. These block.
namespace qd::backup {

/// A snapshot's tag for each symbolic link whose target is not UTF-8.
Result<QStringList> rawLinkTags(const QString &root, const CancelFlag &cancelled);

/// In a restored tree, gives those links their targets, and turns blocks of zeros into holes.
Result<void> repairTree(const QString &root, const QStringList &tags, const CancelFlag &cancelled);

} // namespace qd::backup
