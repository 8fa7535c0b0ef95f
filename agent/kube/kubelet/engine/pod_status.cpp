// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/pod_machine.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"

#include <algorithm>

namespace qd::kube::kubelet {
namespace {

constexpr int kStartErrorExitCode = 128;
constexpr int kLostExitCode = 137;

QJsonObject terminatedState(const Run &run)
{
    QJsonObject state{
        {"containerID", kContainerIdPrefix + run.id},
        {"exitCode", run.reason == u"StartError" ? kStartErrorExitCode : run.exitCode},
        {"reason", run.reason},
        {"startedAt", formatTime(run.startedMs > 0 ? run.startedMs : run.finishedMs)},
        {"finishedAt", formatTime(run.finishedMs)}};
    if (!run.message.isEmpty())
        state.insert(u"message", run.message);
    return {{"terminated", state}};
}

QJsonObject
podCondition(const char *type, bool isTrue, const QString &reason = {}, const QString &message = {})
{
    QJsonObject condition{{"type", type}, {"status", isTrue ? "True" : "False"}};
    if (!reason.isEmpty())
        condition.insert(u"reason", reason);
    if (!message.isEmpty())
        condition.insert(u"message", message);
    return condition;
}

/// Why the pod's readiness gates are closed; empty if they are open.
QString closedGates(const QJsonObject &pod)
{
    QStringList messages;
    for (const QJsonObject &gate : objectsAt(pod, "spec.readinessGates")) {
        const QString type = stringAt(gate, "conditionType");
        const QString status = stringAt(findCondition(pod, type), "status");
        if (status.isEmpty())
            messages += QStringLiteral(
                            "corresponding condition of pod readiness gate \"%1\" does not exist.")
                            .arg(type);
        else if (status != u"True")
            messages +=
                QStringLiteral("the status of pod readiness gate \"%1\" is not \"True\", but %2")
                    .arg(type, status);
    }
    return messages.join(u", ");
}

void setAddress(QJsonObject &status, const QString &field, const QString &ip)
{
    if (ip.isEmpty())
        return;
    status.insert(field, ip);
    status.insert(field + u's', QJsonArray{QJsonObject{{"ip", ip}}});
}

} // namespace

QJsonObject PodMachine::buildStatus() const
{
    const QString current = phase();
    QJsonObject status{
        {"phase", current},
        {"conditions", buildConditions(current)},
        {"startTime", formatTime(m_startMs)},
        {"qosClass", qosClass(m_pod)}};
    if (const qint64 generation = integerAt(m_pod, "metadata.generation"); generation > 0)
        status.insert(u"observedGeneration", generation);
    setAddress(status, "hostIP", m_seen.hostIp);
    setAddress(
        status, "podIP",
        isEnding() && m_seen.podIp.isEmpty() ? stringAt(m_status, "podIP") : m_seen.podIp);
    if (!m_failure.code.isEmpty()) {
        status.insert(u"reason", m_failure.code);
        status.insert(u"message", m_failure.message);
    }
    if (m_isRejected) // kubectl would show a waiting container instead of the reason
        return status;
    QJsonArray initStatuses;
    QJsonArray ephemeralStatuses;
    QMap<QString, QJsonObject> byName;
    for (const Slot &slot : m_slots) {
        if (slot.role == Role::App)
            byName.insert(slot.name(), containerStatus(slot));
        else if (slot.role == Role::Ephemeral)
            ephemeralStatuses.append(containerStatus(slot));
        else
            initStatuses.append(containerStatus(slot));
    }
    QJsonArray statuses;
    for (const QJsonObject &one : std::as_const(byName))
        statuses.append(one);
    status.insert(u"containerStatuses", statuses);
    if (!initStatuses.isEmpty())
        status.insert(u"initContainerStatuses", initStatuses);
    if (!ephemeralStatuses.isEmpty())
        status.insert(u"ephemeralContainerStatuses", ephemeralStatuses);
    return status;
}

/// A terminal phase waits for the release, because it frees the pod's host ports for others.
QString PodMachine::phase() const
{
    if (m_hasTriedRelease)
        return outcome().isEmpty() ? QStringLiteral("Failed") : outcome();
    const bool isPending = std::ranges::any_of(m_slots, [](const Slot &slot) {
        return slot.role == Role::App &&
               (!slot.current || (slot.isRunning() && !slot.previous &&
                                  slot.supervision.postStart != Progress::Done));
    });
    return isPending ? QStringLiteral("Pending") : QStringLiteral("Running");
}

bool PodMachine::isReady(const Slot &slot) const
{
    if (slot.role == Role::Ephemeral)
        return false;
    if (slot.role == Role::Init)
        return slot.current && slot.hasExited() && slot.current->exitCode == 0;
    const Supervision &supervision = slot.supervision;
    return slot.isRunning() && supervision.postStart == Progress::Done && supervision.hasStarted &&
           supervision.isReady && m_acceptsClients;
}

QJsonArray PodMachine::buildConditions(const QString &phase) const
{
    QStringList incomplete;
    QStringList unready;
    bool hasRunApp = false;
    for (const Slot &slot : m_slots) {
        if (slot.role == Role::Ephemeral)
            continue;
        hasRunApp = hasRunApp || (slot.role == Role::App && slot.current);
        if (slot.role != Role::App && !isInitialized(slot))
            incomplete += slot.name();
        if (slot.role != Role::Init && !isReady(slot))
            unready += slot.name();
    }
    QJsonObject initialized =
        podCondition("Initialized", true, phase == u"Succeeded" ? "PodCompleted" : "");
    if (!hasRunApp && !incomplete.isEmpty())
        initialized = podCondition(
            "Initialized", false, "ContainersNotInitialized",
            QStringLiteral("containers with incomplete status: [%1]").arg(incomplete.join(u' ')));
    QJsonObject containersReady = podCondition("ContainersReady", true);
    if (phase == u"Succeeded" || phase == u"Failed")
        containersReady = podCondition(
            "ContainersReady", false, phase == u"Failed" ? "PodFailed" : "PodCompleted");
    else if (!unready.isEmpty())
        containersReady = podCondition(
            "ContainersReady", false, "ContainersNotReady",
            QStringLiteral("containers with unready status: [%1]").arg(unready.join(u' ')));
    QJsonObject ready = containersReady;
    ready.insert(u"type", "Ready");
    if (const QString gates = closedGates(m_pod); unready.isEmpty() && !gates.isEmpty())
        ready = podCondition("Ready", false, "ReadinessGatesNotReady", gates);
    QJsonArray conditions{
        podCondition("PodReadyToStartContainers", !m_seen.sandbox.isEmpty()), initialized, ready,
        containersReady, podCondition("PodScheduled", true)};
    if (m_seen.needsClaim || !findCondition(m_pod, composepod::kNeedsClaim).isEmpty())
        conditions.append(podCondition(composepod::kNeedsClaim, m_seen.needsClaim));
    if (isEvicted())
        conditions.prepend(
            podCondition("DisruptionTarget", true, "TerminationByKubelet", m_failure.message));
    return conditions;
}

QJsonObject PodMachine::containerStatus(const Slot &slot) const
{
    QJsonObject status{
        {"name", slot.name()},
        {"image", slot.image()},
        {"imageID", ""},
        {"ready", isReady(slot)},
        {"started", slot.isRunning() && slot.supervision.postStart == Progress::Done &&
                        slot.supervision.hasStarted},
        {"restartCount", 0},
        {"state", waitingState(slot)},
        {"lastState", slot.previous ? terminatedState(*slot.previous) : QJsonObject()}};
    if (!slot.current)
        return status;
    const Run &run = *slot.current;
    status.insert(u"containerID", kContainerIdPrefix + run.id);
    status.insert(u"image", run.image);
    status.insert(u"imageID", run.imageId);
    status.insert(u"restartCount", run.attempt);
    const bool isBlocked = !slot.problem.code.isEmpty() || restartDelayMs(slot) > 0;
    if (slot.hasExited() && !isEnding() && willRestart(slot) && isBlocked)
        status.insert(u"lastState", terminatedState(run));
    else if (slot.hasExited())
        status.insert(u"state", terminatedState(run));
    else if (slot.supervision.postStart == Progress::Done)
        status.insert(
            u"state",
            QJsonObject{{"running", QJsonObject{{"startedAt", formatTime(run.startedMs)}}}});
    return status;
}

QJsonObject PodMachine::waitingState(const Slot &slot) const
{
    const bool hasInitContainers = m_slots.front().role != Role::App;
    QJsonObject state{{"reason", hasInitContainers ? "PodInitializing" : "ContainerCreating"}};
    if (!slot.problem.code.isEmpty()) {
        state = {{"reason", slot.problem.code}, {"message", slot.problem.message}};
    } else if (slot.hasExited()) {
        const qint64 seconds = (restartDelayMs(slot) + 999) / 1000;
        const QString delay = (seconds < 60 ? QString() : QString::number(seconds / 60) + u'm') +
                              QString::number(seconds % 60) + u's';
        state = {
            {"reason", "CrashLoopBackOff"},
            {"message", QStringLiteral("back-off %1 restarting failed container=%2 pod=%3")
                            .arg(delay, slot.name(), describePod(m_pod))}};
    }
    return {{"waiting", state}};
}

QJsonObject PodMachine::lastStatusOf(const Slot &slot) const
{
    return findContainerStatus(m_status, slot.name());
}

/// The run that the last status reported, in case that the runtime no longer has it. Without it, a
/// container that must not restart would run again.
std::optional<Run> PodMachine::lostRun(const Slot &slot) const
{
    const QJsonObject last = lastStatusOf(slot);
    const QString id = stringAt(last, "containerID");
    if (!id.startsWith(kContainerIdPrefix))
        return std::nullopt;
    Run run{
        id.mid(kContainerIdPrefix.size()), slot.name(), stringAt(last, "image"),
        stringAt(last, "imageID")};
    run.attempt = int(integerAt(last, "restartCount"));
    run.state = Run::State::Exited;
    QJsonObject end = objectAt(last, "state.terminated");
    if (end.isEmpty() && stringAt(last, "lastState.terminated.containerID") == id)
        end = objectAt(last, "lastState.terminated");
    if (end.isEmpty())
        end = {
            {"exitCode", kLostExitCode},
            {"reason", "ContainerStatusUnknown"},
            {"message", "The container could not be located"},
            {"startedAt", stringAt(last, "state.running.startedAt")}};
    run.exitCode = int(integerAt(end, "exitCode"));
    run.reason = stringAt(end, "reason");
    run.wasInterrupted = run.reason == u"ContainerStatusUnknown";
    run.message = stringAt(end, "message");
    run.startedMs = parseTime(stringAt(end, "startedAt")).value_or(0);
    run.finishedMs = parseTime(stringAt(end, "finishedAt")).value_or(m_seen.nowMs);
    return run;
}

void applyStatus(QJsonObject &pod, const QJsonObject &status, bool isNodeLost, qint64 nowMs)
{
    const bool wasTerminal = isPodTerminal(pod);
    QJsonObject merged = objectAt(pod, "status");
    for (const char *field :
         {"reason", "message", "podIP", "podIPs", "containerStatuses", "initContainerStatuses"}) {
        if (!wasTerminal)
            merged.remove(QLatin1String(field));
    }
    for (auto field = status.begin(); field != status.end(); ++field) {
        if (field.key() != u"conditions" && !(wasTerminal && field.key() == u"phase"))
            merged.insert(field.key(), field.value());
    }
    pod.insert(u"status", merged);
    QStringList order;
    for (QJsonObject condition : objectsAt(status, "conditions")) {
        const QString type = stringAt(condition, "type");
        order += type;
        const bool isVetoed =
            isNodeLost && type == u"Ready" && stringAt(condition, "status") == u"True";
        if (type == u"PodScheduled" && isConditionTrue(pod, type))
            condition = findCondition(pod, type); // the scheduler's
        setAt(condition, "observedGeneration", valueAt(status, "observedGeneration"));
        if (!isVetoed)
            setCondition(pod, condition, nowMs);
    }
    QList<QJsonObject> conditions = objectsAt(pod, "status.conditions");
    std::ranges::stable_sort(conditions, {}, [&order](const QJsonObject &condition) {
        return order.indexOf(stringAt(condition, "type"));
    });
    QJsonArray sorted;
    for (const QJsonObject &condition : std::as_const(conditions))
        sorted.append(condition);
    if (!sorted.isEmpty())
        setAt(pod, "status.conditions", sorted);
}

QString qosClass(const QJsonObject &pod)
{
    bool hasAny = false;
    bool isGuaranteed = true;
    for (const QJsonObject &container : allContainers(pod)) {
        for (const char *resource : {"cpu", "memory"}) {
            const qint64 limit =
                milliOf(valueAt(objectAt(container, "resources.limits"), resource));
            const QJsonValue request = valueAt(objectAt(container, "resources.requests"), resource);
            hasAny = hasAny || limit > 0 || milliOf(request) > 0;
            isGuaranteed =
                isGuaranteed && limit > 0 && (request.isUndefined() || milliOf(request) == limit);
        }
    }
    return QLatin1String(!hasAny ? "BestEffort" : isGuaranteed ? "Guaranteed" : "Burstable");
}

QList<QJsonObject> allContainers(const QJsonObject &pod)
{
    return objectsAt(pod, "spec.initContainers") + objectsAt(pod, "spec.containers");
}

QList<QJsonObject> ephemeralContainers(const QJsonObject &pod)
{
    return objectsAt(pod, "spec.ephemeralContainers");
}

QJsonObject findContainerStatus(const QJsonObject &status, const QString &name)
{
    for (const QJsonObject &one : objectsAt(status, "initContainerStatuses") +
                                      objectsAt(status, "containerStatuses") +
                                      objectsAt(status, "ephemeralContainerStatuses")) {
        if (stringAt(one, "name") == name)
            return one;
    }
    return {};
}

QString describePod(const QJsonObject &pod)
{
    return QStringLiteral("%1_%2(%3)")
        .arg(
            stringAt(pod, "metadata.name"), stringAt(pod, "metadata.namespace"),
            stringAt(pod, "metadata.uid"));
}

Result<QString> runForLog(
    const QJsonObject &pod, const QJsonObject &status, const QString &container, bool previous)
{
    const QJsonObject own = findContainerStatus(status, container);
    const QString id = stringAt(own, previous ? "lastState.terminated.containerID" : "containerID");
    if (id.startsWith(kContainerIdPrefix))
        return id.mid(kContainerIdPrefix.size());
    const QString subject = QStringLiteral("container \"%1\" in pod \"%2\"")
                                .arg(container, stringAt(pod, "metadata.name"));
    if (previous)
        return fail(badRequestError("previous terminated " + subject + " not found"));
    QString reason = stringAt(own, "state.waiting.reason");
    if (reason == u"ErrImagePull")
        reason = QStringLiteral("image can't be pulled");
    else if (reason == u"ImagePullBackOff")
        reason = QStringLiteral("trying and failing to pull image");
    return fail(badRequestError(
        subject + " is waiting to start: " + (reason.isEmpty() ? "ContainerCreating" : reason)));
}

} // namespace qd::kube::kubelet
