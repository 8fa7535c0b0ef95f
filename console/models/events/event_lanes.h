// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/cluster_event.h"

#include <span>
#include <vector>

/// The layout of the event timeline. Pure. Times are milliseconds since 1970.
namespace qd::models {

/// With more nodes, those without events get no lane and the most severe lanes come first.
inline constexpr qsizetype kMaxPlainLanes = 8;

struct EventMark {
    qint64 timeMs = 0;
    int tone = 0;
    QString id;
};

/// From `node.lost` until `node.back`.
struct Outage {
    qint64 fromMs = 0;
    qint64 toMs = 0; ///< 0: the node is not back

    bool operator==(const Outage &) const = default;
};

struct EventLane {
    QString node;                 ///< empty: the cluster
    std::vector<EventMark> marks; ///< oldest first
    std::vector<Outage> outages;
};

/// Marks that are too close to be drawn apart.
struct MarkCluster {
    std::span<const EventMark> marks;
    int tone = 0; ///< the most severe
    qint64 timeMs() const { return (marks.front().timeMs + marks.back().timeMs) / 2; }
};

/// The cluster's lane comes first. Only the events in `shown` get a mark; all count for outages.
std::vector<EventLane> buildEventLanes(
    std::vector<const ClusterEvent *> events, const QSet<QString> &shown, const QStringList &nodes);

/// Groups the marks of a time range, so that the centres of groups are at least `gapMs` / 2 apart.
std::vector<MarkCluster>
clusterMarks(const EventLane &lane, qint64 fromMs, qint64 toMs, qint64 gapMs);

} // namespace qd::models
