// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/drain.h"

#include "agent/kube/kubelet/engine/launch_plan.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/node_role.h"

namespace qd::kube::kubelet {

bool hasLeftWithoutSuccessor(const std::vector<ObjectPtr> &slices, const QString &pod)
{
    QSet<QString> own, served;
    for (const ObjectPtr &slice : slices) {
        const QString service = slice->labels.value("kubernetes.io/service-name");
        for (const QJsonObject &endpoint : objectsAt(slice->json, "endpoints")) {
            if (stringAt(endpoint, "targetRef.name") == pod)
                own += service;
            if (boolAt(endpoint, "conditions.serving", true) &&
                !boolAt(endpoint, "conditions.terminating"))
                served += service;
        }
    }
    return !own.isEmpty() && !own.intersects(served);
}

std::chrono::milliseconds ingressFollowTime(const State &state)
{
    // A worker sees only its own Node. The only ingress of a single voter follows the same cache.
    const auto &nodes = state.all(Kind::Node);
    const bool isAlone =
        nodes.size() == 1 && nodes.begin()->second->labels.contains(kControlPlaneLabel);
    return std::chrono::milliseconds(isAlone ? 15 : 100);
}

bool mayBlockClients(const QJsonObject &pod, const QList<QJsonObject> &nodePods)
{
    for (const char *list : {"spec.initContainers", "spec.containers"}) {
        for (const QJsonObject &container : objectsAt(pod, list)) {
            if (!objectAt(container, "lifecycle.preStop").isEmpty())
                return false;
        }
    }
    const QString service = composepod::serviceOf(pod);
    const auto isGuest = [&](const QJsonObject &other) {
        return stringAt(other, "metadata.namespace") == stringAt(pod, "metadata.namespace") &&
               composepod::optionsOf(other).value(u"networkOf") == service;
    };
    return !boolAt(pod, "spec.hostNetwork") && !composepod::optionsOf(pod).contains(u"networkOf") &&
           std::ranges::none_of(nodePods, isGuest);
}

bool mayReleaseNetworkLast(const QJsonObject &pod)
{
    return planPodSandbox(pod, {}).ports.isEmpty() &&
           valueAt(pod, "metadata.finalizers").toArray().isEmpty();
}

} // namespace qd::kube::kubelet
