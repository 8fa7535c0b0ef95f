// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/admission/field.h"
#include "agent/kube/registry/engine/decision.h"

/// The admission steps for pods that depend on other objects. Both return warnings.
namespace qd::kube::registry {

/// Gives a new pod the token volume and the image pull secrets of its service account.
Result<QStringList> applyServiceAccount(const Inputs &in, QJsonObject &pod);

/// For a valid object of any kind. Fails with 403 if its namespace's level forbids a pod.
Result<QStringList> admitByPodSecurity(const Inputs &in, const QJsonObject &object);

/// Ephemeral containers can only be added, and only through their subresource.
void checkEphemeralChange(const admission::Field &pod, const QJsonObject &previous, bool mayAdd);

} // namespace qd::kube::registry
