// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/config/paths.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/node/reconnect/lan_beacon.h"
#include "agent/node/reconnect/probe.h"

namespace qd::reconnect {

/// A node, and the members that it looks for.
struct Query {
    node::NodePaths paths;
    QString clusterName;
    QString address;
    security::Credentials credentials;
    QList<control::Member> wanted;
};

/// Where the wanted members' control port responds even to a node whose WireGuard key is refused.
Result<QStringList> hostsOutsideMesh(const Query &query);

/// Looks for the wanted machines on the LAN, at the user's hints, and outside the mesh. Returns
/// those that run as voters, of whichever cluster.
Task<QList<Sighting>> findVoters(Query query);

/// A running agent's part. While no node is lost or missing, it has no socket and no timer.
class Search final : public QObject {
public:
    struct Callbacks {
        std::function<Query()> query;
        std::function<void(const Sighting &)> found;
    };
    explicit Search(Callbacks callbacks);

    /// A lost node repeats findVoters(), after a pause that an election does not outlast.
    void setLost(bool isLost);
    /// Starts findVoters() without that pause.
    void searchNow();
    /// Responds to the queries of other nodes for the next minute.
    void stayFindable();

private:
    Callbacks m_callbacks;
    bool m_isLost = false;
    int m_rounds = 0;
    TaskHandle m_round;
    SingleShotTimer m_pause{[this] { searchNow(); }};
    std::unique_ptr<LanBeacon> m_beacon;
    SingleShotTimer m_closeBeacon{[this] { m_beacon.reset(); }, 60'000};
};

} // namespace qd::reconnect
