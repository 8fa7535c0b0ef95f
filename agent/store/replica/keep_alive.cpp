// SPDX-License-Identifier: GPL-3.0-or-later
// The part of Replica that keeps an idle cluster from writing its log: renewals in the leader's
// memory (KeptKeys), and a clock that is committed only as often as the next expiry needs.
#include "agent/store/replica/replica.h"
#include "agent/store/v2/kept_keys.h"
#include "agent/store/v2/tree.h"

namespace qd::store {
namespace {

constexpr qint64 kAnnounceEveryMs = 1'000;
/// The renewals of this long share one round of heartbeats.
constexpr qint64 kRenewalBatchMs = 50;
constexpr qint64 kRenewalTimeoutMs = 5'000;
/// Of a frame, and of an entry that ends reservations.
constexpr qsizetype kMaxKeysAtOnce = 2'000;
constexpr qint64 kMaxClockIntervalMs = 600'000;
/// A restart of all members gives a key back at most this fraction of its remaining TTL.
constexpr qint64 kClockEntriesPerTtl = 8;

} // namespace

bool Replica::mayKeepAlive(const WriteRequest &request) const
{
    return request.keepAlive && m_world.machine.keptKeys() != nullptr &&
           !m_world.machine.isFrozen() && m_world.machine.keptKeys()->onlyRenews(request);
}

/// As for a read, a quorum must confirm the leader after the request has arrived. A later leader
/// therefore starts the key's TTL later than its owner does.
void Replica::startRenewals()
{
    const qint64 now = m_world.clock.monotonicMs();
    if (m_keepAlive.queued.empty() || now - m_keepAlive.startedMs < kRenewalBatchMs)
        return;
    m_keepAlive.startedMs = now;
    awaitReadIndex(
        kRenewalTimeoutMs,
        [this, requests = std::exchange(m_keepAlive.queued, {})](const Result<void> &confirmed) {
            if (confirmed && isLeader() && !m_failed) // else their members send them again
                grantRenewals(requests);
        });
}

void Replica::grantRenewals(const std::vector<std::pair<quint64, WriteRequest>> &requests)
{
    KeptKeys &kept = *m_world.machine.keptKeys();
    RenewalFrame frame{leaderClockUs()};
    qsizetype keys = 0;
    const auto publish = [&] {
        applyRenewals(frame);
        sendToMembers(encode(frame));
        frame.renewals.clear();
        keys = 0;
    };
    for (const auto &[id, request] : requests) {
        const auto modifiedIndex = kept.onlyRenews(request);
        if (modifiedIndex && kept.covers(request, frame.clockUs)) {
            frame.renewals.push_back(
                {id, *modifiedIndex, QStringList{request.key} + request.renews});
            keys += frame.renewals.back().keys.size();
        } else if (!proposeWrite(id, request) && m_pending.contains(id)) {
            m_pending.at(id).sent = false;
        }
        if (keys >= kMaxKeysAtOnce)
            publish();
    }
    if (keys > 0)
        publish();
    wake();
}

void Replica::applyRenewals(const RenewalFrame &frame)
{
    for (const Renewal &renewal : frame.renewals) {
        for (const QString &key : renewal.keys)
            m_world.machine.keptKeys()->renew(key, frame.clockUs);
        auto waiting = m_pending.extract(renewal.requestId);
        if (!waiting)
            continue;
        const WriteRequest &request = waiting.mapped().request;
        Event event;
        event.action = QStringLiteral("compareAndSwap");
        event.node.key = request.key;
        event.node.modifiedIndex = event.etcdIndex = renewal.modifiedIndex;
        event.node.ttl = request.ttl;
        event.refresh = true;
        finish(std::move(waiting.mapped().done), std::move(event));
    }
}

void Replica::receiveRenewals(raft::NodeId from, const RenewalFrame &frame)
{
    const qint64 now = m_world.clock.monotonicMs();
    if (from != m_raft->leader() || frame.clockUs == 0 || m_world.machine.keptKeys() == nullptr)
        return;
    m_keepAlive.leaderTime = {};
    m_keepAlive.leaderTime.heard(frame.clockUs, now);
    applyRenewals(frame);
}

qint64 Replica::readClockUs() const
{
    const qint64 now = m_world.clock.monotonicMs();
    return std::max(m_time.at(now), m_keepAlive.leaderTime.at(now));
}

/// The time that a leader has counted but not committed is lost with its term. If it kept that time
/// and led again, it would expire the keys of the leader in between too early.
void Replica::handOverClock(bool hasLed)
{
    m_keepAlive.queued.clear();
    if (m_leader != raft::kNobody)
        m_keepAlive.leaderTime = {};
    const qint64 now = m_world.clock.monotonicMs();
    if (!hasLed || m_time.at(now) <= m_clockUs + StoreClock::kMostMs * 1'000)
        return;
    m_time = {};
    m_time.heard(m_clockUs, now);
}

/// An entry that is not applied yet may be minutes ahead of the last applied one.
void Replica::takeOverClock()
{
    if (std::exchange(m_keepAlive.clockTerm, term()) == term())
        return;
    for (const Command &command : unappliedCommands())
        m_time.heard(command.clockUs, m_world.clock.monotonicMs());
}

std::vector<Command> Replica::unappliedCommands() const
{
    std::vector<Command> commands;
    const raft::Log &log = m_raft->log();
    for (auto index = std::max(m_applied + 1, log.firstIndex()); index <= log.lastIndex();
         ++index) {
        if (log.at(index).type != raft::EntryType::Command)
            continue;
        if (auto command = decodeCommand(log.at(index).data)) // else apply() reports it
            commands.push_back(std::move(*command));
    }
    return commands;
}

void Replica::tickKeepAlive()
{
    const qint64 now = m_world.clock.monotonicMs();
    if (m_world.machine.keptKeys() == nullptr)
        return;
    m_world.machine.setReadClock(readClockUs());
    if (now - m_keepAlive.announcedMs < kAnnounceEveryMs)
        return;
    m_keepAlive.announcedMs = now;
    sendToMembers(encode(RenewalFrame{isLeader() && m_time.hasBegun() ? m_time.at(now) : 0}));
}

/// Moves the expiry of the lapsed keys to now, so that the next Sync removes them. A key that a
/// write in flight concerns is left to that write. If such a write deletes the key's directory, the
/// entry fails as a whole, and the next call makes up for it.
bool Replica::endReservations()
{
    KeptKeys *const kept = m_world.machine.keptKeys();
    if (kept == nullptr || m_raft->log().termAt(m_applied) != term())
        return false;
    if (std::exchange(m_keepAlive.deadlineTerm, term()) != term())
        kept->renewAll(leaderClockUs());
    QStringList keys = kept->lapsed(leaderClockUs());
    if (keys.isEmpty())
        return false;
    QSet<QString> inFlight;
    for (const Command &command : unappliedCommands()) {
        inFlight.insert(cleanPath(command.write.key));
        for (const QString &key : command.write.renews)
            inFlight.insert(cleanPath(key));
    }
    keys.removeIf([&](const QString &key) { return inFlight.contains(key); });
    Command command = timed();
    command.write.key = QStringLiteral("/_qd/keep-alive");
    command.expirationUs = ordinaryExpiry(command.clockUs);
    for (qsizetype first = 0; first < keys.size(); first += kMaxKeysAtOnce) {
        command.write.renews = keys.mid(first, kMaxKeysAtOnce);
        if (!m_raft->propose(encodeCommand(command)))
            break;
    }
    return !keys.isEmpty();
}

qint64 Replica::ordinaryExpiry(qint64 atUs)
{
    return atUs + (KeptKeys::ttlOf(atUs) == 0 ? 0 : KeptKeys::kMaxTtlSeconds);
}

/// Without announcements, the members know the time only from entries, and so need them often.
qint64 Replica::clockIntervalMs()
{
    if (m_world.machine.keptKeys() == nullptr || timed().aheadUs)
        return m_options.clockEveryMs;
    const qint64 nextUs = std::min(m_world.machine.nextExpiryUs(), m_v3.nextExpiryUs());
    const qint64 leftMs = (nextUs - leaderClockUs()) / 1'000;
    return std::clamp(leftMs / kClockEntriesPerTtl, m_options.clockEveryMs, kMaxClockIntervalMs);
}

} // namespace qd::store
