// SPDX-License-Identifier: GPL-3.0-or-later
#include "tests/simulation/v3_clients.h"

namespace qd::sim {
namespace {

using Kind = Operation::Kind;
using Outcome = Operation::Outcome;

constexpr quint64 kV3Label = 0x8800;
constexpr int kV3Clients = 3;
constexpr qint64 kV3TimeoutMs = 1'500;

} // namespace

V3Clients::V3Clients(Cluster &cluster, quint64 seed)
    : m_cluster(cluster)
    , m_random(seed)
{
    cluster.onEnd([this](raft::NodeId id) {
        m_watchers.erase(id);
        for (Call &call : m_calls) {
            if (call.node == id && std::exchange(call.open, false))
                think();
        }
    });
}

void V3Clients::begin()
{
    m_on = true;
    for (int i = 0; i < kV3Clients; ++i)
        think();
}

void V3Clients::think()
{
    m_cluster.scheduler().after(1 + qint64(m_random.below(30'000)), kV3Label, [this] {
        if (m_on)
            act();
    });
}

void V3Clients::act()
{
    const raft::NodeId id = 1 + m_random.below(quint64(m_cluster.size()));
    SimNode &node = m_cluster.node(id);
    if (!node.isUp())
        return think();
    Call &call = m_calls.emplace_back();
    call.node = id;
    call.revisionBefore = m_highest;
    call.operation.begin = ++m_clock;
    const kv::Request request = m_random.below(5) == 0 ? otherRequest() : keyRequest(call);
    node.act([this, &node, &call, request] {
        watch(call.node);
        store::LocalKv(node.replica(), kV3TimeoutMs)
            .execute(request, [this, &call](const auto &response) { answer(call, response); });
    });
}

/// Every kind of write is a transaction whose failure branch reads the key.
kv::Request V3Clients::keyRequest(Call &call)
{
    call.key = "k" + QByteArray::number(m_random.below(4));
    Operation &op = call.operation;
    op.kind = m_random.below(3) == 0 ? Kind::Read : Kind(1 + m_random.below(6));
    const kv::RangeRequest read{call.key};
    if (op.kind == Kind::Read)
        return read;
    kv::TxnRequest txn{{}, {{}}, {{.range = read}}};
    if (op.kind == Kind::Delete || op.kind == Kind::DeleteIf) {
        txn.success[0].deleteRange = {.key = call.key, .prevKv = true};
    } else {
        op.value = QByteArray::number(m_clock);
        txn.success[0].put = {.key = call.key, .value = op.value, .prevKv = true};
    }
    kv::Compare compare{.key = call.key};
    if (op.kind == Kind::Swap || op.kind == Kind::DeleteIf) {
        compare.target = kv::Compare::Target::Value;
        compare.value = op.expected = m_lastSeen[call.key];
    } else if (op.kind != Kind::Create) {
        compare.result = kv::Compare::Result::Greater;
    }
    if (op.kind != Kind::Set)
        txn.compare = {compare};
    return txn;
}

kv::Request V3Clients::otherRequest()
{
    const auto lease = qint64(1 + m_random.below(3));
    switch (m_random.below(8)) {
    case 0:
        return kv::LeaseGrantRequest{2, lease};
    case 1:
        return kv::LeaseGrantRequest{2, 0};
    case 2:
        return kv::LeaseKeepAliveRequest{lease};
    case 3:
        return kv::LeaseRevokeRequest{lease};
    case 4: // never beyond what has been observed, so that m_events has no gap
        return kv::CompactionRequest{lastRevision() - qint64(m_random.below(10))};
    default:
        return kv::PutRequest{
            "leased" + QByteArray::number(m_random.below(5)), QByteArray::number(m_clock), lease};
    }
}

void V3Clients::answer(Call &call, const Result<kv::Response> &response)
{
    if (!std::exchange(call.open, false))
        return;
    think();
    Operation &op = call.operation;
    if (response) {
        op.end = ++m_clock;
        return noteResponse(call, *response);
    }
    if (response.error().code != code::unknownOutcome) {
        op.kind = Kind::Read; // it never happened
        m_refused.insert(op.value);
    }
}

void V3Clients::noteResponse(Call &call, const kv::Response &response)
{
    const qint64 revision = std::visit([](const auto &r) { return r.header.revision; }, response);
    require(revision >= call.revisionBefore, "a v3 response includes every acknowledged write");
    m_highest = std::max(m_highest, revision);
    Operation &op = call.operation;
    const auto *const txn = std::get_if<kv::TxnResponse>(&response);
    if (txn && txn->succeeded) {
        const kv::ResponseOp &done = txn->responses.at(0);
        const auto before = done.put ? done.put->prevKv : done.deleteRange->prevKvs.at(0);
        op.outcome = Outcome::Done;
        op.index = quint64(revision);
        op.hadBefore = before.has_value();
        op.before = before.value_or(kv::KeyValue()).value;
        m_lastSeen[call.key] = op.value;
    } else if (!call.key.isEmpty()) {
        const auto &found =
            txn ? txn->responses.at(0).range->kvs : std::get<kv::RangeResponse>(response).kvs;
        op.outcome = found.empty()             ? Outcome::NotFound
                     : op.kind == Kind::Read   ? Outcome::Done
                     : op.kind == Kind::Create ? Outcome::Exists
                                               : Outcome::Differs;
        if (op.outcome == Outcome::Done) {
            m_lastSeen[call.key] = op.value = found[0].value;
            op.index = quint64(found[0].modRevision);
        }
    }
}

void V3Clients::watch(raft::NodeId id)
{
    Watcher &watcher = m_watchers[id];
    if (watcher.watch)
        return m_random.below(4) == 0 ? watcher.watch->pause() : watcher.watch->resume();
    watcher.next = std::max<qint64>(2, lastRevision() + 1 - qint64(m_random.below(20)));
    const kv::WatchCreateRequest all{{}, QByteArray(1, '\0'), watcher.next};
    watcher.watch = m_cluster.node(id).replica().watchV3(
        all, [this, id](const kv::WatchResponse &response) { observe(id, response); });
}

void V3Clients::observe(raft::NodeId id, const kv::WatchResponse &response)
{
    Watcher &watcher = m_watchers.at(id);
    if (response.canceled) {
        require(response.compactRevision > watcher.next, "only a compacted v3 watch is canceled");
        m_watchers.erase(id);
        return;
    }
    std::map<qint64, std::vector<kv::Event>> byRevision;
    for (const kv::Event &event : response.events)
        byRevision[event.kv.modRevision].push_back(event);
    for (const auto &[revision, events] : byRevision) {
        require(revision == watcher.next++, "a v3 watch neither skips nor repeats a revision");
        if (revision <= lastRevision()) {
            require(m_events.at(size_t(revision - 2)) == events, "all v3 watches see the same");
            continue;
        }
        m_events.push_back(events);
        if (events[0].type == kv::Event::Type::Put)
            require(
                m_revisionOfValue.emplace(events[0].kv.value, revision).second,
                "a v3 write is applied once");
    }
}

void V3Clients::checkAll()
{
    // A write that timed out can still be in flight; the leader's watch sees whatever happens.
    const auto hasSeenAll = [this] {
        SimNode *const leader = m_cluster.leader();
        if (!leader)
            return false;
        leader->act([&] { watch(leader->id()); });
        return m_cluster.everyoneAgrees() &&
               lastRevision() >= leader->replica().v3Status().revision;
    };
    require(m_cluster.runUntil(hasSeenAll, 10'000'000), "after healing a v3 watch sees everything");
    for (const raft::NodeId id : m_cluster.history().membership().voters)
        require(
            saved(m_cluster.node(id).replica().v3()) == saved(m_cluster.leader()->replica().v3()),
            "after healing every member has the same v3 keyspace");
    for (const QByteArray &value : m_refused)
        require(!m_revisionOfValue.contains(value), "a refused v3 write never happens");

    std::map<QByteArray, std::vector<Operation>> histories;
    for (const Call &call : m_calls) {
        Operation op = call.operation;
        const auto seen = m_revisionOfValue.find(op.value);
        const bool happened = seen != m_revisionOfValue.end();
        if (op.outcome == Outcome::Done && !op.value.isEmpty())
            require(
                happened && quint64(seen->second) == op.index,
                "an acknowledged v3 write is what happened at its revision");
        // The watches show whether a put with an unknown outcome happened.
        if (op.outcome == Outcome::Unknown && happened)
            op.index = quint64(seen->second);
        const bool isDeletion = op.kind == Kind::Delete || op.kind == Kind::DeleteIf;
        if (!call.key.isEmpty() && (op.outcome != Outcome::Unknown || happened || isDeletion))
            histories[call.key].push_back(op);
    }
    for (const auto &history : histories) {
        const Verdict verdict = check(history.second);
        require(verdict != Verdict::Not, "each v3 key's history is linearizable");
        m_undecided += verdict == Verdict::Undecided ? 1 : 0;
    }
}

} // namespace qd::sim
