// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/pod_needs.h"

#include "shared/kube/pod.h"
#include "shared/kube/quantity.h"

#include <algorithm>

namespace qd::kube::scheduling {
namespace {

qint64 capped(qint64 amount)
{
    return std::clamp<qint64>(amount, 0, kMaxAmount);
}

/// `isTransient`: an init container, which has ended when the next container starts.
void addContainer(Footprint &footprint, const QJsonObject &container, bool isTransient)
{
    const QJsonObject requests = objectAt(container, "resources.requests");
    for (auto it = requests.begin(); it != requests.end(); ++it) {
        if (it.key() == u"cpu" || it.key() == u"memory")
            continue;
        const qint64 amount = capped(unitsOf(it.value()));
        qint64 &total = footprint.otherRequests[it.key()];
        total = isTransient ? std::max(total, amount) : capped(total + amount);
    }
    if (isTransient)
        return;
    for (const QJsonObject &port : objectsAt(container, "ports")) {
        const QString address = stringAt(port, "hostIP");
        if (const qint64 number = integerAt(port, "hostPort"); number > 0)
            footprint.hostPorts.append(HostPort{
                address == u"0.0.0.0" ? QString() : address,
                valueAt(port, "protocol").toString(QStringLiteral("TCP")), number});
    }
}

} // namespace

bool HostPort::conflictsWith(const HostPort &other) const
{
    return port == other.port && protocol == other.protocol &&
           (address.isEmpty() || other.address.isEmpty() || address == other.address);
}

Footprint Footprint::of(const QJsonObject &pod)
{
    const Resources requests = podRequests(pod);
    Footprint footprint;
    footprint.requests = {capped(requests.memoryBytes), capped(requests.cpuMillicores)};
    for (const QJsonObject &container : objectsAt(pod, "spec.containers"))
        addContainer(footprint, container, false);
    for (const QJsonObject &container : objectsAt(pod, "spec.initContainers"))
        addContainer(footprint, container, stringAt(container, "restartPolicy") != u"Always");
    return footprint;
}

} // namespace qd::kube::scheduling
