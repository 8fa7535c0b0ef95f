// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/ledger.h"

namespace qd::kube::scheduling {

/// A pod's parsed requirements.
struct PodNeeds {
    NodeConstraints constraints;
    Footprint footprint;
    QList<CountedRule> rules;
    VolumeNeeds volumes = {}; ///< depends on other objects, so it is set before each choice

    static PodNeeds of(const Object &pod, Ledger &ledger);
};

struct NodeChoice {
    QString nodeName; ///< empty: no node is feasible
    /// Why that node won, or "0/3 nodes are available: ...".
    QString explanation;
};

/// Filters the nodes and ranks the feasible ones. Of equal nodes, the first by name wins.
NodeChoice
chooseNode(const Object &pod, const PodNeeds &needs, const Ledger &ledger, fleet::Policy policy);
/// Whether one of the ledger's nodes passes the filters.
bool fitsOn(
    const Object &pod, const PodNeeds &needs, const Ledger &ledger, const NodeAccount &node);

} // namespace qd::kube::scheduling
