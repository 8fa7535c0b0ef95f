// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/pod.h"

#include "shared/formats/kube/quantity.h"

namespace qd::kube {
namespace {

/// Far above any node, and low enough that sums over all pods do not overflow.
constexpr qint64 kMaxRequest = qint64(1) << 47;

Resources requestsOf(const QJsonObject &container)
{
    const QJsonObject requests = objectAt(container, "resources.requests");
    return {
        std::min(milliOf(valueAt(requests, "cpu")), kMaxRequest),
        std::min(unitsOf(valueAt(requests, "memory")), kMaxRequest)};
}

Resources sumOf(const Resources &a, const Resources &b)
{
    return {
        std::min(a.cpuMillicores + b.cpuMillicores, kMaxRequest),
        std::min(a.memoryBytes + b.memoryBytes, kMaxRequest)};
}

Resources largerOf(const Resources &a, const Resources &b)
{
    return {std::max(a.cpuMillicores, b.cpuMillicores), std::max(a.memoryBytes, b.memoryBytes)};
}

bool isSidecarContainer(const QJsonObject &initContainer)
{
    return stringAt(initContainer, "restartPolicy") == QLatin1String("Always");
}

/// Why the container is waiting or has terminated; empty if it runs.
QString stateReason(const QJsonObject &status)
{
    const QJsonObject ended = objectAt(status, "state.terminated");
    if (ended.isEmpty())
        return stringAt(status, "state.waiting.reason");
    if (ended.contains(QLatin1String("reason")))
        return stringAt(ended, "reason");
    if (const qint64 signal = integerAt(ended, "signal"); signal != 0)
        return "Signal:" + QString::number(signal);
    return "ExitCode:" + QString::number(integerAt(ended, "exitCode"));
}

void addRestarts(PodSummary &summary, const QJsonObject &status)
{
    summary.restarts += integerAt(status, "restartCount");
    const QJsonValue finished = valueAt(status, "lastState.terminated.finishedAt");
    if (finished.isString())
        summary.lastRestartMs = std::max(summary.lastRestartMs, parseTime(finished.toString()));
}

/// Returns whether the pod is still initializing.
bool summarizeInitContainers(const QJsonObject &pod, PodSummary &summary)
{
    const QList<QJsonObject> specs = objectsAt(pod, "spec.initContainers");
    const QList<QJsonObject> statuses = objectsAt(pod, "status.initContainerStatuses");
    summary.containers += int(std::count_if(specs.begin(), specs.end(), isSidecarContainer));
    PodSummary all;
    for (qsizetype i = 0; i < statuses.size(); ++i) {
        const QJsonObject &status = statuses[i];
        const bool isSidecar = isSidecarContainer(specs.value(i));
        addRestarts(all, status);
        if (isSidecar) {
            addRestarts(summary, status);
            summary.readyContainers += boolAt(status, "ready") ? 1 : 0;
        }
        if (integerAt(status, "state.terminated.exitCode", -1) == 0 ||
            (isSidecar && boolAt(status, "started")))
            continue;
        const QString reason = stateReason(status);
        summary.status = reason.isEmpty() || reason == QLatin1String("PodInitializing")
                             ? QStringLiteral("Init:%1/%2").arg(i).arg(specs.size())
                             : "Init:" + reason;
        if (isConditionTrue(pod, "Initialized"))
            continue;
        summary.restarts = all.restarts;
        summary.lastRestartMs = all.lastRestartMs;
        return true;
    }
    return false;
}

void summarizeContainers(const QJsonObject &pod, PodSummary &summary)
{
    QString firstReason;
    bool anyRunning = false;
    for (const QJsonObject &status : objectsAt(pod, "status.containerStatuses")) {
        addRestarts(summary, status);
        if (firstReason.isEmpty())
            firstReason = stateReason(status);
        if (boolAt(status, "ready") && valueAt(status, "state.running").isObject()) {
            anyRunning = true;
            ++summary.readyContainers;
        }
    }
    if (firstReason == QLatin1String("Completed") && anyRunning)
        summary.status = isPodReady(pod) ? "Running" : "NotReady";
    else if (!firstReason.isEmpty())
        summary.status = firstReason;
}

} // namespace

bool isPodReady(const QJsonObject &pod)
{
    return isConditionTrue(pod, QStringLiteral("Ready"));
}

bool isPodTerminal(const QJsonObject &pod)
{
    const QString phase = stringAt(pod, "status.phase");
    return phase == QLatin1String("Succeeded") || phase == QLatin1String("Failed");
}

Resources podRequests(const QJsonObject &pod)
{
    Resources running;
    Resources initPeak;
    for (const QJsonObject &container : objectsAt(pod, "spec.initContainers")) {
        const Resources withSidecars = sumOf(running, requestsOf(container));
        initPeak = largerOf(initPeak, withSidecars);
        if (isSidecarContainer(container))
            running = withSidecars;
    }
    for (const QJsonObject &container : objectsAt(pod, "spec.containers"))
        running = sumOf(running, requestsOf(container));
    return largerOf(running, initPeak);
}

PodSummary summarizePod(const QJsonObject &pod)
{
    PodSummary summary;
    const QString reason = stringAt(pod, "status.reason");
    summary.status = reason.isEmpty() ? stringAt(pod, "status.phase") : reason;
    if (stringAt(findCondition(pod, "PodScheduled"), "reason") == QLatin1String("SchedulingGated"))
        summary.status = "SchedulingGated";
    summary.containers = int(arrayAt(pod, "spec.containers").size());
    if (!summarizeInitContainers(pod, summary))
        summarizeContainers(pod, summary);
    if (!valueAt(pod, "metadata.deletionTimestamp").isString())
        return summary;
    if (reason == QLatin1String("NodeLost"))
        summary.status = "Unknown";
    else if (!isPodTerminal(pod))
        summary.status = "Terminating";
    return summary;
}

} // namespace qd::kube
