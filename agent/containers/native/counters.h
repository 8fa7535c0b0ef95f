// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/service/runtime.h"

namespace qd::nativeruntime {

/// Reads a file of the kernel; empty if it does not exist.
using KernelFileReader = std::function<QByteArray(const QString &path)>;

/// The directory of each controller in /proc/PID/cgroup; the unified hierarchy has the empty name.
QMap<QByteArray, QString> cgroupDirectories(const QByteArray &text);

/// The counters of the cgroups and the network namespace of a container's first process, on cgroup
/// v1 or v2. Leaves the memory limit zero. Error: code::notFound if the process has exited.
Result<containers::Counters>
readCounters(int pid, bool hasOwnNetwork, const KernelFileReader &read);
/// The same from the kernel's files, with the given memory limit. Blocks.
Result<containers::Counters> readLiveCounters(int pid, bool hasOwnNetwork, qint64 memoryLimitBytes);

} // namespace qd::nativeruntime
