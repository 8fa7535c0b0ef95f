// SPDX-License-Identifier: GPL-3.0-or-later
// The part of Replica that drives the v3 keyspace.
#include "agent/store/replica/replica.h"
#include "agent/store/v3/requests.h"
#include "shared/base/log.h"

namespace qd::store {
namespace {

/// The payload of PeerKind::Asks that requests the format version, and the start of the response.
constexpr QByteArrayView kFormatQuery = "format";

} // namespace

void Replica::writeV3(QByteArray request, qint64 timeoutMs, kv::ResponseHandler done)
{
    Pending pending;
    pending.v3 = std::move(request);
    pending.v3Done = std::move(done);
    submit(std::move(pending), timeoutMs);
}

void Replica::awaitReadIndex(qint64 timeoutMs, Done done)
{
    if (m_options.faults.v3ReadsLocalState)
        return defer([done = std::move(done)] { done({}); });
    m_sharedRead.deadlineMs = m_world.clock.monotonicMs() + timeoutMs;
    m_sharedRead.waiters.push_back(std::move(done));
    wake();
}

void Replica::startSharedRead()
{
    if (m_sharedRead.waiters.empty())
        return;
    m_readings.emplace(++m_lastRead, std::exchange(m_sharedRead, Reading()));
    askReads();
}

void Replica::finishSharedRead(Reading &reading, Result<void> result)
{
    defer([waiters = std::move(reading.waiters), result = std::move(result)] {
        for (const Done &done : waiters)
            done(result);
    });
}

Result<kv::Response> Replica::readV3(const kv::Request &request)
{
    Q_ASSERT(kv::effectOf(request) <= kv::Effect::Read);
    if (auto cost = m_v3.checkCost(request); !cost)
        return fail(std::move(cost.error()));
    return m_v3.execute(request, {.clockUs = readClockUs()});
}

kv::Status Replica::v3Status() const
{
    kv::Status status = m_v3.status();
    status.enabled = m_v3Enabled;
    status.noSpace = isFull() || isV3Full();
    return status;
}

bool Replica::isV3Full() const
{
    return m_v3.byteCount() > m_options.v3QuotaBytes;
}

QString Replica::v3QuotaMessage() const
{
    return QStringLiteral("the v3 keyspace has reached its quota of %1 bytes; delete keys and "
                          "compact the history")
        .arg(m_options.v3QuotaBytes);
}

/// Before the first v3 entry, a member of 0.5 asks all others for their format version. False if
/// the frame has another purpose.
bool Replica::answerFormatQuery(raft::NodeId from, PeerKind kind, QByteArrayView payload)
{
    if (kind != PeerKind::Asks || !payload.startsWith(kFormatQuery))
        return false;
    m_world.peers.send(from, PeerKind::Knows, kFormatQuery.toByteArray() + char(kStoreFormat));
    return true;
}

/// The number of the request's puts, if it is within the work budget. code::noLeader: it might not
/// be once the entries before it are applied, and is tried again.
Result<qint64> Replica::admitV3(const kv::Request &request)
{
    const auto cost = m_v3.checkCost(request);
    if (!cost) // a follower of any version passes this code on to its client
        return fail(code::limit, cost.error().text());
    m_v3Puts.erase(m_v3Puts.begin(), m_v3Puts.upper_bound(m_applied));
    qint64 steps = cost->steps;
    for (auto at = m_v3Puts.begin(); cost->intervals > 1 && at != m_v3Puts.end(); ++at)
        steps += (cost->intervals - 1) * at->second;
    if (steps > kv::kMaxTxnSteps)
        return fail(code::noLeader, QStringLiteral("earlier writes are being committed"));
    return cost->puts;
}

Result<void> Replica::proposeV3(quint64 id, const QByteArray &bytes)
{
    // An entry that cannot be decoded would stop every member.
    const auto request = kv::decodeRequest(bytes);
    if (!request)
        return fail(code::limit, request.error().text());
    const bool grows = kv::effectOf(*request) == kv::Effect::Growth;
    if (auto room = findRoom(); !room) {
        if (grows)
            return room;
        QD_TRY(findRoomToDelete());
        m_time.stand(m_world.clock.monotonicMs());
    }
    QD_TRY(grows ? findQuota(keyQuota()) : Result<void>());
    if (grows && isV3Full())
        return fail(code::noSpace, QStringLiteral("store full: ") + v3QuotaMessage());
    QD_TRY(findLogSpace(bytes.size()));
    QD_TRY_ASSIGN(puts, admitV3(*request));
    Command command;
    command.type = CommandType::V3;
    command.requestId = id;
    command.clockUs = leaderClockUs();
    command.v3 = bytes;
    QD_TRY_ASSIGN(index, m_raft->propose(encodeCommand(command)));
    m_v3Puts[*index] = *puts;
    m_commits.proposed(*index, m_world.clock.wallUs());
    ++m_proposals;
    return {};
}

void Replica::applyV3(raft::Index index, const Command &command)
{
    const auto request = kv::decodeRequest(command.v3);
    if (!request)
        return fatal(
            request.error().during(QStringLiteral("entry %1").arg(index)).as(code::corrupt));
    m_v3Enabled = true;
    const auto waiting = m_pending.find(command.requestId);
    const bool isAwaited = waiting != m_pending.end();
    // A migration to etcd freezes the store. It starts only while there are no v3 keys.
    const bool isFrozen = m_world.machine.isFrozen() && m_v3.status().keys == 0;
    Result<kv::Response> response =
        isFrozen ? fail(code::unsupported, QStringLiteral("the store is being migrated to etcd"))
                 : m_v3.execute(*request, {m_clockUs, command.requestId, isAwaited});
    if (!isAwaited)
        return;
    defer([done = std::move(waiting->second.v3Done), response = std::move(response)]() mutable {
        done(std::move(response));
    });
    m_pending.erase(waiting);
}

void Replica::compactV3()
{
    if (!m_v3Enabled)
        return;
    const kv::Status status = m_v3.status();
    const qint64 target = m_v3Compactor.observe(m_world.clock.monotonicMs(), status.revision);
    // If this entry is lost, the next one covers it.
    if (target > status.compactRevision && isLeader() &&
        proposeV3(0, kv::encodeRequest(kv::CompactionRequest{target})))
        qCDebug(lcStore) << "Compacting the v3 history to revision" << target;
}

} // namespace qd::store
