// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/native/counters.h"

#include <QJsonObject>

/// What the kernel has counted for a node and its pods. -1 means unknown.
namespace qd::kube::stats {

struct Figures {
    qint64 cpuUs = -1;
    qint64 nanocores = -1; ///< since an earlier reading
    qint64 periods = -1;
    qint64 throttledPeriods = -1;
    qint64 throttledUs = -1;
    qint64 usageBytes = -1;
    qint64 workingSetBytes = -1;
    qint64 rssBytes = -1;
    qint64 cacheBytes = -1;
    qint64 oomKills = -1;
    qint64 threads = -1;
};

/// The columns of /proc/net/dev, by interface.
using Interfaces = QMap<QString, QList<qint64>>;

struct ContainerStats {
    QString name;
    QString id;
    QString image;
    int pid = 0;
    qint64 startedMs = 0;
    qint64 memoryLimitBytes = 0;
    qint64 cpuLimitMillicores = 0;
    QString cgroup = {};
    Figures figures = {};
};

struct PodStats {
    QJsonObject pod;
    QList<ContainerStats> containers = {}; ///< the running ones
    Interfaces interfaces = {};            ///< none on the node's network
};

struct NodeStats {
    QString name;
    qint64 nowMs = 0;
    qint64 bootMs = 0;
    qint64 cores = 0;
    qint64 memoryBytes = -1;
    qint64 diskBytes = -1; ///< of the file system with the agent's state
    qint64 diskUsedBytes = -1;
    qint64 diskAvailableBytes = -1;
    Figures figures = {};
    QList<PodStats> pods = {};
};

/// Fills in what /proc and the cgroups, v1 or v2, report. Drops the containers that have exited.
void readFigures(NodeStats &node, const nativeruntime::KernelFileReader &read);

} // namespace qd::kube::stats
