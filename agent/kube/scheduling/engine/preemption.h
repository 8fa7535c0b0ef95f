// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/scheduling/engine/choice.h"

namespace qd::kube::scheduling {

/// A node on which a pod will fit once pods of lower priority have left it.
struct Preemption {
    QString nodeName;               ///< empty: there is none
    std::vector<ObjectPtr> victims; ///< without those that are terminating already
};

/// Prefers the node with the fewest violations of disruption budgets, and then with the least
/// important victims. The node `nominated`, if any, wins whenever it is possible. The ledger is
/// left as it was.
Preemption planPreemption(
    const Object &pod, const PodNeeds &needs, const QString &nominated, Ledger &ledger,
    const State &state);

} // namespace qd::kube::scheduling
