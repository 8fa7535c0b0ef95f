// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kv/client.h"
#include "agent/kv/history.h"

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

    Watchers(const History &history, Defer defer);
    ~Watchers();
    Watchers(const Watchers &) = delete;
    Watchers &operator=(const Watchers &) = delete;

    std::unique_ptr<Watch> add(const WatchCreateRequest &request, WatchHandler handler);
    qint64 count() const { return qint64(m_all.size()); }

    void changed(const Record &record);
    /// Reads pending events first, so that a compaction cancels no watch that keeps up.
    void beforeCompaction();
    /// The history is about to be replaced by a later one.
    void beforeRestore();

private:
    class Watcher;

    void schedule(const Watcher &watcher);
    void deliver();

    const History &m_history;
    Defer m_defer;
    quint64 m_lastId = 0;
    std::map<quint64, Watcher *> m_all;
    std::multimap<std::string_view, Watcher *> m_ofKey;
    std::vector<Watcher *> m_ofRange;
    std::set<quint64> m_scheduled;
};

} // namespace qd::kv
