// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/replica/keyspace.h"
#include "agent/store/replica/store_image.h"
#include "tests/simulation/operations/event_loop.h"

/// The store as its clients see it: real keyspaces on one log, with lag, elections, timeouts and
/// unknown outcomes. Consensus itself has its own simulator.
namespace qd::opsim {

class SimStore final : public store::StoreClient {
public:
    /// For the current process, with the first entries of the log.
    explicit SimStore(size_t applied);

    void get(const store::GetRequest &request, store::EventHandler done) override;
    void write(const store::WriteRequest &request, store::EventHandler done) override;
    std::unique_ptr<store::Watch>
    watch(const store::WatchRequest &request, store::WatchHandler handler) override
    {
        return m_keyspace.watch(request, std::move(handler));
    }
    Result<store::Event> getLocal(const store::GetRequest &request) const override
    {
        return m_keyspace.get(request);
    }
    Result<quint64>
    walkLocal(const store::GetRequest &request, store::NodeVisitor &visitor) const override
    {
        return m_keyspace.walk(request, visitor);
    }
    Result<store::History> history(const QString &key, bool recursive) const override
    {
        return m_keyspace.history(key, recursive);
    }
    bool isLeader() const override;

    size_t applied() const { return m_applied; }
    store::StoreImage save() const;
    /// Ends every watch, as a snapshot from the leader does.
    void installSnapshot();

    bool isLoading = false; ///< reads wait until it is cleared

private:
    friend class SimLog;
    /// The outcome of the last entry.
    Result<store::Event> applyUpTo(size_t count);
    void replicate();
    void submit(
        const std::function<void()> &atLeader, const store::EventHandler &done, qint64 deadlineMs);

    Process &m_process = currentProcess();
    size_t m_applied = 0;
    size_t m_sent = 0;
    qint64 m_arrivalMs = 0; ///< of the last request, so that they keep their order
    store::Keyspace m_keyspace;
};

class SimLog {
public:
    SimLog();

    /// Elects a leader, expires keys, and sends the log to the nodes that have missed some.
    void tick(qint64 elapsedMs);
    /// Whether the node exchanges messages with a leader that has a quorum.
    bool hasQuorum(int node) const;
    int leader() const { return m_leader; }
    void deposeLeader();
    /// The nodes get this write only with the next tick, write or linearizable read.
    void commitUnheard(const store::WriteRequest &request);

    /// Always current, for the checks. Its secrets are encrypted.
    SimStore truth{0};
    bool isFull = false; ///< it refuses every write

private:
    friend class SimStore;
    Result<store::Event> commit(store::Command command);
    /// Commits it, and sends it to the nodes.
    Result<store::Event> append(store::Command command);
    bool hasLeader() const;
    /// In a one-way partition, only one of these two holds.
    bool hears(int node) const;
    bool reaches(int node) const;

    std::vector<store::Command> m_commands;
    int m_leader = -1;
    qint64 m_electionMs = 0;
    qint64 m_clockUs; ///< stands still without a leader
};

} // namespace qd::opsim
