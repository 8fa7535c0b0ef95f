// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

namespace qd::control {

struct DiskSpace {
    qint64 freeBytes = 0;
    qint64 totalBytes = 0;

    /// What images and releases may take. The rest keeps the cluster store above its low-space
    /// alarm.
    qint64 usableBytes() const
    {
        return freeBytes - std::min(qint64(768) << 20, totalBytes / 100 * 15);
    }
};

DiskSpace diskSpace(const QString &path);
/// code::noSpace unless the agent may write `bytes` more to the file system of `path`. It reserves
/// nothing; disk_room.h does. Any thread may call it.
Result<void> checkFreeSpace(const QString &path, qint64 bytes);

} // namespace qd::control
