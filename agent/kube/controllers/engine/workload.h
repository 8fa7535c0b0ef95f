// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/reconcile.h"

/// What the workload controllers have in common.
namespace qd::kube::controllers {

/// Sizes Plan::cooldownMs: a workload of 10,000 pods is reconciled at most once a second.
inline constexpr qint64 kPodsPerCooldownMs = 10;

inline const QString kRevisionHashLabel = QStringLiteral("controller-revision-hash");

/// Adopts the orphans that match the subject's selector, and releases what no longer matches.
/// Returns true if it planned any of that; the caller then waits for the next reconcile.
bool claimDependents(const Input &input, Plan &plan);
/// The objects of a kind that `owner` controls, oldest first.
std::vector<ObjectPtr> controlledBy(const State &state, const Object &owner, Kind kind);
/// Sets or removes the condition ReplicaFailure.
void reportReplicaFailure(const Input &input, bool isScaled, QJsonObject &json);
/// Negative unless the name is that of one of the StatefulSet's pods.
qint64 ordinalOf(const Object &set, const QString &podName);

/// The name of the ControllerRevision of a workload's current template.
QString revisionNameOf(const Object &workload);
/// Makes that revision the subject's latest, and deletes the unused ones beyond the history limit.
void recordRevision(const Input &input, Plan &plan);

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
