// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/client/mirror.h"
#include "shared/async/task.h"

#include <QHash>

namespace qd::fleet {

/// The workers that have stopped responding, although their presence has not expired yet.
///
/// The key /_qd/silent/MACHINE_ID holds the index of the worker's presence key. A renewal therefore
/// voids the mark, also if no voter deletes it.
class SilentWorkers {
public:
    using Changed = std::function<void(const QString &machineId)>;

    /// `changed` reports a mark that was written or deleted, not one that a renewal has voided.
    explicit SilentWorkers(store::StoreClient &store, Changed changed = {});

    bool contains(const QString &machineId) const;
    QStringList machineIds() const;

    /// A quorum read. Empty if the worker is already lost, or has announced a restart.
    Task<std::optional<store::Node>> readPresence(QString machineId);
    Task<> mark(const QString &machineId, const store::Node &presence);
    Task<> unmark(const QString &machineId);

private:
    void note(const store::Node &node, bool isRemoval);
    Task<> write(store::WriteRequest request);

    store::StoreClient &m_store;
    Changed m_changed;
    QHash<QString, quint64> m_marks;
    store::Mirror m_mirror;
};

} // namespace qd::fleet
