// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/pod_machine.h"

#include "agent/kube/kubelet/engine/node_admission.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_output.h"

#include <algorithm>

namespace qd::kube::kubelet {
namespace {

using ActionType = Action::Type;

constexpr qint64 kFirstRetryMs = 1'000;
/// Compose's default start_interval. A startup probe that asks for a longer one gets no extra
/// attempts.
constexpr qint64 kMaxHurriedPeriodSeconds = 2;

struct ProbeKind {
    const char *field;
    const char *title;
};
/// By Action::Type.
constexpr ProbeKind kProbeKinds[] = {
    {"startupProbe", "Startup"}, {"livenessProbe", "Liveness"}, {"readinessProbe", "Readiness"}};

/// Docker's back-off, for Compose services.
constexpr qint64 kDockerMinBackOffMs = 200;
constexpr qint64 kDockerMaxBackOffMs = 60'000;
constexpr qint64 kDockerStableRunMs = 10'000;

qint64 backOffMs(qint64 firstMs, int failures)
{
    constexpr int kMaxDoublings = 16;
    return failures <= 0
               ? 0
               : std::min(
                     firstMs << std::min(failures - 1, kMaxDoublings), PodMachine::kMaxBackOffMs);
}

/// What stands in for the health check of a container that has none. It never restarts it.
QJsonObject listeningProbes(const QJsonObject &pod, const QJsonObject &container)
{
    const int port = handoverOf(pod).value_or(Handover()).port;
    if (port == 0 || container.contains(u"readinessProbe"))
        return {};
    const QJsonObject probe{
        {"tcpSocket", QJsonObject{{"port", port}}},
        {"periodSeconds", 1},
        {"failureThreshold", std::numeric_limits<int>::max()}};
    return {{"startupProbe", probe}};
}

/// Requests may be waiting for a pod with a handover, so its startup probe gets extra attempts. The
/// pause grows with the container's age, and faster for a command, which may be expensive.
qint64 extraProbePauseMs(const QJsonObject &probe, qint64 ageMs)
{
    return probe.contains(u"exec") ? std::max<qint64>(ageMs / 2, 50)
                                   : std::max<qint64>(ageMs / 8, 10);
}

} // namespace

void PodMachine::Retry::fail(qint64 nowMs, qint64 firstDelayMs)
{
    atMs = nowMs + backOffMs(firstDelayMs, ++failures);
}

PodMachine::PodMachine(const QJsonObject &pod)
    : m_status(objectAt(pod, "status"))
    , m_startMs(parseTime(stringAt(m_status, "startTime")).value_or(0))
{
    for (const QJsonObject &spec : objectsAt(pod, "spec.initContainers"))
        m_slots.push_back(
            {spec, stringAt(spec, "restartPolicy") == u"Always" ? Role::Sidecar : Role::Init});
    for (const QJsonObject &spec : objectsAt(pod, "spec.containers"))
        m_slots.push_back({spec, Role::App});
    if (const QString reason = stringAt(m_status, "reason");
        reason == u"DeadlineExceeded" || reason == u"Evicted") {
        m_failure = {reason, stringAt(m_status, "message")};
        m_forcedPhase = QStringLiteral("Failed");
    }
    update(pod);
}

void PodMachine::update(const QJsonObject &pod)
{
    m_pod = pod;
    if (isPodTerminal(pod))
        m_forcedPhase = stringAt(pod, "status.phase");
    for (const QJsonObject &spec : ephemeralContainers(pod)) {
        if (std::ranges::find(m_slots, stringAt(spec, "name"), &Slot::name) == m_slots.end())
            m_slots.push_back({spec, Role::Ephemeral});
    }
    const QList<QJsonObject> specs = allContainers(pod);
    for (Slot &slot : m_slots) {
        const QString image = slot.image();
        for (const QJsonObject &spec : specs) {
            if (stringAt(spec, "name") == slot.name())
                slot.spec = spec;
        }
        if (slot.image() == image)
            continue;
        slot.retry = {};
        slot.problem = {};
        if (slot.pull == Progress::Done)
            slot.pull = Progress::Due;
    }
}

void PodMachine::evict(const QString &message)
{
    if (!canEvict())
        return;
    m_failure = {"Evicted", message};
    m_forcedPhase = QStringLiteral("Failed");
    note(true, m_failure.code, message);
}

void PodMachine::reject(const Error &error)
{
    m_isRejected = true;
    m_failure = {error.code, "Pod was rejected: " + error.text()};
    m_forcedPhase = QStringLiteral("Failed");
}

void PodMachine::endDrain()
{
    m_drainedAtMs = 0;
    m_acceptsClients = false;
}

void PodMachine::retryNow()
{
    m_sandboxRetry.atMs = 0;
    for (Slot &slot : m_slots)
        slot.retry.atMs = 0;
}

Step PodMachine::step(const Observation &observation)
{
    if (observation.nowMs < m_seen.nowMs) { // the clock was set back
        m_drainedAtMs = 0;
        retryNow();
        for (Slot &slot : m_slots) {
            for (Probe &probe : slot.supervision.probes)
                probe.atMs = std::min(probe.atMs, observation.nowMs);
        }
    }
    m_seen = observation;
    if (m_startMs == 0)
        m_startMs = m_seen.nowMs;
    for (Slot &slot : m_slots)
        observe(slot);
    const bool isDeleted = m_isOrphan || valueAt(m_pod, "metadata.deletionTimestamp").isString();
    if (!isDeleted && outcome().isEmpty())
        checkDeadline();
    if (isDeleted || isEnding() || !outcome().isEmpty()) {
        if (graceMs() == 0)
            m_drainedAtMs = 0;
        else if (
            isDeleted && !isEnding() && handoverOf(m_pod) && isPodReady({{"status", m_status}}))
            m_drainedAtMs = m_seen.nowMs + kDrainMs;
        const qint64 endAtMs = std::max(m_seen.nowMs, m_drainedAtMs) + graceMs();
        m_endAtMs = std::min(m_endAtMs.value_or(endAtMs), endAtMs);
        if (isDue(m_drainedAtMs))
            advanceEnd();
    }
    for (Slot &slot : m_slots)
        supervise(slot);
    if (!isEnding() && m_seen.sandbox.isEmpty())
        advanceSandbox();
    else if (!isEnding())
        advanceContainers();
    if (!isPodTerminal({{"status", m_status}}))
        m_status = buildStatus();
    if (isEvicted() && m_hasTriedRelease)
        removeRuns(m_seen.runs);
    return std::exchange(m_step, {});
}

void PodMachine::observe(Slot &slot)
{
    QList<Run> runs = m_seen.runs;
    runs.removeIf([name = slot.name()](const Run &run) { return run.container != name; });
    slot.hasStartingRun =
        runs.removeIf([](const Run &run) { return run.state == Run::State::Starting; }) > 0;
    std::ranges::sort(runs, std::greater(), &Run::attempt);
    if (const auto lost = lostRun(slot);
        lost && (runs.isEmpty() || runs.first().attempt < lost->attempt))
        runs.prepend(*lost);
    slot.current = runs.isEmpty() ? std::nullopt : std::optional(runs.first());
    slot.previous = runs.size() < 2 ? std::nullopt : std::optional(runs.at(1));
    if (slot.current && slot.role == Role::App && slot.current->imageProbes.isEmpty())
        slot.current->imageProbes = listeningProbes(m_pod, slot.spec);
    if (slot.current && slot.current->id != slot.supervision.runId)
        adopt(slot, *slot.current);
    if (slot.current && slot.probe("startupProbe").isEmpty()) // a handover can be revoked
        slot.supervision.hasStarted = true;
    removeRuns(runs.mid(2));
}

void PodMachine::removeRuns(const QList<Run> &runs)
{
    for (const Run &run : runs) {
        if (!m_removedRuns.contains(run.id))
            m_step.actions.append({ActionType::Remove, {}, run.id});
        m_removedRuns.insert(run.id);
    }
}

/// After a restart of the agent, the probes keep their last results.
void PodMachine::adopt(Slot &slot, const Run &run)
{
    Supervision &supervision = slot.supervision = {run.id};
    const QJsonObject last = lastStatusOf(slot);
    const bool isKnown = stringAt(last, "containerID") == kContainerIdPrefix + run.id &&
                         valueAt(last, "state.running").isObject();
    if (isKnown || objectAt(slot.spec, "lifecycle.postStart").isEmpty())
        supervision.postStart = Progress::Done;
    supervision.hasStarted =
        slot.probe("startupProbe").isEmpty() || (isKnown && boolAt(last, "started"));
    supervision.isReady =
        slot.probe("readinessProbe").isEmpty() || (isKnown && boolAt(last, "ready"));
    for (size_t i = 0; i < supervision.probes.size(); ++i)
        supervision.probes[i].atMs =
            std::min(run.startedMs, m_seen.nowMs) +
            durationAt(objectAt(slot.spec, kProbeKinds[i].field), "initialDelaySeconds", 0);
}

void PodMachine::checkDeadline()
{
    const qint64 limitMs = durationAt(m_pod, "spec.activeDeadlineSeconds", 0);
    if (limitMs == 0 || !isDue(m_startMs + limitMs))
        return;
    m_failure = {
        "DeadlineExceeded", "Pod was active on the node longer than the specified deadline"};
    m_forcedPhase = QStringLiteral("Failed");
    note(false, m_failure.code, m_failure.message);
}

void PodMachine::advanceSandbox()
{
    if (!m_seen.isConfirmed || m_isSandboxBusy || !isDue(m_sandboxRetry.atMs))
        return;
    m_isSandboxBusy = true;
    m_step.actions.append({ActionType::CreateSandbox});
}

void PodMachine::advanceContainers()
{
    const bool hasRunApp = std::ranges::any_of(m_slots, [this](const Slot &slot) {
        return slot.role == Role::App && slot.current && slot.current->sandbox == m_seen.sandbox;
    });
    for (Slot &slot : m_slots) {
        if (slot.role == Role::Ephemeral) // also while an init container is stuck
            advanceStart(slot);
    }
    for (Slot &slot : m_slots) {
        if (slot.role == Role::Ephemeral || (slot.role == Role::Init && hasRunApp))
            continue;
        advanceStart(slot);
        if (slot.role != Role::App && !hasRunApp && !isInitialized(slot))
            return;
        // As in Kubernetes, the first postStart hook of a container delays those after it.
        const bool isFirstRun = !slot.current || (slot.isRunning() && slot.current->attempt == 0);
        if (slot.role == Role::App && isFirstRun && slot.problem.code.isEmpty() &&
            !objectAt(slot.spec, "lifecycle.postStart").isEmpty() &&
            slot.supervision.postStart != Progress::Done)
            return;
    }
}

void PodMachine::advanceStart(Slot &slot)
{
    if (slot.isActive() || (slot.current && !willRestart(slot)))
        return;
    if (slot.current && slot.current->finishedMs <= m_seen.nowMs &&
        !isDue(slot.current->finishedMs + restartDelayMs(slot))) {
        if (!std::exchange(slot.supervision.hasReportedBackOff, true))
            note(
                true, "BackOff",
                QStringLiteral("Back-off restarting failed container %1 in pod %2")
                    .arg(slot.name(), describePod(m_pod)),
                slot.name());
        return;
    }
    if (slot.problem.code == u"ErrImagePull" && slot.pull == Progress::Due &&
        isDue(slot.problemMs + kFirstRetryMs)) {
        const QString message = QStringLiteral("Back-off pulling image \"%1\"").arg(slot.image());
        slot.problem = {"ImagePullBackOff", message + ": ErrImagePull: " + slot.problem.message};
        note(false, "BackOff", message, slot.name());
        note(true, "Failed", "Error: ImagePullBackOff", slot.name());
    }
    if (slot.pull == Progress::Due && isDue(slot.retry.atMs)) {
        slot.pull = Progress::InFlight;
        m_step.actions.append({ActionType::Pull, slot.spec});
    } else if (slot.pull == Progress::Done) {
        slot.pull = Progress::Due;
        slot.isStartInFlight = true;
        Action start{ActionType::Start, slot.spec};
        start.attempt = slot.current ? slot.current->attempt + 1 : 0;
        start.failures = slot.current ? failuresOf(slot) + 1 : 0;
        m_step.actions.append(start);
    }
}

/// Stops the containers, then the sidecars in reverse order, and releases the sandbox.
void PodMachine::advanceEnd()
{
    const qint64 endAtMs = m_endAtMs.value_or(0);
    const auto stop = [&](Slot &slot) {
        beginStop(slot, endAtMs, QStringLiteral("Stopping container ") + slot.name());
    };
    bool isAnyActive = false;
    for (Slot &slot : m_slots) {
        if (slot.role != Role::Sidecar && slot.isActive()) {
            stop(slot);
            isAnyActive = true;
        }
    }
    for (auto slot = m_slots.rbegin(); slot != m_slots.rend(); ++slot) {
        if (slot->role == Role::Sidecar && slot->isActive()) {
            if (!isAnyActive || isDue(endAtMs))
                stop(*slot);
            isAnyActive = true;
        }
    }
    if (isAnyActive || m_isReleased || m_isSandboxBusy ||
        (m_isReleasing && !isDue(m_sandboxRetry.atMs)))
        return;
    m_isSandboxBusy = m_isReleasing = true;
    m_step.actions.append({ActionType::ReleaseSandbox});
}

void PodMachine::supervise(Slot &slot)
{
    if (!slot.current || !slot.isRunning())
        return;
    Supervision &supervision = slot.supervision;
    const bool hasOldSandbox = !m_seen.sandbox.isEmpty() && slot.current->sandbox != m_seen.sandbox;
    if (!supervision.killAtMs && !isEnding() &&
        (slot.current->image != slot.image() || hasOldSandbox)) {
        supervision.mustRestart = true;
        beginStop(
            slot, m_seen.nowMs + graceMs(),
            QStringLiteral("Container %1 definition changed, will be restarted").arg(slot.name()));
    }
    if (supervision.killAtMs) {
        advanceStop(slot);
    } else if (supervision.postStart == Progress::Due) {
        supervision.postStart = Progress::InFlight;
        m_step.actions.append(
            {ActionType::PostStart, slot.spec, supervision.runId,
             objectAt(slot.spec, "lifecycle.postStart")});
    }
    if (supervision.postStart != Progress::Done || slot.role == Role::Init)
        return;
    if (!supervision.killAtMs && !isEnding())
        advanceProbe(
            slot, supervision.hasStarted ? ActionType::LivenessProbe : ActionType::StartupProbe);
    if (supervision.hasStarted && m_acceptsClients)
        advanceProbe(slot, ActionType::ReadinessProbe);
}

void PodMachine::advanceProbe(Slot &slot, Action::Type type)
{
    const QJsonObject spec = slot.probe(kProbeKinds[size_t(type)].field);
    Probe &probe = slot.supervision.probes[size_t(type)];
    if (spec.isEmpty() || probe.isInFlight)
        return;
    probe.isExtra = !isDue(probe.atMs);
    if (probe.isExtra && !(probe.extraAtMs && isDue(*probe.extraAtMs)))
        return;
    probe.isInFlight = true;
    probe.extraAtMs.reset();
    if (!probe.isExtra)
        probe.atMs = m_seen.nowMs + std::max<qint64>(durationAt(spec, "periodSeconds", 10), 1000);
    const qint64 timeoutSeconds = std::max<qint64>(integerAt(spec, "timeoutSeconds"), 1);
    m_step.actions.append({type, slot.spec, slot.supervision.runId, spec, timeoutSeconds});
}

void PodMachine::beginStop(Slot &slot, qint64 killAtMs, const QString &message)
{
    if (!slot.isRunning())
        return;
    std::optional<qint64> &deadline = slot.supervision.killAtMs;
    if (!deadline)
        note(false, "Killing", message, slot.name());
    deadline = std::min(deadline.value_or(killAtMs), killAtMs);
}

void PodMachine::advanceStop(Slot &slot)
{
    Supervision &supervision = slot.supervision;
    const qint64 killAtMs = supervision.killAtMs.value_or(0);
    const QJsonObject hook = objectAt(slot.spec, "lifecycle.preStop");
    if (!hook.isEmpty() && supervision.preStop != Progress::Done && !isDue(killAtMs)) {
        if (std::exchange(supervision.preStop, Progress::InFlight) == Progress::Due)
            m_step.actions.append({ActionType::PreStop, slot.spec, supervision.runId, hook});
        return;
    }
    if (std::exchange(supervision.sentKillAtMs, killAtMs) == killAtMs)
        return;
    const qint64 seconds = std::max((killAtMs - m_seen.nowMs + 999) / 1000, kMinGraceSeconds);
    m_step.actions.append({ActionType::Stop, slot.spec, supervision.runId, {}, seconds});
}

void PodMachine::complete(const Action &action, const Result<void> &outcome, qint64 nowMs)
{
    m_seen.nowMs = nowMs;
    if (action.type == ActionType::CreateSandbox || action.type == ActionType::ReleaseSandbox) {
        const bool isRelease = action.type == ActionType::ReleaseSandbox;
        m_isSandboxBusy = false;
        m_isReleased = isRelease && outcome;
        m_hasTriedRelease = isRelease;
        if (outcome) {
            m_sandboxRetry = {};
            return;
        }
        if (outcome.error().detail.contains(kRejected))
            reject(outcome.error());
        m_sandboxRetry.fail(nowMs, kFirstRetryMs);
        note(true, isRelease ? "FailedKillPod" : outcome.error().code, outcome.error().text());
        return;
    }
    const auto slot = std::ranges::find(m_slots, stringAt(action.container, "name"), &Slot::name);
    if (action.type == ActionType::Remove && outcome)
        m_removedRuns.remove(action.runId);
    if (slot == m_slots.end() || action.type == ActionType::Stop ||
        action.type == ActionType::Remove)
        return;
    if (action.type == ActionType::Pull || action.type == ActionType::Start)
        return completeStart(*slot, action, outcome);
    if (action.runId != slot->supervision.runId || !slot->isRunning())
        return;
    if (action.type == ActionType::PostStart || action.type == ActionType::PreStop)
        completeHook(*slot, action, outcome);
    else
        completeProbe(*slot, action, outcome);
}

void PodMachine::completeStart(Slot &slot, const Action &action, const Result<void> &outcome)
{
    const bool isPull = action.type == ActionType::Pull;
    const bool isCurrent = stringAt(action.container, "image") == slot.image();
    if (isPull)
        slot.pull = outcome && isCurrent ? Progress::Done : Progress::Due;
    else
        slot.isStartInFlight = false;
    if (!isCurrent || (outcome && isPull))
        return;
    if (outcome) {
        slot.retry = {};
        slot.problem = {};
        return;
    }
    const QString &reason = outcome.error().code;
    const QString message = outcome.error().text();
    slot.problem = {reason, message};
    slot.problemMs = m_seen.nowMs;
    slot.retry.fail(m_seen.nowMs, isPull ? kMinBackOffMs : kFirstRetryMs);
    if (reason == u"ErrImagePull")
        note(
            true, "Failed",
            QStringLiteral("Failed to pull image \"%1\": %2").arg(slot.image(), message),
            slot.name());
    else if (isPull)
        note(true, reason == u"InvalidImageName" ? "InspectFailed" : reason, message, slot.name());
    note(true, "Failed", "Error: " + (isPull ? reason : message), slot.name());
}

void PodMachine::completeHook(Slot &slot, const Action &action, const Result<void> &outcome)
{
    const bool isPreStop = action.type == ActionType::PreStop;
    if (isPreStop)
        slot.supervision.preStop = Progress::Done;
    else if (outcome)
        slot.supervision.postStart = Progress::Done;
    if (outcome)
        return;
    const QString name =
        isPreStop ? QStringLiteral("PreStopHook") : QStringLiteral("PostStartHook");
    note(true, "Failed" + name, name + " failed", slot.name()); // its output may be confidential
    if (!isPreStop)
        beginStop(slot, m_seen.nowMs + graceMs(), "Failed" + name);
}

void PodMachine::completeProbe(Slot &slot, const Action &action, const Result<void> &outcome)
{
    Supervision &supervision = slot.supervision;
    Probe &probe = supervision.probes[size_t(action.type)];
    const QString title = QLatin1String(kProbeKinds[size_t(action.type)].title);
    const char *failure =
        outcome || outcome.error().code == code::unknownOutcome ? "unknown" : "failed";
    if (outcome || !probe.isExtra)
        ++m_probeCounts[{stringAt(slot.spec, "name"), title, outcome ? "successful" : failure}];
    probe.isInFlight = false;
    if (outcome) {
        probe.streak = std::max<qint64>(probe.streak, 0) + 1;
        if (probe.streak >= integerAt(action.handler, "successThreshold", 1)) {
            supervision.hasStarted |= action.type == ActionType::StartupProbe;
            supervision.isReady |= action.type == ActionType::ReadinessProbe;
        }
        return;
    }
    if (action.type == ActionType::StartupProbe && slot.current && handoverOf(m_pod) &&
        integerAt(action.handler, "periodSeconds", 10) <= kMaxHurriedPeriodSeconds)
        probe.extraAtMs = m_seen.nowMs +
                          extraProbePauseMs(action.handler, m_seen.nowMs - slot.current->startedMs);
    if (probe.isExtra)
        return;
    const bool isUnknown = outcome.error().code == code::unknownOutcome;
    const bool isImplied =
        action.type == ActionType::StartupProbe && !slot.spec.contains(u"startupProbe");
    const QString finding =
        isImplied
            ? QStringLiteral("Nothing accepts connections at port %1, to which the domain leads: ")
                  .arg(integerAt(action.handler, "tcpSocket.port"))
            : title + (isUnknown ? " probe errored: " : " probe failed: ");
    note(true, "Unhealthy", finding + outcome.error().text(), slot.name());
    if (isUnknown)
        return;
    probe.streak = std::min<qint64>(probe.streak, 0) - 1;
    if (-probe.streak < integerAt(action.handler, "failureThreshold", 3))
        return;
    if (action.type == ActionType::ReadinessProbe) {
        supervision.isReady = false;
    } else if (!isEnding()) {
        supervision.mustRestart = stringAt(m_pod, "spec.restartPolicy") != u"Never";
        beginStop(
            slot,
            m_seen.nowMs +
                durationAt(action.handler, "terminationGracePeriodSeconds", graceMs() / 1000),
            QStringLiteral("Container %1 failed %2 probe").arg(slot.name(), title.toLower()) +
                (supervision.mustRestart ? ", will be restarted" : ""));
    }
}

/// If not, the step asks to be woken then.
bool PodMachine::isDue(qint64 atMs)
{
    if (atMs > m_seen.nowMs)
        m_step.wakeAtMs = std::min(m_step.wakeAtMs.value_or(atMs), atMs);
    return atMs <= m_seen.nowMs;
}

void PodMachine::note(
    bool isWarning, const QString &reason, const QString &message, const QString &container)
{
    m_step.events.append({isWarning, reason, message, container});
}

/// For an init container or a sidecar: whether the next container may start.
bool PodMachine::isInitialized(const Slot &slot) const
{
    if (slot.role == Role::Sidecar)
        return slot.isRunning() && slot.supervision.postStart == Progress::Done &&
               slot.supervision.hasStarted;
    return slot.current && slot.hasExited() && slot.current->exitCode == 0 && !willRestart(slot);
}

/// For a container that has exited, if the pod goes on.
bool PodMachine::willRestart(const Slot &slot) const
{
    if (slot.role == Role::Ephemeral)
        return false;
    const QString policy = stringAt(m_pod, "spec.restartPolicy");
    if (!slot.current || slot.role == Role::Sidecar || slot.supervision.mustRestart)
        return true;
    // During a shutdown, the start that follows an interruption may fail.
    const bool wasInterrupted =
        slot.current->wasInterrupted ||
        (slot.current->reason == u"StartError" && slot.previous && slot.previous->wasInterrupted);
    if (wasInterrupted && !composepod::serviceOf(m_pod).isEmpty() && !isOneOff(m_pod))
        return true;
    if (slot.current->exitCode != 0)
        return policy != u"Never";
    if (slot.role == Role::Init) // a new sandbox is initialized again
        return !m_seen.sandbox.isEmpty() && slot.current->sandbox != m_seen.sandbox;
    return policy != u"Never" && policy != u"OnFailure" && !composepod::endsOnSuccess(m_pod);
}

int PodMachine::failuresOf(const Slot &slot) const
{
    if (!slot.current)
        return 0;
    const Run &run = *slot.current;
    const qint64 stableMs =
        composepod::serviceOf(m_pod).isEmpty() ? kStableRunMs : kDockerStableRunMs;
    const bool wasStable = run.startedMs > 0 && run.finishedMs - run.startedMs >= stableMs;
    return wasStable || run.image != slot.image() || run.sandbox != m_seen.sandbox ? 0
                                                                                   : run.failures;
}

qint64 PodMachine::restartDelayMs(const Slot &slot) const
{
    if (!composepod::serviceOf(m_pod).isEmpty())
        return std::min(backOffMs(kDockerMinBackOffMs, failuresOf(slot)), kDockerMaxBackOffMs);
    return backOffMs(kMinBackOffMs, failuresOf(slot));
}

qint64 PodMachine::graceMs() const
{
    constexpr qint64 kDefaultGraceSeconds = 30;
    const qint64 specMs =
        durationAt(m_pod, "spec.terminationGracePeriodSeconds", kDefaultGraceSeconds);
    return m_isOrphan || isEvicted()
               ? 0
               : durationAt(m_pod, "metadata.deletionGracePeriodSeconds", specMs / 1000);
}

QString PodMachine::outcome() const
{
    if (!m_forcedPhase.isEmpty())
        return m_forcedPhase;
    bool hasFailed = false;
    for (const Slot &slot : m_slots) {
        const bool isOver =
            slot.hasExited() && !slot.isActive() && (isEnding() || !willRestart(slot));
        const bool isFailure = isOver && slot.current && slot.current->exitCode != 0;
        if (slot.role == Role::Init && isFailure)
            return QStringLiteral("Failed");
        if (slot.role == Role::App && !isOver)
            return {};
        hasFailed = hasFailed || (slot.role == Role::App && isFailure);
    }
    return hasFailed ? QStringLiteral("Failed") : QStringLiteral("Succeeded");
}

} // namespace qd::kube::kubelet
