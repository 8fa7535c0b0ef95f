// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/methods/doctor.h"
#include "shared/protocol/model/node.h"

/// Which nodes are examined together, and what each of them probes. Pure.
namespace qd::doctor {

inline constexpr qsizetype kMaxGroupNodes = 32;
/// Each group contains up to this many voters, so that every node probes their ports.
inline constexpr qsizetype kMaxSharedVoters = 7;
/// Each probe pod probes the next ones in a ring. In a small cluster, that is all pairs.
inline constexpr qsizetype kMaxPodPeers = 6;
/// A Service picks an endpoint for each connection.
inline constexpr int kServiceConnections = 4;

enum class Check { Agents, Ports, Clocks, Disks, PodNetwork, Mtu, Services, Dns, Health };

struct Probe {
    Check check = Check::Ports;
    qsizetype peer = -1; ///< its index in the group
    api::ProbeTarget target;
    api::ProbeOutcome outcome = {};
};

struct ClockOffset {
    qint64 us = 0;            ///< ahead of the client's clock
    qint64 uncertaintyUs = 0; ///< half the round trip
};

/// What is known of one node.
struct Examination {
    Node node;
    Result<ClockOffset> clock = {}; ///< an error: the agent did not respond
    Result<api::NodeInspection> inspection = {};
    Result<QList<Probe>> probes = {};

    /// Null unless it is attached.
    const api::ProbePod *pod() const
    {
        return inspection && !inspection->pod.id.isEmpty() ? &inspection->pod : nullptr;
    }
};
using Group = QList<Examination>;

/// Splits `selected` into groups, with the nodes that are not ready first. Voters come from `all`.
QList<Group> makeGroups(const QList<Node> &all, QList<Node> selected);

/// The probes of the node at `index`, whose inspection has succeeded.
QList<Probe> planProbes(const Group &group, qsizetype index);

} // namespace qd::doctor
