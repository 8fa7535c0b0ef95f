// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/node_admission.h"

#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/runtime_class.h"
#include "agent/kube/kubelet/engine/pressure.h"
#include "agent/kube/scheduling/engine/pod_needs.h"
#include "shared/formats/kube/quantity.h"

#include <algorithm>

namespace qd::kube::kubelet {
namespace {

struct NodeUsage {
    QMap<QString, qint64> amounts; ///< by resource; CPU in millicores
    QList<scheduling::HostPort> ports;
};

NodeUsage nodeUsageOf(const QList<QJsonObject> &pods)
{
    NodeUsage usage;
    for (const QJsonObject &pod : pods) {
        const auto footprint = scheduling::Footprint::of(pod);
        usage.amounts["pods"] += 1;
        usage.amounts["cpu"] += footprint.requests.cpu;
        usage.amounts["memory"] += footprint.requests.memory;
        for (const auto &[name, amount] : footprint.otherRequests.asKeyValueRange())
            usage.amounts[name] += amount;
        usage.ports += footprint.hostPorts;
    }
    return usage;
}

Result<void> checkAmounts(const NodeUsage &own, const NodeUsage &used, const QJsonObject &supply)
{
    for (const auto &[name, requested] : own.amounts.asKeyValueRange()) {
        const qint64 capacity = name == u"cpu" ? milliOf(supply[name]) : unitsOf(supply[name]);
        if (requested == 0 || !supply.contains(name) ||
            requested + used.amounts.value(name) <= capacity)
            continue;
        return fail(
            "OutOf" + name,
            QStringLiteral(
                "Node didn't have enough resource: %1, requested: %2, used: %3, capacity: %4")
                .arg(name)
                .arg(requested)
                .arg(used.amounts.value(name))
                .arg(capacity));
    }
    return {};
}

} // namespace

bool needsAdmission(const QJsonObject &pod)
{
    if (isStaticPodUid(stringAt(pod, "metadata.uid")))
        return false;
    if (stringAt(pod, "status.startTime").isEmpty()) // later, the kubelet sets the condition too
        return !isConditionTrue(pod, "PodScheduled");
    return std::ranges::none_of(
        objectsAt(pod, "status.initContainerStatuses") + objectsAt(pod, "status.containerStatuses"),
        [](const QJsonObject &status) { return status.contains(u"containerID"); });
}

Result<void>
checkNodeFit(const QJsonObject &pod, const QJsonObject &node, const QList<QJsonObject> &others)
{
    const NodeUsage own = nodeUsageOf({pod});
    const NodeUsage used = nodeUsageOf(others);
    if (isEvictable(pod)) // Kubernetes would evict others for a critical pod
        QD_TRY(checkAmounts(own, used, objectAt(node, "status.allocatable")));
    if (!scheduling::NodeConstraints::of(objectAt(pod, "spec"))
             .selects(scheduling::NodeTraits::of(node)))
        return fail(
            "NodeAffinity",
            "Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector");
    if (std::ranges::find_first_of(own.ports, used.ports, &scheduling::HostPort::conflictsWith) !=
        own.ports.end())
        return fail(
            "NodePorts", "Predicate NodePorts failed: node(s) didn't have free ports for the "
                         "requested pod ports");
    return {};
}

Result<void> checkRuntimeHandler(const QJsonObject &pod)
{
    const QString name = stringAt(pod, "spec.runtimeClassName");
    const QString handler = annotationOf(pod, kinds::kRuntimeHandlerAnnotation);
    if (name.isEmpty() || handler == u"runc")
        return {};
    return fail(
        "FailedCreatePodSandBox", "Failed to create pod sandbox: no runtime for \"" +
                                      (handler.isEmpty() ? name : handler) +
                                      "\" is configured; all pods run with runc");
}

bool needsSelinuxLabel(const QJsonObject &pod, const QJsonObject &container)
{
    const QJsonObject options = valueAt(container, "securityContext.seLinuxOptions")
                                    .toObject(objectAt(pod, "spec.securityContext.seLinuxOptions"));
    return !options.isEmpty() && stringAt(options, "type") != u"spc_t" &&
           !boolAt(container, "securityContext.privileged");
}

} // namespace qd::kube::kubelet
