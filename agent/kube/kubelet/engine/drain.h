// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/state.h"

#include <chrono>

namespace qd::kube::kubelet {

/// Whether all of a pod's Services show it as terminating, and none has another pod to serve it.
/// Clients then wait for the pod to stop. Otherwise, a full drain delays nobody.
bool hasLeftWithoutSuccessor(const std::vector<ObjectPtr> &slices, const QString &pod);

/// For the ingress of each node to follow the endpoints. One that takes longer fails to connect,
/// and then holds the request.
std::chrono::milliseconds ingressFollowTime(const State &state);

/// Whether a pod's network may block new connections before the pod has stopped. No hook may need
/// it, nor any of the node's pods.
bool mayBlockClients(const QJsonObject &pod, const QList<QJsonObject> &nodePods);

/// Whether a deleted pod's network may outlast its object. The kernel takes long to remove a link,
/// which a successor need not wait for, unless the pod has ports of the node.
bool mayReleaseNetworkLast(const QJsonObject &pod);

} // namespace qd::kube::kubelet
