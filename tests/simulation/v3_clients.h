// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/replica/local_kv.h"
#include "tests/simulation/cluster.h"
#include "tests/simulation/linearizability.h"

namespace qd::sim {

/// Clients of the v3 keyspace, with one watch of all keys on each member.
class V3Clients {
public:
    V3Clients(Cluster &cluster, quint64 seed);

    void begin();
    void end() { m_on = false; }
    /// Call it once the cluster has healed.
    void checkAll();
    int undecided() const { return m_undecided; }
    quint64 revisions() const { return m_events.size(); }

private:
    struct Call {
        raft::NodeId node = raft::kNobody;
        QByteArray key; ///< empty: it is not part of a key's history
        Operation operation;
        qint64 revisionBefore = 0; ///< the highest that any client had seen
        bool open = true;
    };
    struct Watcher {
        std::unique_ptr<kv::Watch> watch;
        qint64 next = 0;
    };

    void think();
    void act();
    kv::Request keyRequest(Call &call);
    kv::Request otherRequest();
    void answer(Call &call, const Result<kv::Response> &response);
    void noteResponse(Call &call, const kv::Response &response);
    void watch(raft::NodeId id);
    void observe(raft::NodeId id, const kv::WatchResponse &response);
    qint64 lastRevision() const { return qint64(m_events.size()) + 1; }

    Cluster &m_cluster;
    SeededRandom m_random;
    bool m_on = false;
    quint64 m_clock = 0;
    qint64 m_highest = 0;
    int m_undecided = 0;
    std::deque<Call> m_calls;
    std::map<QByteArray, QByteArray> m_lastSeen;
    std::set<QByteArray> m_refused;
    std::map<raft::NodeId, Watcher> m_watchers;
    std::vector<std::vector<kv::Event>> m_events; ///< [i] is revision i + 2
    std::map<QByteArray, qint64> m_revisionOfValue;
};

} // namespace qd::sim
