// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/limit_shares.h"

#include "agent/kube/scheduling/engine/pod_needs.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kubelet {

LimitShares limitSharesOf(const QJsonObject &pod, const QString &resource)
{
    LimitShares limits;
    qint64 offset = 0;
    const auto add = [&](const QJsonObject &container, bool keepsRunning) {
        const qint64 amount = std::min(
            unitsOf(objectAt(container, "resources.limits").value(resource)),
            scheduling::kMaxAmount);
        if (amount <= 0)
            return;
        limits.shares.append({stringAt(container, "name"), offset, amount});
        limits.total = std::max(limits.total, offset + amount);
        offset += keepsRunning ? amount : 0;
    };
    for (const QJsonObject &container : objectsAt(pod, "spec.initContainers"))
        add(container, stringAt(container, "restartPolicy") == u"Always");
    for (const QJsonObject &container : objectsAt(pod, "spec.containers"))
        add(container, true);
    return limits;
}

} // namespace qd::kube::kubelet
