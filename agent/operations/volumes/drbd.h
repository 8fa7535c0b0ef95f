// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/volumes/engine/device_plan.h"
#include "shared/async/task.h"
#include "shared/os/mounts.h"

namespace qd::volumes {

/// Drives the kernel's DRBD through drbd-utils. Each operation can be repeated after a crash.
struct Drbd {
    QString stateDirectory;
    QString runDirectory;

    /// Loads the module. The error names what to install.
    static Task<> check();
    /// The slots that this boot has configured.
    QMap<int, Device> devices() const;
    /// Of the file system in the copy with this name; empty unless it is mounted. It never blocks.
    std::optional<os::FileSystemUsage> figuresOf(const QString &name) const;
    /// Grant takes effect before the task first suspends.
    Task<> perform(Operation operation, int slot, DeviceInput input) const;
};

} // namespace qd::volumes
