// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/disk_room.h"
#include "agent/containers/native/layout.h"

#include <QThreadPool>

namespace qd::nativeruntime {

/// The disk space for files that the file tool writes in a container.
struct UploadRoom {
    /// Names the node's file system that receives them. Empty for any other, such as a replicated
    /// volume's.
    QString path;
    control::Reservation reservation = {};

    Result<void> check() const
    {
        return path.isEmpty() ? Result<void>() : control::checkFreeSpace(path, 0);
    }
};

/// Reserves the room if `command` is the tool's "write", and removes tree::kRoomOption from it.
/// `pid` is the container's first process.
Task<UploadRoom> reserveUpload(QThreadPool *workers, Layout layout, int pid, QStringList *command);

} // namespace qd::nativeruntime
