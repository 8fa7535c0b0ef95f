// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/index.h"
#include "agent/kube/controllers/engine/plan.h"
#include "agent/kube/controllers/engine/work_queue.h"

/// The controllers. Each is a pure function from the state to a plan.
namespace qd::kube::controllers {

struct Input {
    const State &state;
    const Index &index;
    qint64 nowMs = 0; ///< since 1970
    /// Why the API rejected a creation or a pod's deletion in the previous plan for this work.
    std::optional<Notice> podFailure;
    QString rootCa = {}; ///< PEM; empty if it is not known
};

Plan reconcile(const Input &input, const Work &work);
/// The work that a change causes. `selections` is the result of Index::apply().
std::vector<Work>
workFor(const State &state, const Change &change, const std::vector<Key> &selections);

/// For these, plan.subject is not null.
void reconcileReplicaSet(const Input &input, Plan &plan);
void reconcileDeployment(const Input &input, Plan &plan);
void reconcileDaemonSet(const Input &input, Plan &plan);
void reconcileJob(const Input &input, Plan &plan);
void reconcileJobPod(const Input &input, Plan &plan);
void reconcileNamespace(const Input &input, Plan &plan);
void reconcileStatefulSet(const Input &input, Plan &plan);
void reconcileCronJob(const Input &input, Plan &plan);
void reconcileClaim(const Input &input, Plan &plan);
void reconcileVolume(const Input &input, Plan &plan);
void reconcileDisruptionBudget(const Input &input, Plan &plan);
void reconcileResourceQuota(const Input &input, Plan &plan);
void reconcileDefinition(const Input &input, Plan &plan);
void reconcileLoadBalancer(const Input &input, Plan &plan);
void collectGarbage(const Input &input, Plan &plan);
/// For these, plan.subject is null if the Service does not exist.
void reconcileEndpointSlices(const Input &input, const Key &service, Plan &plan);
void reconcileEndpoints(const Input &input, const Key &service, Plan &plan);

/// These add the work that a change to an object of another kind causes.
void addStorageWork(const State &state, const Change &change, std::vector<Work> &work);
void addAccountingWork(const State &state, const Change &change, std::vector<Work> &work);
void addLoadBalancerWork(const State &state, const Change &change, std::vector<Work> &work);

/// Whether a Job is still going to count its pods.
bool isCountingPods(const ObjectPtr &job);
/// Whether the garbage collector may have to act on the object.
bool needsCollection(const State &state, const Object &object);

} // namespace qd::kube::controllers
