// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/engine/lease.h"

#include "agent/store/raft/check.h"

#include <algorithm>

namespace qd::addresses {
namespace {

constexpr qint64 kRenewalIntervalMs = 250;
constexpr qint64 kBidIntervalMs = 600;
/// For the remaining voters, once a quorum has replied.
constexpr qint64 kBidGraceMs = 30;
constexpr qint64 kBidJitterMs = 80;
/// Another candidate bids at least twice in this time.
constexpr qint64 kYieldMs = 2'000;

} // namespace

api::AddressLeaseReply Arbiter::vote(
    const QString &node, const api::AddressLease &request, const QSet<QString> &allowed,
    const QStringList &voters, qint64 nowMs)
{
    if (std::exchange(m_voters, voters) != voters)
        m_opensMs = nowMs + kVoteMs;
    const QStringList claimed = request.held + request.wanted;
    const auto isOwn = [&](const Vote &vote) {
        return vote.node == node && vote.session == request.session;
    };
    std::erase_if(m_votes, [&](const auto &entry) {
        const Vote &vote = entry.second;
        return nowMs >= vote.castMs + kVoteMs ||
               (isOwn(vote) && vote.sequence < request.sequence && !claimed.contains(entry.first));
    });
    noteBidder(node, request, allowed, nowMs);
    api::AddressLeaseReply reply{voters, {}, kBidIntervalMs};
    for (auto &[id, reservation] : m_reservations) {
        if (reservation.stored.node != node || nowMs >= reservation.untilMs)
            continue;
        if (request.ended.contains(id))
            reservation.untilMs = nowMs;
        else
            reply.reservations.append(id);
    }
    for (qsizetype i = 0; i < claimed.size(); ++i) {
        const QString &address = claimed.at(i);
        if (!allowed.contains(address))
            continue;
        const bool isHeld = i < request.held.size();
        if (!isHeld &&
            (yields(node, address, nowMs) || !reserverOf(address, nowMs, node).isEmpty()))
            continue;
        const auto cast = m_votes.find(address);
        if (cast != m_votes.end() && !isOwn(cast->second)) {
            const Vote &other = cast->second; // a mere bidder will soon win or withdraw
            reply.retryMs =
                std::min(reply.retryMs, other.isHeld ? other.castMs + kVoteMs - nowMs : 0);
        } else if (!isHeld && nowMs < m_opensMs) {
            reply.retryMs = std::min(reply.retryMs, m_opensMs - nowMs);
        } else if (cast == m_votes.end() || cast->second.sequence < request.sequence) {
            QD_INVARIANT(cast == m_votes.end() || isOwn(cast->second), "a vote has one claimant");
            m_votes[address] = {node, request.session, request.sequence, nowMs, isHeld};
            reply.granted.append(address);
        }
    }
    return reply;
}

void Arbiter::noteBidder(
    const QString &node, const api::AddressLease &request, const QSet<QString> &allowed,
    qint64 nowMs)
{
    std::erase_if(
        m_bidders, [nowMs](const auto &each) { return nowMs >= each.second.heardMs + kYieldMs; });
    Bidder &bidder = m_bidders.try_emplace(node, Bidder{request.session, 0, 0, {}}).first->second;
    if (bidder.session != request.session)
        bidder = {request.session, 0, nowMs + kYieldMs, {}};
    bidder.heardMs = nowMs;
    if (!request.wanted.isEmpty()) // between its bids, a claimant withdraws them
        bidder.wanted = request.wanted;
    bidder.wanted.removeIf([&](const QString &address) {
        return !allowed.contains(address) || request.obstacles.contains(address);
    });
}

/// An agent that has just restarted leaves an address to another bidder. Otherwise it could win
/// back what it has handed over, before it can serve it again.
bool Arbiter::yields(const QString &node, const QString &address, qint64 nowMs) const
{
    const auto isSuccessor = [&](const auto &each) {
        return nowMs >= each.second.yieldsUntilMs && each.second.wanted.contains(address);
    };
    return nowMs < m_bidders.at(node).yieldsUntilMs && reserverOf(address, nowMs) != node &&
           std::ranges::any_of(m_bidders, isSuccessor);
}

QString Arbiter::renewerOf(const QString &address, qint64 nowMs) const
{
    const auto cast = m_votes.find(address);
    const bool isFresh = cast != m_votes.end() && cast->second.isHeld &&
                         nowMs < cast->second.castMs + kKernelLifetimeSeconds * 1000;
    return isFresh ? cast->second.node : QString();
}

QString Arbiter::holderOf(const QString &address, qint64 nowMs) const
{
    const QString renewer = renewerOf(address, nowMs);
    return renewer.isEmpty() ? reserverOf(address, nowMs) : renewer;
}

void Arbiter::setReservations(const QList<api::AddressReservation> &stored, qint64 nowMs)
{
    const auto before = std::exchange(m_reservations, {});
    for (const api::AddressReservation &each : stored) {
        const auto known = before.find(each.id);
        m_reservations[each.id] =
            known == before.end() ? Reservation{each, nowMs + kReservationMs} : known->second;
    }
}

bool Arbiter::hasEnded(const QString &reservation, qint64 nowMs) const
{
    const auto found = m_reservations.find(reservation);
    return found != m_reservations.end() && nowMs >= found->second.untilMs;
}

QString Arbiter::reserverOf(const QString &address, qint64 nowMs, const QString &except) const
{
    for (const auto &[id, each] : m_reservations) {
        if (nowMs < each.untilMs && each.stored.node != except &&
            each.stored.addresses.contains(address))
            return each.stored.node;
    }
    return {};
}

Claimant::Claimant(quint64 seed)
    : m_random(seed)
    , m_session(qint64(m_random.next() >> 12))
{
}

void Claimant::setWanted(const QSet<QString> &addresses)
{
    if (std::erase_if(m_claims, [&](const auto &each) { return !addresses.contains(each.first); }) >
        0)
        m_hasSpareVotes = true;
    for (const QString &address : addresses)
        m_claims.try_emplace(address, Claim{kLongAgo, m_sequence});
}

void Claimant::noteReservation(const QString &id)
{
    m_keeps = true;
    m_lastReservation = id;
}

qint64 Claimant::nextRequestMs() const
{
    qint64 next = m_hasSpareVotes ? std::min(m_bid.endMs, m_nextBidMs) : m_nextBidMs;
    for (const auto &[address, claim] : m_claims) {
        if (m_lastRequestMs < claim.wonMs + kVoteMs)
            next = std::min(next, m_lastRequestMs + kRenewalIntervalMs);
    }
    return next;
}

api::AddressLease Claimant::takeRequest(qint64 nowMs)
{
    api::AddressLease request{m_session, ++m_sequence, {}, {}, {}};
    if (!m_lastReservation.isEmpty())
        m_reservations += m_lastReservation;
    if (!m_keeps)
        request.ended = m_reservations.values();
    m_reservations.clear();
    m_lastRequestMs = nowMs;
    std::erase_if(m_rounds, [nowMs](const auto &each) {
        return nowMs >= each.second.sentMs + kRenewalWindowMs;
    });
    m_rounds[m_sequence].sentMs = nowMs;
    if (nowMs >= m_bid.endMs && std::exchange(m_hasSpareVotes, false)) {
        m_nextBidMs = std::max(m_nextBidMs, nowMs + qint64(m_random.below(kBidJitterMs)));
    } else if (nowMs >= m_nextBidMs) {
        m_bid = {m_sequence, nowMs + kRenewalWindowMs};
        m_nextBidMs = nowMs + kBidIntervalMs;
    }
    for (auto &[address, claim] : m_claims) {
        // "Held" must stay true for as long as a reply counts.
        if (nowMs + kRenewalWindowMs < claim.wonMs + kVoteMs)
            request.held.append(address);
        else if (nowMs < claim.wonMs + kVoteMs || nowMs < m_bid.endMs)
            request.wanted.append(address);
        else
            claim.releasedIn = m_sequence;
    }
    m_rounds[m_sequence].held = request.held;
    return request;
}

bool Claimant::noteReply(
    const QString &voter, qint64 sequence, const api::AddressLeaseReply &reply, qint64 nowMs)
{
    const auto found = m_rounds.find(sequence);
    if (found == m_rounds.end() || nowMs >= found->second.sentMs + kRenewalWindowMs ||
        !reply.voters.contains(voter))
        return false;
    Round &round = found->second;
    round.replies.insert(voter, reply);
    m_reservations += QSet(reply.reservations.begin(), reply.reservations.end());
    if (sequence == m_bid.sequence)
        shortenBid(round, reply, nowMs);
    noteRefusals(round, reply);
    bool isExtended = false;
    for (const QString &address : reply.granted) {
        const auto claim = m_claims.find(address);
        if (claim == m_claims.end() || sequence <= claim->second.releasedIn)
            continue;
        // Only voters that agree on the set of voters form a quorum.
        const auto votes =
            std::count_if(round.replies.cbegin(), round.replies.cend(), [&](const auto &each) {
                return each.voters == reply.voters && each.granted.contains(address);
            });
        qint64 &wonMs = claim->second.wonMs;
        if (votes > reply.voters.size() / 2 && wonMs < round.sentMs) {
            wonMs = round.sentMs;
            isExtended = true;
        }
        m_hasSpareVotes = m_hasSpareVotes || nowMs >= wonMs + kVoteMs;
    }
    return isExtended;
}

void Claimant::noteRefusals(const Round &round, const api::AddressLeaseReply &reply)
{
    for (const QString &address : round.held) {
        const auto claim = m_claims.find(address);
        const auto refusals = std::ranges::count_if(round.replies, [&](const auto &each) {
            return each.voters == reply.voters && !each.granted.contains(address);
        });
        if (claim != m_claims.end() && 2 * refusals >= reply.voters.size())
            claim->second.refusedMs = std::max(claim->second.refusedMs, round.sentMs);
    }
}

void Claimant::shortenBid(const Round &round, const api::AddressLeaseReply &reply, qint64 nowMs)
{
    if (round.replies.size() <= reply.voters.size() / 2)
        return;
    m_bid.endMs = std::min(m_bid.endMs, nowMs + kBidGraceMs);
    qint64 waitMs = kBidIntervalMs;
    for (const api::AddressLeaseReply &each : round.replies)
        waitMs = std::min(waitMs, each.retryMs);
    m_nextBidMs = nowMs + std::max(waitMs, kBidGraceMs) + qint64(m_random.below(kBidJitterMs));
}

qint64 Claimant::renewableUntilMs(const QString &address) const
{
    const auto claim = m_claims.find(address);
    return claim == m_claims.end() ? kLongAgo : claim->second.wonMs + kRenewalWindowMs;
}

bool Claimant::isRefused(const QString &address) const
{
    const auto claim = m_claims.find(address);
    return claim != m_claims.end() && claim->second.refusedMs > claim->second.wonMs;
}

} // namespace qd::addresses
