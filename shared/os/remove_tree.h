// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

namespace qd {

/// Removes a file, a link, or a directory of any depth. A missing path is no error. It follows no
/// link, even if entries are swapped meanwhile, and enters no mount below `path`, not even a bind
/// mount, and no Btrfs subvolume. After a failure it removes the rest, and returns the first error.
/// It blocks.
Result<void> removeTree(const QString &path);

/// For trees that may take minutes: `rm` runs as a child process, which cancelling the task ends.
/// It stays on one file system, but cannot recognize a bind mount of that one.
Task<> eraseTree(QString path);

} // namespace qd
