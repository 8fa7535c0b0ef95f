// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/model/quorum_status.h"

#include <QCborMap>
#include <QString>
#include <optional>

namespace qd::session {

/// Which of the replicated state that a client has read may be out of date, and by how much.
/// Ages are lower bounds in seconds. The default value means that everything is current.
struct Staleness {
    enum class Cause { None, NoQuorum, Disconnected };

    Cause cause = Cause::None; ///< anything but None makes all state stale
    qint64 seconds = 0;
    QuorumStatus status; ///< the last report of the connected node

    bool isTotal() const { return cause != Cause::None; }
    bool isAny() const { return isTotal() || !status.silentNodes.isEmpty(); }
    /// The age of state that `nodeId` reports, or nothing if it is current. An empty ID stands for
    /// state that belongs to no node.
    std::optional<qint64> ageOf(const QString &nodeId) const;

    bool operator==(const Staleness &) const = default;
};

/// "12 s", "3 min", "5 h", "2 d"
QString durationText(qint64 seconds);
/// "last known 12 s ago", or "last known" for an age below one second.
QString lastKnownText(qint64 seconds);
/// "node-1 reaches 1 of 3 voters. The last known state is at least 12 s old."
QString noQuorumDetail(const Staleness &staleness);

/// Adds `stale`, `staleReason` and `staleSeconds` to a reply and to each of its rows that is stale.
/// Rows are the values of `unit` and `entry`, and the elements of `items`, `rows` and `children`.
QCborMap markStale(QCborMap reply, const Staleness &staleness);

} // namespace qd::session
