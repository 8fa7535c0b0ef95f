// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kinds {

extern const Kind kDisruptionBudget;

struct BudgetCounts {
    qint64 expected = 0;
    qint64 desired = 0;
    qint64 healthy = 0;

    qint64 allowed() const { return expected > 0 ? std::max<qint64>(0, healthy - desired) : 0; }
};

/// The budgets that select the pod.
std::vector<ObjectPtr> budgetsOf(const State &state, const Object &pod);
/// From the pods themselves, so it does not wait for the budget's status.
BudgetCounts countBudget(const State &state, const Object &budget);
/// Why the pod may not be evicted now; empty if it may.
QString evictionObstacle(const State &state, const Object &pod);

} // namespace qd::kube::kinds
