// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/drain.h"

namespace qd::kube::kubelet {

bool hasLeftWithoutSuccessor(const State &state, const Key &pod)
{
    QSet<QString> own, served;
    for (const ObjectPtr &slice : state.inNamespace(Kind::EndpointSlice, pod.ns)) {
        const QString service = slice->labels.value("kubernetes.io/service-name");
        for (const QJsonObject &endpoint : objectsAt(slice->json, "endpoints")) {
            if (stringAt(endpoint, "targetRef.name") == pod.name)
                own += service;
            if (boolAt(endpoint, "conditions.serving", true) &&
                !boolAt(endpoint, "conditions.terminating"))
                served += service;
        }
    }
    return !own.isEmpty() && !own.intersects(served);
}

} // namespace qd::kube::kubelet
