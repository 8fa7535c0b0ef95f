// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/cluster_listing.h"
#include "shared/protocol/model/usage.h"

namespace qd::api {

struct UsageQuery {
    QString node;            ///< name or machine ID; empty: the connected node, or the pod's
    QString kind;            ///< "node" (default), "unit", "pod" or "container"
    QString name;            ///< of a pod: "NAMESPACE/NAME"
    int stepSeconds = 10;    ///< a multiple of 10, up to 600; a long range raises it
    int rangeSeconds = 3600; ///< up to 7 days
    QD_FIELDS(node, kind, name, stepSeconds, rangeSeconds)
};

struct UsageRange {
    int rangeSeconds = 3600; ///< up to 7 days
    QD_FIELDS(rangeSeconds)
};

struct UsageSeries {
    QString name;         ///< a field of NodeUsage, or "reportingNodes"
    QList<qint64> values; ///< oldest first; -1: no sample
    QD_FIELDS(name, values)
};

struct UsageHistory {
    QDateTime end; ///< of the last value
    int stepSeconds = 10;
    QList<UsageSeries> series;
    QString sharedHost; ///< as in NodeUsage
    qint64 cpuCapacityMillicores = -1;
    qint64 memoryCapacityBytes = -1;
    qint64 diskCapacityBytes = -1;
    int nodes = 1;        ///< that were asked
    QStringList warnings; ///< one for each node that is missing from a sum, with the cause
    int rangeSeconds = 3600;
    QD_FIELDS(
        end, stepSeconds, series, sharedHost, cpuCapacityMillicores, memoryCapacityBytes,
        diskCapacityBytes, nodes, warnings, rangeSeconds)
};

struct PodGroupScope {
    std::optional<QString> node; ///< machine ID; absent: all nodes
    QD_FIELDS(node)
};

inline constexpr Method<UsageQuery, UsageHistory> kMetricsHistory{
    "metrics.history", Access::Viewer, "Get the usage history of a node or workload."};
inline constexpr Method<UsageRange, UsageHistory> kMetricsCluster{
    "metrics.cluster", Access::Viewer, "Get the usage history, summed over all nodes."};
inline constexpr Method<NoParameters, ClusterListing<NodeUsage>> kMetricsNodes{
    "metrics.nodes", Access::Viewer, "List the current usage of all nodes."};
inline constexpr Collection<NodeUsage> kNodeUsage{
    "nodeUsage", "node", "The current usage of all nodes and their largest workloads."};
inline constexpr Collection<NodeUsage> kLocalUsage{
    "localUsage", "node", "One row: the current usage of the connected node."};
inline constexpr Collection<PodGroup, PodGroupScope> kPodGroups{
    "podGroups", "id", "The number of pods in each state on each node, and the most urgent pods."};

} // namespace qd::api
