// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/async/task.h"

/// The two ends of a copy. Each speaks rsync's daemon protocol on `socket`, which the caller keeps
/// open. Cancelling a task kills its processes.
namespace qd::volumes {

/// Serves the directory read-only. It is the process's root, so no link leads out of it. Its
/// configuration is written to `runDirectory`.
Task<> sendDirectory(int socket, QString directory, QString runDirectory);
/// Makes the directory equal to the sender's. Unless `isLast`, that may change meanwhile. Stops
/// before it takes the disk space that the store needs, which it cannot do in an image.
Task<> receiveDirectory(int socket, QString directory, bool isLast, bool isImage);
/// Makes `target` equal to `source` on this node, except for the relative paths `kept`. Nothing may
/// write to either meanwhile. It can be repeated.
Task<> mirrorDirectory(QString source, QString target, QStringList kept);

} // namespace qd::volumes
