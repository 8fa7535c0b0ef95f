// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

namespace qd::kube::kubelet {

/// Whether all of a pod's Services show it as terminating, and none has another pod to serve it.
/// Clients then wait for the pod to stop. Otherwise, a full drain delays nobody.
bool hasLeftWithoutSuccessor(const std::vector<ObjectPtr> &slices, const QString &pod);

/// Whether a pod's network may block new connections before the pod has stopped. No hook may need
/// it, nor any of the node's pods.
bool mayBlockClients(const QJsonObject &pod, const QList<QJsonObject> &nodePods);

} // namespace qd::kube::kubelet
