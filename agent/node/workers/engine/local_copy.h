// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/workers/engine/change.h"

#include <QMap>
#include <deque>

namespace qd::workers {

/// A worker's part of the store, and its latest changes. Directories are implied by the keys in
/// them. Pure.
class LocalCopy {
public:
    static constexpr size_t kMaxHistory = 1'000;
    static constexpr qsizetype kMaxHistoryBytes = 16 << 20;

    /// Replaces all keys, and forgets the history.
    void reset(const QList<Change> &keys, quint64 index, qint64 nowMs);
    /// Applies the changes that one write to the store has caused.
    void apply(const QList<Change> &changes, quint64 index, qint64 nowMs);
    /// There was no further change up to this index.
    void advance(quint64 index) { m_index = std::max(m_index, index); }
    /// Shortens the history to its limits.
    void trim();

    bool isLoaded() const { return m_isLoaded; }
    quint64 index() const { return m_index; }
    Result<store::Event> get(const store::GetRequest &request, qint64 nowMs) const;

    /// Events are numbered from the start of the process. Their `etcdIndex` is that of the write;
    /// a key that has only become visible keeps its older `modifiedIndex`.
    const std::deque<store::Event> &history() const { return m_history; }
    quint64 firstNumber() const { return m_firstNumber; }
    quint64 endNumber() const { return m_firstNumber + m_history.size(); }
    /// The history has all changes from this index on.
    quint64 historyFrom() const { return m_historyFrom; }

private:
    void list(store::Node &directory, bool recursive, qint64 nowMs) const;

    QMap<QString, SeenNode> m_keys;
    quint64 m_index = 0;
    bool m_isLoaded = false;
    std::deque<store::Event> m_history;
    quint64 m_firstNumber = 0;
    quint64 m_historyFrom = 0;
    qsizetype m_historyBytes = 0;
};

} // namespace qd::workers
