// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/work_queue.h"

namespace qd::kube::controllers {

void WorkQueue::add(const Work &work, qint64 dueMs)
{
    Entry &entry = m_entries[work];
    dueMs = std::max(dueMs, entry.notBeforeMs);
    if (entry.dueMs && *entry.dueMs <= dueMs)
        return;
    if (!entry.inFlight) {
        auto &waiting = m_lanes[size_t(work.controller)].waiting;
        if (entry.dueMs)
            waiting.erase({*entry.dueMs, work.key});
        waiting.emplace(dueMs, work.key);
    }
    entry.dueMs = dueMs;
}

std::optional<Work> WorkQueue::take(qint64 nowMs)
{
    for (size_t i = 0; i < kControllerCount; ++i) {
        Lane &lane = m_lanes[i];
        if (!lane.canStart() || lane.waiting.begin()->first > nowMs)
            continue;
        Work work{Controller(i), lane.waiting.begin()->second};
        lane.waiting.erase(lane.waiting.begin());
        ++lane.inFlight;
        m_entries[work] = {.inFlight = true};
        return work;
    }
    return std::nullopt;
}

void WorkQueue::done(const Work &work, qint64 notBeforeMs)
{
    --m_lanes[size_t(work.controller)].inFlight;
    const auto dueMs = m_entries.extract(work).mapped().dueMs;
    if (notBeforeMs > 0)
        m_entries[work].notBeforeMs = notBeforeMs;
    if (dueMs)
        add(work, *dueMs);
}

std::optional<qint64> WorkQueue::nextDueMs() const
{
    std::optional<qint64> next;
    for (const Lane &lane : m_lanes) {
        if (lane.canStart() && (!next || lane.waiting.begin()->first < *next))
            next = lane.waiting.begin()->first;
    }
    return next;
}

} // namespace qd::kube::controllers
