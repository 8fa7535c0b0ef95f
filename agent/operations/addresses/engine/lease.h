// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/random.h"
#include "shared/protocol/api/methods/addresses.h"

#include <QSet>
#include <map>

namespace qd::addresses {

/// A holder may renew an address in the kernel for this long after it has requested the votes.
inline constexpr qint64 kRenewalWindowMs = 400;
inline constexpr quint32 kKernelLifetimeSeconds = 1;
/// The kernel checks lifetimes at most once a second, on a coarse timer.
inline constexpr qint64 kMaxKernelLingerMs = 2100;
/// How long a vote binds its voter: until the address has certainly left a silent holder.
inline constexpr qint64 kVoteMs = kRenewalWindowMs + kMaxKernelLingerMs;

/// To outlast the restart of an agent, a holder has every voter reserve its addresses. It may then
/// give them a longer lifetime, for this long after its request.
inline constexpr qint64 kKeepWindowMs = 1'000;
inline constexpr quint32 kKeptLifetimeSeconds = 12;
/// The kernel's timer is coarser for a longer lifetime.
inline constexpr qint64 kMaxKeptLingerMs = 1000 * kKeptLifetimeSeconds + 2'000;
inline constexpr qint64 kReservationMs = kKeepWindowMs + kMaxKeptLingerMs;

/// One voter's votes, in memory. It votes for one claimant of an address at a time.
class Arbiter {
public:
    /// `voters` is sorted. `allowed` has the addresses of which `node` is a candidate.
    api::AddressLeaseReply vote(
        const QString &node, const api::AddressLease &request, const QSet<QString> &allowed,
        const QStringList &voters, qint64 nowMs);
    /// The node that is renewing the address; empty if there is none.
    QString renewerOf(const QString &address, qint64 nowMs) const;
    /// That node, or else the one that has reserved the address.
    QString holderOf(const QString &address, qint64 nowMs) const;
    /// Those in the store, where a new or restarted voter finds them. Each counts from the time at
    /// which this voter has first seen it, so no clocks are compared.
    void setReservations(const QList<api::AddressReservation> &stored, qint64 nowMs);
    /// Whether it has expired, or its node has ended it.
    bool hasEnded(const QString &reservation, qint64 nowMs) const;

private:
    struct Vote {
        QString node;
        qint64 session = 0;
        qint64 sequence = 0;
        qint64 castMs = 0;
        bool isHeld = false;
    };
    struct Bidder {
        qint64 session = 0;
        qint64 heardMs = 0;
        qint64 yieldsUntilMs = 0;
        QStringList wanted; ///< in its latest bid
    };
    struct Reservation {
        api::AddressReservation stored;
        qint64 untilMs = 0;
    };
    /// Of the nodes that have reserved the address, one that is not `except`; or else empty.
    QString reserverOf(const QString &address, qint64 nowMs, const QString &except = {}) const;
    void noteBidder(
        const QString &node, const api::AddressLease &request, const QSet<QString> &allowed,
        qint64 nowMs);
    bool yields(const QString &node, const QString &address, qint64 nowMs) const;

    std::map<QString, Vote> m_votes;               ///< by address
    std::map<QString, Bidder> m_bidders;           ///< by node
    std::map<QString, Reservation> m_reservations; ///< by ID
    QStringList m_voters;
    /// After a start or a change of the voters, there may be a holder that this voter does not
    /// know. Until then, it only confirms holders.
    qint64 m_opensMs = 0;
};

/// One node's claims. It holds an address while a quorum of the voters keeps voting for it.
class Claimant {
public:
    explicit Claimant(quint64 seed);

    /// Releases all other addresses, so the caller must first remove those from the kernel.
    void setWanted(const QSet<QString> &addresses);
    /// While it is false, the requests end this node's reservations, including those of an earlier
    /// run. So it must be true whenever the kernel may have, or may get, an address's long
    /// lifetime.
    void setKeeps(bool keeps) { m_keeps = keeps; }
    /// Implies setKeeps(true). The request that releases the addresses can then end the reservation
    /// too, before any voter has reported it.
    void noteReservation(const QString &id);
    qint64 nextRequestMs() const;
    /// Send it to all voters.
    api::AddressLease takeRequest(qint64 nowMs);
    /// Returns whether a lease has begun or was extended.
    bool noteReply(
        const QString &voter, qint64 sequence, const api::AddressLeaseReply &reply, qint64 nowMs);
    /// The address may be added to the kernel, or renewed there, only before this time.
    qint64 renewableUntilMs(const QString &address) const;
    /// Whether so many voters have refused to renew it that the others are no quorum. A reply that
    /// is late or lost is no refusal.
    bool isRefused(const QString &address) const;

private:
    static constexpr qint64 kLongAgo = std::numeric_limits<qint64>::min() / 2;
    struct Claim {
        qint64 wonMs = kLongAgo; ///< when the latest request that got a quorum was made
        qint64 releasedIn = 0;   ///< the latest request that left it out; earlier votes are void
        qint64 refusedMs = kLongAgo; ///< when the latest renewal that was refused was requested
    };
    struct Round {
        qint64 sentMs = 0;
        QStringList held;
        QMap<QString, api::AddressLeaseReply> replies; ///< by voter
    };
    /// A bid for the addresses that this node does not hold. It is brief, because the votes of a
    /// minority block other claimants.
    struct Bid {
        qint64 sequence = 0;
        qint64 endMs = kLongAgo;
    };
    void noteRefusals(const Round &round, const api::AddressLeaseReply &reply);
    void shortenBid(const Round &round, const api::AddressLeaseReply &reply, qint64 nowMs);

    SeededRandom m_random;
    qint64 m_session;
    qint64 m_sequence = 0;
    std::map<QString, Claim> m_claims;
    std::map<qint64, Round> m_rounds; ///< by sequence
    Bid m_bid;
    qint64 m_nextBidMs = kLongAgo;
    qint64 m_lastRequestMs = kLongAgo;
    bool m_keeps = true;
    QString m_lastReservation;
    QSet<QString> m_reservations; ///< that voters have reported since the last request
    bool m_hasSpareVotes = false; ///< to release when the bid ends
};

} // namespace qd::addresses
