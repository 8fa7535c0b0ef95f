// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/replica/keyspace.h"

#include <map>

namespace qd::externalstore {

/// Of the keys in etcd, of a log entry and of a checkpoint.
inline constexpr int kLayoutVersion = 1;
inline constexpr qsizetype kMaxEntryBytes = 64 << 20;
/// How many writers the state remembers to detect repeated entries.
inline constexpr size_t kMaxWriters = 4'096;
/// A leader that has appended nothing for this long, in store time, is replaced.
inline constexpr qint64 kLeaderTimeoutUs = 3'000'000;

/// One key of the log in etcd: a batch of writes from one agent.
struct Entry {
    quint64 writer = 0;    ///< random; new for each start of an agent
    quint64 sequence = 0;  ///< increases with each entry of the writer
    quint64 candidate = 0; ///< the writer's node ID; 0 if it does not want to be the leader
    /// Makes this node the leader. With 0, the candidate resigns.
    std::optional<quint64> nextLeader;
    qint64 clockUs = 0;            ///< the writer's estimate of the store's time
    std::optional<qint64> aheadUs; ///< see store::Command
    std::vector<store::WriteRequest> writes;
};

QByteArray encodeEntry(const Entry &entry);
Result<Entry> decodeEntry(QByteArrayView bytes);

/// The state that every node derives from the log: the v2 keyspace and the elected leader. Pure.
class LogState {
public:
    explicit LogState(store::WatchHub::Defer defer)
        : m_keyspace(std::move(defer))
    {
    }

    /// Returns one outcome for each write, or nothing if the writer has already had this entry or
    /// a later one applied.
    std::optional<std::vector<Result<store::Event>>> apply(qint64 revision, const Entry &entry);
    QByteArray save() const;
    /// Ends all watches with etcd's error 400.
    Result<void> restore(QByteArrayView bytes);

    store::Keyspace &keyspace() { return m_keyspace; }
    const store::Keyspace &keyspace() const { return m_keyspace; }
    qint64 clockUs() const { return m_keyspace.clockUs(); }
    quint64 leader() const { return m_leader; }
    quint64 term() const { return m_term; }
    quint64 lastSequence(quint64 writer) const;

private:
    struct Writer {
        quint64 sequence = 0;
        qint64 revision = 0;
    };
    void elect(const Entry &entry);

    store::Keyspace m_keyspace;
    std::map<quint64, Writer> m_writers;
    quint64 m_leader = 0;
    quint64 m_term = 0;
    qint64 m_leaderSeenUs = 0;
};

/// The first checkpoint of a cluster: a saved store::Keyspace, or an empty one, after `writes`.
Result<QByteArray> initialState(
    QByteArrayView keyspace, const std::vector<store::WriteRequest> &writes, qint64 clockUs);

} // namespace qd::externalstore
