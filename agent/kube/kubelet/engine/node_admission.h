// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/formats/kube/json.h"

/// The checks that a node makes of a pod that no scheduler has placed.
namespace qd::kube::kubelet {

/// The detail of an error that fails its pod for good.
inline const QString kRejected = QStringLiteral("rejected");

/// False for a pod that has had a container, a static pod, and one that a scheduler has just bound.
bool needsAdmission(const QJsonObject &pod);

/// Whether the pod fits on the Node beside `others`. The error's code is the Kubernetes reason.
/// Resources that the Node does not list are not checked.
Result<void>
checkNodeFit(const QJsonObject &pod, const QJsonObject &node, const QList<QJsonObject> &others);

/// Fails if the pod's RuntimeClass is not known to mean runc.
Result<void> checkRuntimeHandler(const QJsonObject &pod);

/// Whether the container asks for an SELinux label that would restrict it.
bool needsSelinuxLabel(const QJsonObject &pod, const QJsonObject &container);

} // namespace qd::kube::kubelet
