// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/node_lookup.h"
#include "shared/async/task.h"
#include "shared/protocol/api/methods/network.h"

namespace qd::network {

class Overlay;

/// Implements network.test.
class Reachability : public QObject {
public:
    using Probes = api::Items<api::NetworkProbe>;
    using Done = std::function<void(const Result<Probes> &)>;

    /// The number of pairs grows with the square, so a larger cluster is tested node by node.
    static constexpr qsizetype kMaxAllPairsNodes = 40;

    Reachability(control::NodeLookup nodes, control::EventSink &events);

    /// The running overlay, which must outlive this object, or why there is none.
    void setOverlay(Result<const Overlay *> overlay) { m_overlay = std::move(overlay); }
    /// Probes every other node. Concurrent callers share one round of probes.
    void testFromHere(Done done);
    /// Has every node do that. A node that cannot gives failed probes with the cause.
    void testAll(const Done &done);

private:
    Task<Probes> probeOthers();
    void reportFailures(const Probes &probes);
    QList<api::NetworkProbe> failedProbes(const control::Member &sender, const Error &error) const;

    control::NodeLookup m_nodes;
    control::EventSink &m_events;
    Result<const Overlay *> m_overlay = nullptr;
    QList<Done> m_waiting;
    QStringList m_unreachable; ///< in the previous round
};

} // namespace qd::network
