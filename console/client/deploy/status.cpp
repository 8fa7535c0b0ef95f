// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/deploy/deploy.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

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
    const auto bad = phase == u"Failed" ? Status::Failed : Status::Failing;
    for (const QJsonObject &container : kube::objectsAt(pod, "status.initContainerStatuses") +
                                            kube::objectsAt(pod, "status.containerStatuses")) {
        const QString reason = stringAt(container, "state.waiting.reason");
        const QJsonObject end = kube::objectAt(
            container, reason == u"CrashLoopBackOff" ? "lastState.terminated" : "state.terminated");
        const qint64 exitCode = integerAt(end, "exitCode");
        const QString exit = QStringLiteral(" exited with code %1: ").arg(exitCode);
        if (exitCode != 0)
            return {bad, stringAt(container, "name") + exit + stringAt(end, "reason")};
        if (!reason.isEmpty() && reason != u"ContainerCreating" && reason != u"PodInitializing")
            return {bad, reason + ": " + stringAt(container, "state.waiting.message")};
    }
    const QString why = stringAt(pod, "status.message") + conditionText(pod, "PodScheduled");
    return why.isEmpty() && bad != Status::Failed ? Status{Status::Waiting, "Starting"}
                                                  : Status{bad, why};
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
        const bool isUp = kube::annotationOf(object, "quarterdeck/may-keep-running") == u"true" &&
                          integerAt(object, "status.ready") > 0;
        return {isUp ? Status::Done : Status::Waiting, "Running"};
    }
    if (!version.contains(u'.') && kube::valueAt(object, "spec.template").isObject())
        return workloadStatus(object, kind);
    if (kind == u"Service" && stringAt(object, "spec.type") == u"LoadBalancer" &&
        kube::arrayAt(object, "status.loadBalancer.ingress").isEmpty())
        return {Status::Waiting, "No external address yet; another Service may have its port"};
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

Task<Status> diagnose(kubeclient::Client client, QJsonObject object)
{
    const Status own = statusOf(object);
    const auto selector = kube::podSelectorOf(object);
    if (own.state == Status::Done || !selector || stringAt(object, "kind") == u"Service")
        co_return own;
    kubeclient::Request request;
    request.path = kube::resourceOf(kube::Kind::Pod).path(stringAt(object, "metadata.namespace"));
    request.add("labelSelector", selector->toString());
    request.add("limit", "50");
    const auto page = co_await client.send(request);
    if (!page)
        co_return Status{own.state, own.text + "; cannot read the pods: " + page.error().text()};
    for (const QJsonObject &pod : kube::objectsAt(page->object, "items")) {
        const Status cause = podStatus(pod);
        if (cause.state >= Status::Failing && stringAt(pod, "metadata.deletionTimestamp").isEmpty())
            co_return Status{std::max(own.state, Status::Failing), cause.text};
    }
    co_return own;
}

} // namespace qd::deploy
