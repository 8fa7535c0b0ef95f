// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/store_mirror.h"

namespace qd::fleet {

/// Deletes the stored unit files to which no unit, state or task refers.
///
/// A submit stores the file before the unit, and rewrites a file that is not recent. A deletion
/// needs the file to be old and unchanged in two passes, so it cannot come between those writes.
/// fleet's own programs do not rewrite, so a deleted file is restored if it is in use at the next
/// pass.
class UnitFileCollector {
public:
    static constexpr qint64 kIntervalMs = 60'000;
    /// A file is recent for this many writes to the store.
    static constexpr quint64 kRecentWrites = 4'000;

    static bool isRecent(store::StoreClient &store, const QString &key);
    /// Makes at most one pass in each interval.
    void collect(store::StoreClient &store, const ClusterState &state, qint64 nowMs);

private:
    qint64 m_nextPassMs = 0;
    QHash<QString, quint64> m_candidates; ///< the modification index, by key
    QHash<QString, QByteArray> m_deleted; ///< the value, by key
};

} // namespace qd::fleet
