// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/protocol/model/usage.h"

#include <QHash>

/// Reads usage from /proc and from cgroup v1, hybrid or v2 hierarchies. -1 means unknown.
namespace qd::metrics {

inline constexpr qsizetype kMaxWorkloads = 2048;
inline constexpr qsizetype kMaxKernelFileBytes = 1 << 20;

struct CgroupCounters {
    qint64 cpuUs = -1;
    qint64 memoryBytes = -1; ///< without the inactive page cache
};

struct KernelCounters {
    NodeUsage gauges; ///< without the rates
    qint64 cpuUs = -1;
    qint64 receivedBytes = -1;
    qint64 sentBytes = -1;
    QHash<QString, CgroupCounters> cgroups; ///< of services, pods and containers, by base name
};

struct CounterSource {
    QByteArray root; ///< the directory that contains proc and sys; empty except in tests
    QByteArray stateDirectory;
    bool withCgroups = false;
};

/// Blocks. A node whose cgroup root is not the kernel's, as in a local cluster, reports the usage
/// of that cgroup. Never fails.
Result<KernelCounters> readKernelCounters(const CounterSource &source);

} // namespace qd::metrics
