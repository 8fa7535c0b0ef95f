// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/v3/client.h"
#include "agent/store/v3/range_index.h"

#include <map>
#include <set>

namespace qd::kv {

/// The watches of a History. A write only marks the watches that it concerns. Each then reads the
/// history from its own revision, so a slow one queues nothing.
class Watchers {
public:
    /// Runs its argument soon, unless this object is destroyed first.
    using Defer = std::function<void(std::function<void()>)>;

    /// A response ends with the revision that reaches this size.
    static constexpr size_t kBatchBytes = 512UL * 1024;
    /// The records that one watch examines before other work runs.
    static constexpr int kBatchRecords = 10'000;
    /// The steps of all watches before other work runs. A step is about the examination of a
    /// record.
    static constexpr qint64 kTurnSteps = 200'000;

    Watchers(const History &history, Defer defer);
    ~Watchers();
    Watchers(const Watchers &) = delete;
    Watchers &operator=(const Watchers &) = delete;

    std::unique_ptr<Watch> add(const WatchCreateRequest &request, WatchHandler handler);
    qint64 count() const { return qint64(m_all.size()); }

    /// `record` is the last one of the history's log.
    void changed(const Record &record);
    /// Reads pending events first, so that a compaction cancels no watch that keeps up.
    void beforeCompaction();
    /// The history is about to be replaced by a later one.
    void beforeRestore();

private:
    class Watcher;

    void schedule(const Watcher &watcher);
    void deliverSoon();
    void deliver();

    const History &m_history;
    Defer m_defer;
    quint64 m_lastId = 0;
    std::map<quint64, Watcher *> m_all;
    /// The watches that writes mark. The others are behind, and read the log to its end.
    RangeIndex<Watcher> m_index;
    qint64 m_marks = 0;            ///< since the last delivery
    std::set<quint64> m_due;       ///< the rest of the current round of deliveries
    std::set<quint64> m_scheduled; ///< the next round
    bool m_isDeferred = false;
};

} // namespace qd::kv
