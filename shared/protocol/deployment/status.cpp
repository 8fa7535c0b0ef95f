// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/load_balancer.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_fault.h"
#include "shared/protocol/deployment/plan.h"

namespace qd::deploy {
namespace {

using kube::integerAt;
using kube::stringAt;

QString conditionText(const QJsonObject &object, const QString &type)
{
    return stringAt(kube::findCondition(object, type), "message");
}

Status podStatus(const QJsonObject &pod)
{
    const QString phase = stringAt(pod, "status.phase");
    if (kube::isPodReady(pod) || phase == u"Succeeded")
        return {Status::Done, "Ready"};

    const kube::PodFault fault = kube::faultOf(pod);
    if (!fault.isCurrent) {
        const QString gated = conditionText(pod, "PodScheduled");
        return gated.isEmpty() ? Status{Status::Waiting, "Starting"}
                               : Status{Status::Failing, gated};
    }
    const auto bad = phase == u"Failed" ? Status::Failed : Status::Failing;
    if (fault.container.name.isEmpty())
        return {bad, fault.message};
    if (fault.kind == kube::PodFault::Crash || fault.kind == kube::PodFault::Memory)
        return {bad, exitText(fault.container)};
    return {bad, fault.reason + ": " + fault.message};
}

Status workloadStatus(const QJsonObject &object, const QString &kind)
{
    const QJsonObject status = kube::objectAt(object, "status");
    const bool isDaemon = kind == u"DaemonSet";
    const qint64 desired = isDaemon ? integerAt(status, "desiredNumberScheduled")
                                    : integerAt(object, "spec.replicas", 1);
    const qint64 ready = integerAt(status, isDaemon ? "numberReady" : "readyReplicas");
    const qint64 total = integerAt(status, isDaemon ? "currentNumberScheduled" : "replicas");
    const qint64 updated =
        integerAt(status, isDaemon ? "updatedNumberScheduled" : "updatedReplicas") +
        integerAt(object, "spec.updateStrategy.rollingUpdate.partition");
    if (integerAt(status, "observedGeneration") < integerAt(object, "metadata.generation"))
        return {Status::Waiting, "Starting"};
    if (kube::isConditionTrue(object, "ReplicaFailure"))
        return {Status::Failing, conditionText(object, "ReplicaFailure")};
    if (stringAt(kube::findCondition(object, "Progressing"), "status") == u"False")
        return {Status::Failing, conditionText(object, "Progressing")};
    if (updated < total && !kind.startsWith(u"Replica") &&
        stringAt(object, "spec.updateStrategy.type") != u"OnDelete")
        return {Status::Waiting, QStringLiteral("%1 of %2 pods updated").arg(updated).arg(total)};
    if (desired > 0 && kube::annotationOf(object, kube::composepod::kSucceeded).toInt() >= desired)
        return {Status::Done, "Complete"};
    const QString text = QStringLiteral("%1 of %2 ready").arg(ready).arg(desired);
    return {ready == desired ? Status::Done : Status::Waiting, text};
}

} // namespace

Status statusOf(const QJsonObject &object)
{
    const QString kind = stringAt(object, "kind");
    const QString version = stringAt(object, "apiVersion");
    if (!stringAt(object, "metadata.deletionTimestamp").isEmpty())
        return {Status::Waiting, "Terminating"};
    if (kind == u"Pod")
        return podStatus(object);
    if (kind == u"Job" && version == u"batch/v1") {
        if (kube::isConditionTrue(object, "Failed"))
            return {Status::Failed, conditionText(object, "Failed")};
        if (kube::isConditionTrue(object, "Complete"))
            return {Status::Done, "Complete"};
        if (kube::boolAt(object, "spec.suspend") &&
            !kube::annotationOf(object, "app.quarterdeck/stopped").isEmpty())
            return {Status::Done, "Stopped"}; // like a Deployment without replicas
        const bool isUp = kube::annotationOf(object, "quarterdeck/may-keep-running") == u"true" &&
                          integerAt(object, "status.ready") > 0;
        return {isUp ? Status::Done : Status::Waiting, "Running"};
    }
    if (!version.contains(u'.') && kube::valueAt(object, "spec.template").isObject())
        return workloadStatus(object, kind);
    if (kind == u"Service" && stringAt(object, "spec.type") == u"LoadBalancer" &&
        kube::arrayAt(object, "status.loadBalancer.ingress").isEmpty()) {
        const QString cause = conditionText(object, kube::kBalancerCondition);
        return {
            Status::Waiting, "No external address yet; " +
                                 (cause.isEmpty() ? "another Service may have its port" : cause)};
    }
    if (kind == u"PersistentVolumeClaim") { // it may stay pending until a pod uses it
        const QString phase = stringAt(object, "status.phase");
        return {phase == u"Lost" ? Status::Failing : Status::Done, phase};
    }
    if (kind == u"CustomResourceDefinition" && !kube::isConditionTrue(object, "Established"))
        return {Status::Waiting, "Not established"};
    if (!kube::findCondition(object, "Ready").isEmpty() && !kube::isConditionTrue(object, "Ready"))
        return {Status::Waiting, "Not ready: " + conditionText(object, "Ready")};
    return {Status::Done, "Applied"};
}

QString exitText(const kube::ContainerView &container)
{
    const kube::Termination end = container.lastEnd().value_or(kube::Termination());
    if (end.reason != u"OOMKilled")
        return container.name + QStringLiteral(" exited with code %1: ").arg(end.exitCode) +
               end.reason;
    if (container.memoryLimit.isEmpty())
        return container.name + " was killed because its node ran out of memory; it has no limit";
    const qint64 bytes = container.memoryLimit.toLongLong(); // Compose's limits have no unit
    return container.name + " ran out of memory; its limit is " +
           (bytes > 0 ? formatSize(bytes) : container.memoryLimit);
}

Status statusWithPods(const QJsonObject &object, const QList<QJsonObject> &pods)
{
    const Status own = statusOf(object);
    if (own.state == Status::Done)
        return own;
    for (const QJsonObject &pod : pods) {
        const Status cause = podStatus(pod);
        if (cause.state >= Status::Failing && stringAt(pod, "metadata.deletionTimestamp").isEmpty())
            return {std::max(own.state, Status::Failing), cause.text};
    }
    for (const QJsonObject &pod : pods) {
        const int port = kube::handoverOf(pod).value_or(kube::Handover()).port;
        if (own.state == Status::Waiting && port > 0 && !kube::isPodReady(pod) &&
            stringAt(pod, "status.phase") == u"Running" &&
            stringAt(pod, "metadata.deletionTimestamp").isEmpty() &&
            !containersOf(pod).value(0).contains(u"readinessProbe"))
            return {own.state, QStringLiteral("Not yet serving on port %1").arg(port)};
    }
    return own;
}

} // namespace qd::deploy
