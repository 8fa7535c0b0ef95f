// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/events/event_lanes.h"

#include "console/models/common/event_rules.h"

#include <QSet>
#include <algorithm>
#include <map>

namespace qd::models {
namespace {

int worstToneOf(std::span<const EventMark> marks)
{
    return marks.empty() ? -1 : std::ranges::max(marks, {}, &EventMark::tone).tone;
}

/// `silentMs` is since when a node without a quorum has missed this one, or 0. That node may be
/// the one that was cut off, so it counts only once this one is lost or has no quorum either.
void trackOutage(std::vector<Outage> &outages, qint64 &silentMs, const ClusterEvent &event)
{
    const qint64 timeMs = event.time.toMSecsSinceEpoch();
    const bool isDown = !outages.empty() && outages.back().toMs == 0;
    if (event.kind == u"quorum.unreachable" && silentMs == 0 && !isDown)
        silentMs = timeMs;
    else if (event.kind == u"quorum.reachable")
        silentMs = 0;
    else if (event.kind == u"quorum.lost" && silentMs != 0)
        outages.push_back({std::exchange(silentMs, 0), timeMs});
    else if (event.kind == u"node.lost" && !isDown)
        outages.push_back({silentMs != 0 ? std::exchange(silentMs, 0) : timeMs, 0});
    else if (isDown && (event.kind == u"node.back" || event.kind == u"node.joined"))
        outages.back().toMs = timeMs;
}

} // namespace

std::vector<EventLane> buildEventLanes(
    std::vector<const ClusterEvent *> events, const QSet<QString> &shown, const QStringList &nodes)
{
    std::ranges::sort(events, [](const ClusterEvent *a, const ClusterEvent *b) {
        return std::tie(a->time, a->id) < std::tie(b->time, b->id);
    });
    std::map<QString, EventLane> byNode{{QString(), {}}};
    if (nodes.size() <= kMaxPlainLanes) {
        for (const QString &node : nodes)
            byNode.try_emplace(node);
    }
    for (const ClusterEvent *event : events) {
        if (shown.contains(event->id))
            byNode[event->node].marks.push_back(
                {event->time.toMSecsSinceEpoch(), logTone(*event), event->id});
    }
    QHash<QString, qint64> silentMs;
    for (const ClusterEvent *event : events) {
        if (const auto lane = byNode.find(event->node); lane != byNode.end())
            trackOutage(lane->second.outages, silentMs[event->node], *event);
    }
    std::vector<EventLane> lanes;
    for (auto &[node, lane] : byNode) {
        lane.node = node;
        lanes.push_back(std::move(lane));
    }
    const bool isLarge = nodes.size() > kMaxPlainLanes;
    std::stable_sort(lanes.begin() + 1, lanes.end(), [isLarge](const auto &a, const auto &b) {
        // Shorter names first, so that node-2 precedes node-10.
        return std::pair(isLarge ? -worstToneOf(a.marks) : 0, a.node.size()) <
               std::pair(isLarge ? -worstToneOf(b.marks) : 0, b.node.size());
    });
    return lanes;
}

std::vector<MarkCluster>
clusterMarks(const EventLane &lane, qint64 fromMs, qint64 toMs, qint64 gapMs)
{
    std::vector<MarkCluster> clusters;
    auto first = std::ranges::lower_bound(lane.marks, fromMs, {}, &EventMark::timeMs);
    const auto end = std::ranges::upper_bound(lane.marks, toMs, {}, &EventMark::timeMs);
    while (first < end) {
        const auto last =
            std::ranges::upper_bound(first, end, first->timeMs + gapMs, {}, &EventMark::timeMs);
        const std::span<const EventMark> marks(first, last);
        clusters.push_back({marks, worstToneOf(marks)});
        first = last;
    }
    return clusters;
}

} // namespace qd::models
