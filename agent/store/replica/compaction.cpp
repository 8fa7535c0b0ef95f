// SPDX-License-Identifier: GPL-3.0-or-later
// The part of Replica that keeps the store's files within the DiskQuota, and its log and event
// history within the MemoryBudget.
#include "agent/store/replica/replica.h"
#include "agent/store/v2/watch_hub.h"
#include "shared/base/log.h"

#include <algorithm>

namespace qd::store {
namespace {

constexpr qint64 kQuotaMiB = 1024LL * 1024;
/// Heartbeats and lock renewals are smaller. They never wait for compaction.
constexpr qsizetype kSmallValueBytes = 4096;
/// How far the keys of pods and their network may exceed the quota, at most.
constexpr qint64 kWorkloadReserveBytes = 16 * kQuotaMiB;
/// How far the keys of failover and administration may exceed the store's maximum size.
constexpr qint64 kClusterReserveBytes = 2 * kWorkloadReserveBytes;
/// How far the writes in flight may take the store above a quota, apart from the last one.
constexpr qint64 kMaxOvershootBytes = 256L * 1024;

bool isBelowAny(const QString &key, std::initializer_list<QStringView> directories)
{
    return std::ranges::any_of(
               directories, [&](QStringView each) { return key.startsWith(each); }) &&
           !key.contains(u"/..");
}

} // namespace

qint64 Replica::keyQuota() const
{
    return std::min(m_options.mostStateBytes, m_quota.keyBytes);
}

qint64 Replica::keyBytes() const
{
    return m_world.machine.byteCount() + m_v3.byteCount();
}

/// Applications that fill the quota must not block the cluster's own keys, which only privileged
/// callers can write. Pods in turn must not block failover and administration.
qint64 Replica::quotaFor(const QString &key) const
{
    if (isBelowAny(key, {u"/_qd/", u"/_coreos.com/", u"/coreos.com/updateengine/"}))
        return m_options.mostStateBytes + kClusterReserveBytes;
    if (isBelowAny(key, {u"/registry/", u"/coreos.com/network/", u"/calico/"}))
        return keyQuota() + std::min(keyQuota() / 3, kWorkloadReserveBytes);
    return keyQuota();
}

/// For a write that grows the store. code::noLeader: it is proposed again after the next tick, so
/// that concurrent writes cannot use up the reserve.
Result<void> Replica::findQuota(qint64 quota) const
{
    if (keyBytes() > quota)
        return fail(code::noSpace, QStringLiteral("store full: ") + quotaMessage());
    if (keyBytes() + m_raft->uncommittedBytes() > quota + kMaxOvershootBytes)
        return fail(code::noLeader, QStringLiteral("earlier writes are being committed"));
    return {};
}

QString Replica::quotaMessage() const
{
    const QString advice = m_v3Enabled ? QStringLiteral("compact the v3 history, delete keys")
                                       : QStringLiteral("delete keys");
    return QStringLiteral("the store has reached its quota of %1 MiB; %2")
        .arg(keyQuota() / kQuotaMiB)
        .arg(
            keyQuota() < m_options.mostStateBytes ? advice + QStringLiteral(" or free disk space")
                                                  : advice);
}

qint64 Replica::estimatedSnapshotBytes() const
{
    return m_world.machine.byteCount() + m_world.machine.historyBytes() + m_v3.byteCount();
}

qint64 Replica::logBytes() const
{
    return m_compaction.appliedBytes - m_compaction.bytesInSnapshot;
}

/// Takes a snapshot before it is due if that frees space: the log is long, or keys were deleted.
void Replica::compactIfNeeded()
{
    if (m_snapshotting || m_compaction.blocked || m_applied <= m_snapshotIndex)
        return;
    const qint64 size = estimatedSnapshotBytes();
    const bool hasShrunk = m_space.isLow() && size + kQuotaMiB < m_compaction.snapshotBytes;
    if (logBytes() <= m_quota.logBytes / 2 && !hasShrunk)
        return;
    if (m_world.disk.space().free > size) {
        saveSnapshot(Saving::AtOnce);
        return;
    }
    m_compaction.blocked = true;
    removeSuperseded(m_compaction.durableSnapshot);
}

wal::Snapshotter::Keep Replica::snapshotsToKeep() const
{
    const qint64 size = std::max(estimatedSnapshotBytes(), m_compaction.snapshotBytes);
    return m_space.isLow() || !m_quota.fitsOlderSnapshots(size) ? wal::Snapshotter::Keep::NoOlder
                                                                : wal::Snapshotter::Keep::OneOlder;
}

/// A follower that is compacting an overlong log takes no more entries until it has finished.
bool Replica::isLogOverQuota() const
{
    return logBytes() > m_quota.logBytes;
}

/// code::noLeader: the write is proposed again after the next tick.
Result<void> Replica::findLogSpace(qsizetype valueBytes)
{
    if (valueBytes <= kSmallValueBytes ||
        logBytes() + m_raft->uncommittedBytes() <= m_quota.logBytes)
        return {};
    compactIfNeeded();
    if (isLogOverQuota() && m_compaction.blocked)
        return fail(
            code::noSpace,
            QStringLiteral("disk full: cannot compact the log; delete keys or free disk space"));
    return fail(code::noLeader, QStringLiteral("the log is being compacted"));
}

/// The event history keeps the values of overwritten and deleted keys. It is replicated state, so a
/// member cannot shorten it alone: the leader displaces it with small events, which members of
/// every version apply alike.
void Replica::trimHistory()
{
    const qint64 maxBytes = std::min(m_quota.historyBytes, m_options.maxHistoryBytes);
    if (!isLeader() || m_world.machine.historyBytes() <= maxBytes ||
        maxBytes >= WatchHub::kWindowBytes || m_applied < m_compaction.trimIndex ||
        !findRoomToDelete())
        return;
    if (!findRoom())
        m_time.stand(m_world.clock.monotonicMs());
    qCInfo(lcStore) << "Discarding the event history to save disk space or memory";
    Command command = timed();
    command.write.key = QStringLiteral("/_qd/history-trim");
    const QByteArray entry = encodeCommand(command);
    for (size_t i = 0; i < WatchHub::kWindow; ++i) {
        const auto index = m_raft->propose(entry);
        if (!index)
            return;
        m_compaction.trimIndex = *index;
    }
}

/// Only a slow follower needs applied entries, and the disk has them.
void Replica::evictEntries()
{
    const qint64 newBytes = m_compaction.appliedBytes - m_compaction.bytesAtEviction;
    if (newBytes <= m_options.cachedLogBytes / 8 || m_wal->isWaitingForRoom())
        return;
    m_compaction.bytesAtEviction = m_compaction.appliedBytes;
    m_raft->evict(m_wal->keepReloadable(m_raft->log().firstIndex()), m_options.cachedLogBytes);
}

/// Nothing if an entry cannot be reloaded. The message then counts as lost, and the follower gets a
/// snapshot as soon as one covers that entry.
std::optional<QByteArray> Replica::encodeWithEvicted(const raft::Message &message)
{
    if (std::ranges::none_of(message.entries, &raft::Entry::evictedBytes))
        return raft::encodeMessage(message);
    raft::Message whole = message;
    const auto reloaded = m_wal->reload(whole.entries);
    if (reloaded)
        return raft::encodeMessage(whole);
    const raft::Index index =
        std::ranges::find_if(whole.entries, &raft::Entry::evictedBytes)->index;
    qCInfo(lcStore).noquote() << "Cannot reload entry" << index
                              << "for a follower:" << reloaded.error().text();
    if (reloaded.error().code == code::corrupt)
        alarm(Alarm::Kind::Corrupt, m_options.raft.id, reloaded.error().text());
    if (index <= m_snapshotIndex)
        m_raft->discardUpTo(m_snapshotIndex);
    else if (!m_snapshotting && !m_compaction.blocked)
        saveSnapshot(Saving::AtOnce);
    return std::nullopt;
}

} // namespace qd::store
