// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/mesh/engine/endpoints.h"
#include "agent/network/mesh/engine/mtu_search.h"
#include "agent/network/mesh/engine/table.h"

namespace qd::mesh {

/// What a node remembers about a peer across restarts.
struct KnownPath {
    QString peer;     ///< its address
    QString endpoint; ///< the last one that worked
    QString relay;    ///< an address; empty: none
    int mtu = kDeviceMtu;
    bool isLan = false;
    bool isEntry = false;         ///< this node returns its replies to visitors through the peer
    bool returnsVisitors = false; ///< the peer reports the same of this node
    QD_FIELDS(peer, endpoint, relay, mtu, isLan, isEntry, returnsVisitors)
    bool operator==(const KnownPath &) const = default;
};

/// The endpoints of the peers that a node reaches directly, by their addresses.
using DirectLinks = QMap<QString, QString>;

struct Probe {
    Ipv4 target = 0; ///< a member's address or link address
    int size = 0;    ///< 0: small
};

/// What the device needs for one peer.
struct PeerPlan {
    QString publicKey;
    Ipv4 address = 0;
    Ipv4 relay = 0;
    int mtu = kDeviceMtu;
    QString lastEndpoint; ///< for a device that has none
    bool isEntry = false;

    bool operator==(const PeerPlan &) const = default;
};

/// Chooses the endpoint, relay and MTU for each peer. Pure. It counts rounds of probes and not
/// time, so an agent that was stalled does not take working links for lost.
class Paths {
public:
    /// A link is down after this many probes in a row without a reply.
    static constexpr int kMaxMissed = 4;
    /// WireGuard repeats a handshake only every 5 seconds.
    static constexpr int kRoundsPerEndpoint = 6;

    struct Round {
        QList<Probe> probes;
        QMap<Ipv4, QString> dials; ///< endpoints to set, by the peer's address
    };

    /// `known` applies to new peers only.
    void setPeers(const QList<Member> &peers, const QList<KnownPath> &known);
    /// Call it once a second.
    Round nextRound(const Surroundings &around);

    void noteReply(const Probe &probe, qint64 roundTripUs);
    void noteReport(Ipv4 from, const DirectLinks &links, bool returnsVisitors = false);
    /// Anybody on the LAN can send one, so it affects only links that are down.
    void noteBeacon(const QString &publicKey, const QString &ip);
    /// The endpoint in use, which WireGuard takes from the peer's last packet.
    void noteEndpoint(Ipv4 peer, const QString &endpoint);

    QList<PeerPlan> plan() const;
    QList<KnownPath> known() const;
    DirectLinks directLinks() const;
    TablePlan tablePlan() const;
    /// Whether a lost peer may have a new address on this LAN.
    bool needsBeacon() const;
    QString site(const Member &self) const;
    QList<MeshLink> rows(const Member &self) const;

private:
    /// The replies to one kind of probe.
    struct Liveness {
        int missed = 0;
        bool hasReplied = false;
        // At first, it is neither.
        bool isUp() const { return hasReplied && !isDown(); }
        bool isDown() const { return missed > kMaxMissed; }
    };
    struct Link {
        Member peer;
        KnownPath path;
        Liveness direct;
        Liveness endToEnd;
        MtuSearch search;
        std::optional<DirectLinks> report;
        QString beacon;
        QString unconfirmed; ///< an endpoint in use, until the next reply
        QStringList tried;   ///< since the link went down, the most recent last
        int dwell = 0;       ///< rounds until the next endpoint may be tried
        int lanTrials = 0;
        QList<qint64> roundTripsUs;

        qint64 roundTripUs() const;
    };

    QStringList candidates(const Link &link, const Surroundings &around) const;
    QString nextEndpoint(Link &link, const Surroundings &around) const;
    QString nextLanTrial(Link &link, const Surroundings &around) const;
    QString chooseRelay(const Link &link) const;
    Ipv4 chooseEntry(const Surroundings &around) const;

    QMap<Ipv4, Link> m_links;
    quint64 m_roundsWithoutEntry = 0; ///< in a row
    quint64 m_portChanges = 0;
};

} // namespace qd::mesh
