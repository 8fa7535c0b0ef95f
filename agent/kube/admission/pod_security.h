// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/admission/field.h"

/// Pod Security admission: the levels that a namespace's labels ask for. Pure.
namespace qd::kube::admission {

struct PodSecurityVerdict {
    QString denial; ///< `violates PodSecurity "baseline:latest": ...`; empty if the write may go on
    QStringList warnings;
};

/// Enforces and warns for a Pod; only warns for an object with a pod template. `previous` is empty
/// for a new object.
PodSecurityVerdict checkPodSecurity(
    const StringMap &namespaceLabels, const QJsonObject &object, const QJsonObject &previous);

/// The warnings for a change of a namespace's enforced level, about its existing pods.
QStringList warnAboutExistingPods(
    const QJsonObject &ns, const QJsonObject &previous, const QList<QJsonObject> &pods);

/// Validates the pod-security.kubernetes.io labels of a namespace.
void checkPodSecurityLabels(const Field &labels, const StringMap &previous);

} // namespace qd::kube::admission
