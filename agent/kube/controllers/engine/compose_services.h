// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/reconcile.h"

/// Docker's behaviour for the ReplicaSets and Jobs of Compose services. Other workloads are not
/// affected. It is decided here because only a node knows an image's VOLUMEs, and because it must
/// also reach running pods without replacing them.
namespace qd::kube::controllers {

/// The replicas that have succeeded and stay ended, even if their pods are gone.
qint64 succeededReplicas(const Input &input, const Object &set);
/// Adds a new pod's restart rule, and the claims and host name that its predecessor was given.
QJsonObject withServiceState(const State &state, const Plan &plan, QJsonObject pod);
/// Gives the subject's existing pods their claims and restart rule. It adds only to an empty plan,
/// so that a refused claim holds up nothing else.
void maintainServicePods(const Input &input, Plan &plan);

} // namespace qd::kube::controllers
