// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/workers/engine/change.h"
#include "agent/node/workers/engine/read_policy.h"

#include <QHash>
#include <QMap>
#include <set>
#include <unordered_map>

namespace qd::workers {

/// A voter's copy of the keys that workers may read, indexed by topic. It turns a change in the
/// store into the changes of the attached workers' views, at a cost that depends only on the
/// workers that are affected. Workers are named by their machine IDs. Pure.
class Views {
public:
    /// By worker. Keys that a change makes visible come before it, those that it hides after it.
    using Deliveries = QHash<QString, QList<Change>>;

    /// Returns the worker's whole view. The worker must not be attached already.
    QList<Change> attach(const QString &worker, qint64 nowMs);
    void detach(const QString &worker);

    Deliveries put(const store::Node &node, qint64 nowMs);
    /// Removes the key and all keys below it.
    Deliveries remove(const QString &key, quint64 index, qint64 nowMs);

    /// Null if the key does not exist, or if no worker could receive it.
    const store::Node *find(const QString &key) const;
    QList<const store::Node *> withPrefix(const QString &prefix) const;
    bool holds(const QString &worker, const QString &topic) const;
    /// How many pairs of a worker and a key have been examined: what the work grows with.
    quint64 examined() const { return m_examined; }

private:
    enum class Form { Hidden, Summary, Full };
    struct Entry {
        SeenNode seen;
        Audience audience;
    };

    Form formOf(const QString &worker, const QString &key) const;
    /// Records what the worker sees of the key before the current change.
    void touch(const QString &worker, const QString &key);
    void touchHolders(const QString &topic, const QString &key);
    void hold(const QString &worker, const QString &topic, int step);
    void grant(const QList<Grant> &grants, int step);
    void replace(const QString &key, std::optional<Entry> next);
    Deliveries takeDeliveries(const QString &cause, quint64 index, qint64 nowMs);

    std::unordered_map<QString, Entry> m_entries;
    std::set<QString> m_sortedKeys; ///< of m_entries
    // Most topics have one key and one holder, for which a QHash or QSet takes over 1 KiB.
    QHash<QString, std::set<QString>> m_keys;     ///< by topic
    QHash<QString, QMap<QString, int>> m_grants;  ///< from, to: by how many keys
    QHash<QString, QMap<QString, int>> m_holders; ///< topic, worker: through how many grants
    QHash<QString, QMap<QString, Form>> m_before; ///< worker, key
    bool m_hasSummaryChanged = false;
    quint64 m_examined = 0;
};

} // namespace qd::workers
