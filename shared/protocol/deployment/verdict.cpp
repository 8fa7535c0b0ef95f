// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/compose_pod.h"
#include "shared/protocol/deployment/steps.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

/// Many programs exit once or twice until their database accepts connections.
constexpr int kMaxCrashes = 3;
/// With Docker's back-off, these take about as long.
constexpr int kMaxComposeCrashes = 8;
/// For a pod that cannot be scheduled or created.
constexpr qint64 kMaxFailingMs = 60'000;

/// How long the condition has held; negative if it does not.
qint64 heldFor(bool holds, qint64 &sinceMs, qint64 nowMs)
{
    if (!holds || sinceMs == 0 || sinceMs > nowMs)
        sinceMs = holds ? nowMs : 0;
    return holds ? nowMs - sinceMs : -1;
}

} // namespace

Observation observe(const QJsonObject &stored, const QList<QJsonObject> &pods)
{
    Observation seen{nameOf(stored), statusWithPods(stored, pods)};
    for (const QJsonObject &pod : pods) {
        if (stringAt(pod, "status.phase") == u"Succeeded" ||
            !stringAt(pod, "metadata.deletionTimestamp").isEmpty())
            continue;
        const QList<QJsonObject> statuses = containerStatusesOf(pod);
        const QList<kube::ContainerView> containers = kube::containerViewsOf(pod);
        for (qsizetype i = 0; i < containers.size(); ++i) {
            const kube::ContainerView &container = containers[i];
            const bool isDown =
                (container.ended && container.ended->exitCode != 0) || container.isBackingOff();
            const int crashes = int(container.restarts) + int(isDown);
            if (crashes > seen.crashes || (seen.pod.isEmpty() && !container.isReady))
                seen = {seen.name, seen.status, crashes, exitText(container), pod, statuses[i]};
        }
    }
    return seen;
}

Result<bool> judge(Execution &run, QList<Observation> &seen, qint64 settleMs, qint64 nowMs)
{
    std::ranges::stable_sort(seen, std::greater(), [](const Observation &each) {
        return std::pair(each.status.state, each.crashes);
    });
    QStringList causes;
    int crashes = 0;
    int mostCrashes = 0;
    bool isStarting = false;
    for (const Observation &each : std::as_const(seen)) {
        const bool hasRestarted = each.crashes > 0 && each.status.state < Status::Failing;
        if (each.status.state != Status::Done)
            causes += each.name + ": " + (hasRestarted ? each.crash : each.status.text);
        crashes += each.crashes;
        mostCrashes = std::max(mostCrashes, each.crashes);
        isStarting = isStarting || (each.status.state == Status::Waiting && each.crashes == 0 &&
                                    !each.pod.isEmpty());
    }
    Wait &wait = run.wait;
    const Observation worst = seen.value(0);
    // A container can crash and restart between two observations.
    const bool hasCrashed =
        std::exchange(wait.crashes, crashes) < crashes && wait.readySinceMs != 0;
    if (hasCrashed && causes.isEmpty())
        causes += worst.name + ": " + worst.crash;
    if (isStarting)
        wait.excusedCrashes = mostCrashes;
    const qint64 readyMs = heldFor(causes.isEmpty(), wait.readySinceMs, nowMs);
    const qint64 failingMs = heldFor(
        worst.status.state == Status::Failing && worst.crashes == 0 && !isStarting,
        wait.failingSinceMs, nowMs);
    if (causes.isEmpty())
        return readyMs >= settleMs;
    const int maxCrashes =
        kube::composepod::serviceOf(worst.pod).isEmpty() ? kMaxCrashes : kMaxComposeCrashes;
    const bool isHopeless =
        worst.crashes - wait.excusedCrashes >= maxCrashes || failingMs >= kMaxFailingMs;
    if (worst.status.state == Status::Failed ||
        (isHopeless && run.deployment.options.rollsBack && !run.isRollingBack()))
        return fail(kUnhealthy, causes.first());
    if (nowMs >= run.deadlineMs)
        return fail(withoutRetry({code::deadline, "Timed out: " + causes.join("; ")}));
    return false;
}

} // namespace qd::deploy
