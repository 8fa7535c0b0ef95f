// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/deletion_steps.h"
#include "agent/store/replica/replica.h"
#include "agent/store/v2/kept_keys.h"
#include "shared/base/bytes.h"

namespace qd::store {

using namespace raft;

namespace {

/// Two wall clocks that differ by less tell the same date.
constexpr qint64 kSameDateUs = 500'000;

/// Precedes a forwarded v3 request. A v2 request begins with its kind, which is smaller.
constexpr char kV3Forward = 0x7f;

Result<void> tooLate()
{
    return fail(
        code::unknownOutcome, QStringLiteral("the outcome of the write is unknown: too many writes "
                                             "were applied since it was first sent"));
}

} // namespace

void Replica::write(const WriteRequest &request, qint64 timeoutMs, EventHandler done)
{
    Pending pending;
    pending.request = request;
    pending.done = std::move(done);
    submit(std::move(pending), timeoutMs);
}

void Replica::submit(Pending pending, qint64 timeoutMs)
{
    quint64 id = 0;
    while (id == 0 || m_pending.contains(id))
        id = m_world.random.next();
    if (m_space.isCritical() && !isLeader()) {
        // It would not hear what comes of it.
        refuse(
            pending,
            {code::noSpace, QStringLiteral("disk full: this member has no space left"), {}, {}});
        return;
    }
    pending.deadlineMs = m_world.clock.monotonicMs() + timeoutMs;
    pending.since = m_applied;
    Pending &kept = m_pending.emplace(id, std::move(pending)).first->second;
    if (m_raft && !m_failed)
        route(id, kept);
    if (m_options.faults.acknowledgeWhenProposed && isLeader() && m_pending.contains(id) &&
        kept.done) {
        finish(std::move(m_pending.at(id).done), Event{});
        m_pending.erase(id);
    }
    wake();
}

void Replica::read(const GetRequest &request, qint64 timeoutMs, EventHandler done)
{
    if (m_options.faults.readLocalState) {
        finish(std::move(done), m_world.machine.get(request));
        return;
    }
    Reading reading;
    reading.request = request;
    reading.done = std::move(done);
    reading.deadlineMs = m_world.clock.monotonicMs() + timeoutMs;
    m_readings.emplace(++m_lastRead, std::move(reading));
    askReads();
    wake();
}

void Replica::defer(std::function<void()> what)
{
    m_deferred.push_back(std::move(what));
    wake();
}

void Replica::finish(EventHandler done, Result<Event> result)
{
    defer([done = std::move(done), result = std::move(result)]() mutable {
        done(std::move(result));
    });
}

void Replica::refuse(Pending &pending, Error error)
{
    if (!pending.v3Done)
        return finish(std::move(pending.done), fail(std::move(error)));
    defer([done = std::move(pending.v3Done), error = std::move(error)] { done(fail(error)); });
}

void Replica::change(const std::vector<MembershipChange> &changes, Done done)
{
    const auto index = m_raft->proposeMembership(changes);
    if (!index) {
        Error error = index.error();
        error.detail.insert(QStringLiteral("leader"), QString::number(m_raft->leader(), 16));
        defer([done = std::move(done), error] { done(fail(error)); });
        return;
    }
    m_changing[*index] = {m_raft->term(), std::move(done)};
    wake();
}

void Replica::transferLeadership(NodeId to, Transferred done)
{
    endTransfer(fail(code::conflict, QStringLiteral("another leadership transfer has started")));
    const NodeId next = to == kNobody ? m_raft->successor() : to;
    Result<void> begun =
        next == kNobody && isLeader()
            ? fail(code::nodeUnreachable, QStringLiteral("there is no other voter"))
            : m_raft->transferLeadership(next);
    m_transferred = std::move(done);
    if (!begun)
        endTransfer(fail(begun.error()));
    else if (next == m_options.raft.id)
        endTransfer(next);
    wake();
}

void Replica::noteTransfer()
{
    if (!m_transferred)
        return;
    if (!isLeader() && m_raft->leader() != kNobody)
        endTransfer(m_raft->leader());
    else if (isLeader() && m_raft->transferTarget() == kNobody)
        endTransfer(fail(
            code::deadline,
            QStringLiteral("the leadership transfer timed out; this member remains the leader")));
}

void Replica::endTransfer(const Result<NodeId> &result)
{
    if (!m_transferred)
        return;
    defer([done = std::exchange(m_transferred, {}), result] { done(result); });
}

void Replica::campaign()
{
    m_raft->campaign();
    wake();
}

/// When another member leads, everything that waits goes to it at once. Whether the old one
/// committed it does not matter: an id is applied once.
void Replica::noteLeader()
{
    if (m_raft->leader() == m_leader && m_raft->term() == m_leaderTerm)
        return;
    m_leaderChanges += m_raft->leader() != kNobody && m_raft->leader() != m_leader ? 1 : 0;
    if (m_leader != kNobody)
        m_leaderlessSinceMs = m_world.clock.monotonicMs();
    const bool hasLed = m_leader == m_options.raft.id;
    m_leader = m_raft->leader();
    m_leaderTerm = m_raft->term();
    m_leaderSinceUs = m_leader == kNobody ? 0 : m_world.clock.wallUs();
    noteFollowers();
    handOverClock(hasLed);
    for (auto &[id, pending] : m_pending)
        pending.sent = false;
    for (auto &[context, reading] : m_readings)
        reading.asked = reading.index != 0;
    if (!isLeader()) {
        m_commits.lost();
        for (auto &[index, changing] : m_changing) {
            defer([done = std::move(changing.done)] {
                done(fail(
                    code::unknownOutcome,
                    QStringLiteral(
                        "the leader changed before the membership change was committed")));
            });
        }
        m_changing.clear();
    }
    if (m_leader != kNobody) {
        routeAll();
        askReads();
    }
}

void Replica::routeAll()
{
    for (auto at = m_pending.begin(); at != m_pending.end();) {
        const auto now = at++;
        if (!now->second.sent)
            route(now->first, now->second);
    }
}

/// Whether the ids of all writes since then are known (RequestWindow): else nobody can tell whether
/// one that is sent again has been applied already.
bool Replica::remembers(Index since) const
{
    const Index last = m_raft->log().lastIndex();
    return last < since || last - since < RequestWindow::kSize;
}

/// May end the request, which removes it.
void Replica::route(quint64 id, Pending &pending)
{
    const NodeId leader = m_raft->leader();
    // After a pause of this process, news of a leader can precede the tick that ends the request.
    // By then, another node may have taken over and undone the work that it belongs to.
    if (leader == kNobody || m_world.clock.monotonicMs() >= pending.deadlineMs)
        return;
    const bool isV3 = !pending.v3.isEmpty();
    if (isLeader()) {
        const auto proposed = pending.everSent && !remembers(pending.since) ? tooLate()
                              : isV3 ? proposeV3(id, pending.v3)
                                     : proposeWrite(id, pending.request);
        if (!proposed) {
            const QString &why = proposed.error().code;
            if (why == code::noLeader || (pending.everSent && why != code::unknownOutcome))
                return;
            refuse(pending, proposed.error());
            m_pending.erase(id);
            return;
        }
    } else {
        QByteArray payload;
        ByteWriter writer(payload);
        writer.number<quint64>(
            m_options.faults.sendAgainAsAnother ? id + quint64(pending.attempts) : id);
        writer.bytes(isV3 ? kV3Forward + pending.v3 : encodeRequest(pending.request));
        if (pending.everSent)
            writer.number<quint64>(pending.since);
        m_world.peers.send(leader, PeerKind::Forward, payload);
    }
    pending.sent = true;
    pending.everSent = true;
    ++pending.attempts;
    pending.sentMs = m_world.clock.monotonicMs();
}

/// Not while leadership is on its way to another member: the write follows it.
Result<void> Replica::findRoom() const
{
    if (m_raft->transferTarget() != kNobody)
        return {};
    const bool others =
        m_space.isMajorityLow(m_knownMembership, m_options.raft.id, m_world.clock.monotonicMs());
    if (!m_space.isLow() && !others)
        return {};
    return fail(
        code::noSpace,
        m_space.isLow()
            ? QStringLiteral("disk full: the leader's disk is nearly full")
            : QStringLiteral("disk full: too few members have free space to form a quorum"));
}

/// A deletion makes room, in the next snapshot, and takes little in the log: nearly full is no
/// reason to refuse it.
Result<void> Replica::findRoomToDelete() const
{
    const bool others = m_space.isMajorityCritical(
        m_knownMembership, m_options.raft.id, m_world.clock.monotonicMs());
    if (!m_space.isCritical() && !others)
        return {};
    return fail(code::noSpace, QStringLiteral("disk full: deletes are rejected too"));
}

bool Replica::isFull() const
{
    return keyBytes() > keyQuota();
}

/// Whether the store would hold more afterwards: what does not may go on while it is full, so that
/// locks and presences are renewed.
bool Replica::grows(const WriteRequest &request) const
{
    if (request.kind == WriteRequest::Kind::Delete || request.refresh)
        return false;
    GetRequest old;
    old.key = request.key;
    const auto there = m_world.machine.get(old);
    return request.kind == WriteRequest::Kind::Post || !there ||
           request.value.size() > there->node.value.size();
}

Result<void> Replica::proposeWrite(quint64 id, const WriteRequest &request)
{
    const auto room = findRoom();
    const bool isDeletion = isDeletionStep(request);
    if (!room && !isDeletion)
        return room;
    // A nearly full disk leaves almost no quota, so a deletion gets that of the cluster's own keys.
    const auto quota = findQuota(quotaFor(isDeletion ? QStringLiteral("/_qd/") : request.key));
    if (!quota && grows(request))
        return quota;
    if (room) // otherwise, findRoomToDelete() limits the log
        QD_TRY(findLogSpace(request.value.size()));
    trimHistory();
    if (const auto little = findRoomToDelete(); !room && !little)
        return little;
    if (!room) // as commitClock() has it: a deletion moves no time on while nobody can renew a key
        m_time.stand(m_world.clock.monotonicMs());
    Command command = timed();
    command.requestId = id;
    command.write = request;
    command.write.keepAlive = false;
    if (mayKeepAlive(request)) {
        if (m_world.machine.keptKeys()->covers(request, command.clockUs)) {
            m_keepAlive.queued.emplace_back(id, request);
            return {};
        }
        command.write.refresh = true;
        command.write.value.clear();
        command.expirationUs = KeptKeys::reservation(command.clockUs, *request.ttl);
    } else if (command.write.ttl) {
        // A time too far away to count is for ever in all but name.
        const qint64 seconds = std::clamp<qint64>(*command.write.ttl, 0, kEndOfTimeUs / 1'000'000);
        command.expirationUs =
            ordinaryExpiry(std::min(kEndOfTimeUs, command.clockUs + seconds * 1'000'000));
    }
    const auto index = m_raft->propose(encodeCommand(command));
    if (!index)
        return fail(index.error());
    m_commits.proposed(*index, m_world.clock.wallUs());
    ++m_proposals;
    return {};
}

void Replica::onForward(NodeId from, QByteArrayView payload)
{
    ByteReader reader(payload);
    const auto id = reader.number<quint64>();
    const QByteArrayView request = reader.view();
    const bool isNew = reader.atEnd();
    const Index since = isNew ? 0 : reader.number<quint64>();
    if (!reader.ok() || id == 0)
        return;
    const auto decoded = decodeRequest(request);
    Result<void> proposed = fail(code::noLeader, QStringLiteral("this member is not the leader"));
    if (decoded && isLeader())
        proposed = isNew || remembers(since) ? proposeWrite(id, *decoded) : tooLate();
    else if (request.startsWith(kV3Forward) && isLeader())
        proposed =
            isNew || remembers(since) ? proposeV3(id, request.sliced(1).toByteArray()) : tooLate();
    if (proposed)
        return;
    QByteArray answer;
    ByteWriter writer(answer);
    writer.number<quint64>(id);
    writer.text(proposed.error().code);
    writer.text(proposed.error().message);
    m_world.peers.send(from, PeerKind::Refused, answer);
}

/// It is sent again with the next tick, or at once when the leader changes. Only a leader that
/// takes no more has the last word, unless an earlier attempt may have come through;
/// and one that cannot tell any more whether it has.
void Replica::onRefused(QByteArrayView payload)
{
    ByteReader reader(payload);
    const auto waiting = m_pending.find(reader.number<quint64>());
    const QString why = reader.text();
    const QString sentence = reader.text();
    if (waiting == m_pending.end())
        return;
    Pending &pending = waiting->second;
    pending.sent = false;
    const bool takesNoMore = why == code::limit || why == code::noSpace || why == code::unsupported;
    const bool isLast = why == code::unknownOutcome || (takesNoMore && pending.attempts <= 1);
    if (!reader.ok() || !isLast)
        return;
    refuse(pending, {why, sentence, {}, {}});
    m_pending.erase(waiting);
}

void Replica::askReads()
{
    if (!m_raft || m_raft->leader() == kNobody)
        return;
    for (auto &[context, reading] : m_readings) {
        if (reading.asked)
            continue;
        reading.asked = true;
        reading.askedMs = m_world.clock.monotonicMs();
        m_raft->readIndex(context);
    }
}

void Replica::takeReads(const std::vector<Ready::Read> &reads)
{
    for (const auto &read : reads) {
        const auto at = m_readings.find(read.context);
        if (at == m_readings.end())
            continue;
        at->second.index = read.index;
        at->second.asked = read.index != 0; // refused: asked again with the next tick
    }
}

void Replica::answerReads()
{
    for (auto at = m_readings.begin(); at != m_readings.end();) {
        const auto now = at++;
        Reading &reading = now->second;
        const bool applied = reading.index <= m_applied || m_options.faults.readBeforeApplied;
        // As in route(): its caller would act on the state from before a pause.
        if (reading.index == 0 || !applied || m_world.clock.monotonicMs() >= reading.deadlineMs)
            continue;
        if (reading.done)
            finish(std::move(reading.done), m_world.machine.get(reading.request));
        else
            finishSharedRead(reading, {});
        m_readings.erase(now);
    }
}

/// Ends what has waited too long, and sends again what may have been lost on the way.
void Replica::expireRequests()
{
    const qint64 now = m_world.clock.monotonicMs();
    for (auto at = m_pending.begin(); at != m_pending.end();) {
        const auto current = at++;
        Pending &pending = current->second;
        if (now >= pending.deadlineMs) {
            ++m_failedWrites;
            const auto why =
                pending.everSent && !m_options.faults.callUnknownRefused
                    ? fail(
                          code::unknownOutcome,
                          QStringLiteral("the write was not confirmed in time"))
                    : fail(code::noLeader, QStringLiteral("the cluster has no leader"));
            refuse(pending, why.value());
            m_pending.erase(current);
        } else if (pending.sent && !isLeader() && now - pending.sentMs >= m_options.resendMs) {
            pending.sent = false;
        }
    }
    for (auto at = m_readings.begin(); at != m_readings.end();) {
        const auto current = at++;
        Reading &reading = current->second;
        if (now >= reading.deadlineMs) {
            ++m_failedReads;
            const auto why =
                fail(code::deadline, QStringLiteral("the read was not confirmed in time"));
            if (reading.done)
                finish(std::move(reading.done), why);
            else
                finishSharedRead(reading, why);
            m_readings.erase(current);
        } else if (
            reading.asked && reading.index == 0 && now - reading.askedMs >= m_options.resendMs) {
            reading.asked = false;
        }
    }
    routeAll();
    askReads();
}

/// The store's time, as this leader has it go on.
qint64 Replica::leaderClockUs()
{
    takeOverClock();
    const qint64 now = m_world.clock.monotonicMs();
    if (m_world.machine.isFrozen()) // rejected writes carry the time too
        m_time.stand(now);
    const qint64 us = m_time.hasBegun() ? m_time.at(now) : m_world.clock.wallUs();
    m_time.heard(std::max(us, m_clockUs), now);
    return m_time.at(now);
}

/// A command of now. It says where the calendar is, too, when this machine's wall clock tells
/// another date than the store's time does: after a rest of all members, or when it was set.
Command Replica::timed()
{
    Command command;
    command.clockUs = leaderClockUs();
    const qint64 ahead = m_world.clock.wallUs() - command.clockUs;
    if (qAbs(ahead - m_world.machine.aheadUs()) > kSameDateUs)
        command.aheadUs = ahead;
    return command;
}

/// Time passes for the store only through entries that carry the leader's.
void Replica::commitClock()
{
    const qint64 now = m_world.clock.monotonicMs();
    // Also on a follower, whose clock would otherwise jump ahead if it became the leader.
    if (!findRoom() || m_world.machine.isFrozen())
        return m_time.stand(now); // with the writes: who cannot renew a key does not lose it
    if (!isLeader())
        return;
    leaderClockUs(); // it goes on, also while nobody needs it
    if (now - m_lastClockMs < m_options.clockEveryMs ||
        !(m_world.machine.hasExpirations() || m_v3.hasLeases()))
        return;
    if (!endReservations() && now - m_lastClockMs < clockIntervalMs())
        return;
    m_lastClockMs = now;
    Command command = timed();
    command.type = CommandType::Sync;
    // A refused one is made up for by the next.
    if (const auto index = m_raft->propose(encodeCommand(command)))
        m_commits.proposed(*index, m_world.clock.wallUs());
}

} // namespace qd::store
