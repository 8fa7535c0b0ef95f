// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/reconcile.h"

/// What the workload controllers have in common.
namespace qd::kube::controllers {

/// Sizes Plan::cooldownMs: a workload of 10,000 pods is reconciled at most once a second.
inline constexpr qint64 kPodsPerCooldownMs = 10;

/// Adopts the orphans that match the subject's selector, and releases what no longer matches.
/// Returns true if it planned any of that; the caller then waits for the next reconcile.
bool claimDependents(const Input &input, Plan &plan);
/// The ReplicaSets that a Deployment controls, oldest first.
std::vector<ObjectPtr> replicaSetsOf(const State &state, const Object &deployment);

/// Whether the pod has been ready for `minReadyMs`. If only time is missing, requeues the plan.
bool isAvailable(const Input &input, const PodInfo &pod, qint64 minReadyMs, Plan &plan);

struct PodCounts {
    qint64 active = 0;
    qint64 ready = 0;
    qint64 available = 0;
    qint64 terminating = 0;
};
/// Of a ReplicaSet or ReplicationController.
PodCounts countPods(const Input &input, const Object &owner, Plan &plan);

/// Puts the pods first whose loss matters least.
void sortForDeletion(std::vector<const PodInfo *> &pods, qint64 availableIfReadySinceMs);

} // namespace qd::kube::controllers
