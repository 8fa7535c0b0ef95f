// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/ledger.h"
#include "agent/kube/scheduling/engine/sites.h"

#include <array>

namespace qd::kube::scheduling {

/// A pod's parsed requirements.
struct PodNeeds {
    NodeConstraints constraints;
    Footprint footprint;
    QList<CountedRule> rules;
    VolumeNeeds volumes = {}; ///< depends on other objects, so it is set before each choice
    SiteNeeds sites = {};     ///< likewise

    static PodNeeds of(const Object &pod, Ledger &ledger);
};

struct NodeChoice {
    QString nodeName; ///< empty: no node is feasible
    /// Why that node won, or "0/3 nodes are available: ...".
    QString explanation;
};

/// What chooseNode() found for each node. For the next pod with the same needs, controller and
/// policy, it examines only the nodes that have changed.
struct RankedNode {
    quint64 version = 0; ///< NodeAccount::version
    bool isFeasible = false;
    std::array<double, 8> scores{};
};
using Ranking = std::vector<RankedNode>;

/// Filters the nodes and ranks the feasible ones. Of equal nodes, the first by name wins.
NodeChoice chooseNode(
    const Object &pod, const PodNeeds &needs, const Ledger &ledger, fleet::Policy policy,
    Ranking *ranking = nullptr);
/// Whether one of the ledger's nodes passes the filters.
bool fitsOn(
    const Object &pod, const PodNeeds &needs, const Ledger &ledger, const NodeAccount &node);

} // namespace qd::kube::scheduling
