// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/controllers/engine/reconcile.h"

/// The controllers' part of shared/formats/kube/handover.h.
namespace qd::kube::controllers {

/// Whether a Deployment with the strategy Recreate starts each new pod before it stops an old one.
bool startsFirst(const State &state, const Object &deployment);
/// Whether a pod of the ReplicaSet `current` waits for room that a pod of `old` would free.
bool waitsForRoom(const Input &input, const Object &current, const Object &old);

/// Passes a Deployment's handover on to one of its ReplicaSets.
void passHandover(const QJsonObject &deployment, QJsonObject &set, bool isCurrent);
QJsonObject withHandover(const Object &set, QJsonObject pod);
/// Passes a ReplicaSet's handover on to its running pods. It adds only to an empty plan, so that a
/// refused write holds up nothing else.
void maintainHandovers(const Input &input, Plan &plan);

} // namespace qd::kube::controllers
