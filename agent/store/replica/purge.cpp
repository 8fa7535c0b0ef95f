// SPDX-License-Identifier: GPL-3.0-or-later
// The part of Replica that removes superseded values from the disk on request.
#include "agent/store/replica/replica.h"

namespace qd::store {

void Replica::purgeFiles(Done done)
{
    const bool isBusy = m_purge.done || m_failed;
    const auto closed = isBusy ? fail(code::conflict, QStringLiteral("the log is being compacted"))
                               : m_wal->closeSegment();
    if (!closed)
        return defer([done = std::move(done), error = closed.error()] { done(fail(error)); });
    m_purge = {*closed, std::move(done)};
}

/// Waits for a snapshot that covers the closed segments, then for its marker to be durable.
void Replica::continuePurge()
{
    if (!m_purge.done || m_snapshotting || m_applied < m_purge.index)
        return;
    if (m_snapshotIndex < m_purge.index) {
        if (!m_compaction.blocked)
            saveSnapshot(Saving::AtOnce);
        return;
    }
    const auto remove = [this, alive = m_alive, snapshot = m_snapshotIndex,
                         done = std::exchange(m_purge.done, {})](const Result<void> &synced) {
        if (!*alive || m_failed)
            return;
        if (!synced)
            return fatal(synced.error());
        m_world.saves.run(
            [disk = &m_world.disk, snapshot,
             segments = m_wal->release(snapshot)]() -> Result<void> {
                QD_TRY(wal::Wal::remove(*disk, segments));
                QD_TRY(
                    wal::Snapshotter(*disk).removeOld(snapshot, wal::Snapshotter::Keep::NoOlder));
                return disk->syncFolder();
            },
            [this, alive, done](const Result<void> &removed) {
                if (*alive && !removed) // the log no longer lists the segments that are left
                    fatal(removed.error());
                done(removed);
            });
    };
    m_wal->append({}, remove);
}

} // namespace qd::store
