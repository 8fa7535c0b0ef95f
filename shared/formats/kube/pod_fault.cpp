// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/pod_fault.h"

#include "shared/formats/kube/pod.h"

namespace qd::kube {
namespace {

std::optional<Termination> terminationAt(const QJsonObject &status, std::string_view path)
{
    if (!valueAt(status, path).isObject())
        return std::nullopt;
    const QJsonObject end = objectAt(status, path);
    return Termination{
        integerAt(end, "exitCode"), stringAt(end, "reason"), stringAt(end, "message")};
}

PodFault faultOfContainer(const ContainerView &container)
{
    const QString &waiting = container.waitingReason;
    const bool isStarting =
        waiting.isEmpty() || waiting == u"ContainerCreating" || waiting == u"PodInitializing";
    if (!isStarting && !container.isBackingOff())
        return {
            waiting.contains(u"Image") ? PodFault::Image : PodFault::CannotStart, true, waiting,
            container.waitingMessage, container};

    // "Unknown" is the end of a run whose node has restarted. A container that exits with 0 is at
    // fault only if it must be started again and again.
    const Termination end = container.lastEnd().value_or(Termination());
    const bool isKilled = end.reason == u"OOMKilled";
    const bool hasFailed = end.exitCode != 0 || isKilled || end.reason == u"Error";
    if (end.reason == u"Unknown" || (!hasFailed && !container.isBackingOff()))
        return {};
    return {
        isKilled ? PodFault::Memory : PodFault::Crash, container.ended || container.isBackingOff(),
        end.reason, end.message, container};
}

} // namespace

QList<ContainerView> containerViewsOf(const QJsonObject &pod)
{
    const auto specs = objectsAt(pod, "spec.initContainers") + objectsAt(pod, "spec.containers");
    QList<ContainerView> views;
    for (const QJsonObject &status : objectsAt(pod, "status.initContainerStatuses") +
                                         objectsAt(pod, "status.containerStatuses")) {
        ContainerView view{
            .name = stringAt(status, "name"),
            .image = stringAt(status, "image"),
            .memoryLimit = {},
            .isReady = boolAt(status, "ready"),
            .isRunning = valueAt(status, "state.running").isObject(),
            .restarts = integerAt(status, "restartCount"),
            .waitingReason = stringAt(status, "state.waiting.reason"),
            .waitingMessage = stringAt(status, "state.waiting.message"),
            .ended = terminationAt(status, "state.terminated"),
            .endedBefore = terminationAt(status, "lastState.terminated")};
        for (const QJsonObject &spec : specs) {
            if (stringAt(spec, "name") != view.name)
                continue;
            view.image = valueAt(spec, "image").toString(view.image);
            view.memoryLimit = stringAt(spec, "resources.limits.memory");
        }
        views += view;
    }
    return views;
}

PodFault faultOf(const QJsonObject &pod)
{
    // How the containers of a deleted or evicted pod end says nothing about its workload.
    const QString phase = stringAt(pod, "status.phase");
    if (phase == u"Succeeded" || !stringAt(pod, "metadata.deletionTimestamp").isEmpty())
        return {};
    const QString reason = stringAt(pod, "status.reason");
    const PodFault stopped{PodFault::Stopped, true, reason, stringAt(pod, "status.message")};
    if (reason == u"Evicted" || (phase == u"Failed" && !reason.isEmpty()))
        return stopped;

    const bool isReady = isPodReady(pod);
    PodFault worst;
    for (const ContainerView &container : containerViewsOf(pod)) {
        const PodFault fault = faultOfContainer(container);
        // In an unready pod, the past of a ready container is not the cause.
        if ((isReady || !container.isReady) &&
            std::pair(fault.isCurrent, fault.kind) > std::pair(worst.isCurrent, worst.kind))
            worst = fault;
    }
    if (worst.isCurrent)
        return worst;
    if (phase == u"Failed")
        return stopped;

    const QJsonObject scheduled = findCondition(pod, QStringLiteral("PodScheduled"));
    if (stringAt(scheduled, "reason") == u"Unschedulable")
        return {PodFault::Unschedulable, true, "Unschedulable", stringAt(scheduled, "message")};
    return worst;
}

} // namespace qd::kube
