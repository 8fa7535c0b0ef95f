// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/raft/types.h"
#include "agent/store/v2/command.h"
#include "shared/base/bytes.h"

namespace qd::store {

class KeptKeys;

/// What the replicated log drives. Deterministic: the same commands in the same order give the same
/// state and the same bytes on every member (architecture.md 4).
class StateMachine {
public:
    virtual ~StateMachine() = default;
    virtual Result<Event> apply(raft::Index index, raft::Term term, const Command &command) = 0;
    virtual Result<Event> get(const GetRequest &request) const = 0;
    virtual Result<quint64> walk(const GetRequest &request, NodeVisitor &visitor) const = 0;
    virtual std::unique_ptr<Watch> watch(const WatchRequest &request, WatchHandler handler) = 0;
    virtual History history(const QString &key, bool recursive) const = 0;
    /// What restore() takes, at the end of `out`.
    virtual void save(ByteWriter &out) const = 0;
    /// Of all that save() writes, without walking it: the same on each member, and after a restore.
    virtual quint64 sum() const = 0;
    virtual Result<void> restore(QByteArrayView bytes) = 0;
    /// Whether anything has a time to live: only then the leader's clock is committed.
    virtual bool hasExpirations() const = 0;
    /// The earliest of them, or any earlier time.
    virtual qint64 nextExpiryUs() const { return 0; }
    /// Null: every renewal needs a log entry.
    virtual KeptKeys *keptKeys() { return nullptr; }
    /// The store's time between entries, from which reads count TTLs. It is no part of the state.
    virtual void setReadClock(qint64) {}
    /// Whether a migration has frozen the store. No key can be renewed then, so the clock stops.
    virtual bool isFrozen() const { return false; }
    /// About so much save() writes.
    virtual qint64 byteCount() const { return 0; }
    /// The values in the event history, which save() writes as well.
    virtual qint64 historyBytes() const { return 0; }
    /// So far the calendar is ahead of the time that the commands carry.
    virtual qint64 aheadUs() const { return 0; }
};

} // namespace qd::store
