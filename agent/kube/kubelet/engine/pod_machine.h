// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/core/probe_counts.h"
#include "shared/formats/kube/json.h"

#include <QSet>
#include <array>
#include <vector>

namespace qd::kube::kubelet {

/// One run of a container. Each restart is a new run with its own ID.
struct Run {
    enum class State { Starting, Running, Exited };

    QString id;
    QString container;
    QString image;
    QString imageId;
    QString sandbox;  ///< the Observation::sandbox at its start
    int attempt = 0;  ///< the restart count
    int failures = 0; ///< the number of short runs directly before this one
    State state = State::Starting;
    qint64 startedMs = 0;
    qint64 finishedMs = 0;
    int exitCode = 0;
    QString reason; ///< "Completed", "Error", "OOMKilled", "StartError", ...
    QString message;
    bool wasInterrupted = false;  ///< stopped or lost, as in a reboot
    QJsonObject imageProbes = {}; ///< for the probes that the container's spec lacks
};

/// What exists of a pod on the node.
struct Observation {
    qint64 nowMs = 0;
    QList<Run> runs;
    QString sandbox; ///< identifies the pod's network and volumes; empty if it has none
    QString podIp;
    QString hostIp;
    /// The pod is known to still be bound to this node, so it may get a sandbox.
    bool isConfirmed = true;
    bool needsClaim = false; ///< see composepod::kNeedsClaim
};

struct Action {
    enum class Type {
        StartupProbe,
        LivenessProbe,
        ReadinessProbe,
        PostStart,
        PreStop,
        CreateSandbox,
        ReleaseSandbox,
        Pull,
        Start,
        Stop,
        Remove,
    };

    Type type;
    QJsonObject container; ///< its spec
    QString runId;
    QJsonObject handler; ///< of a probe or hook
    qint64 seconds = 0;  ///< the timeout of a probe (0: none), or the time until SIGKILL
    int attempt = 0;     ///< for Start
    int failures = 0;    ///< for Start
};

struct PodEvent {
    bool isWarning = false;
    QString reason;
    QString message;
    QString container; ///< empty: the pod
};

struct Step {
    QList<Action> actions;
    QList<PodEvent> events;
    std::optional<qint64> wakeAtMs;
};

inline const QString kContainerIdPrefix = QStringLiteral("quarterdeck://");

/// The life cycle of one pod. Call step() after every input and at Step::wakeAtMs, and report the
/// outcome of every action to complete().
///
/// It stores nothing. A new machine continues from the runs and from the status of its pod.
class PodMachine {
public:
    static constexpr qint64 kMinBackOffMs = 10'000;
    static constexpr qint64 kMaxBackOffMs = 300'000;
    /// A run of this length resets the back-off.
    static constexpr qint64 kStableRunMs = 600'000;
    static constexpr qint64 kMinGraceSeconds = 2;

    explicit PodMachine(const QJsonObject &pod);

    /// A later version from the API.
    void update(const QJsonObject &pod);
    /// The pod's object is gone.
    void orphan() { m_isOrphan = true; }
    /// Fails the pod without a grace period, and then removes its runs to free their files.
    void evict(const QString &message);
    /// The deleted pod has no client and accepts none, so it is not ready, and is stopped now.
    void endDrain();
    /// A ConfigMap or Secret has changed, so what has failed may work now.
    void retryNow();
    /// The error code of CreateSandbox, Pull and Start is the Kubernetes reason. That of a probe
    /// is code::unknownOutcome if the probe could not be made.
    void complete(const Action &action, const Result<void> &outcome, qint64 nowMs);
    Step step(const Observation &observation);

    const QJsonObject &pod() const { return m_pod; }
    /// As of the last step. Pass it to applyStatus().
    const QJsonObject &status() const { return m_status; }
    bool isOrphan() const { return m_isOrphan; }
    bool isEnding() const { return m_endAtMs.has_value(); }
    bool isDraining() const { return m_drainedAtMs > m_seen.nowMs; }
    /// The drain has ended early, because clients wait for the pod's successor.
    bool blocksClients() const { return !m_acceptsClients; }
    /// Its phase is not decided yet. That includes a deleted pod in its grace period.
    bool canEvict() const { return !m_isReleasing && outcome().isEmpty(); }
    /// No container runs or will run, and the sandbox has been released.
    bool isFinished() const { return m_isReleased; }
    const ProbeCounts &probeCounts() const { return m_probeCounts; }

private:
    enum class Role { Init, Sidecar, App, Ephemeral };
    enum class Progress { Due, InFlight, Done };

    struct Retry {
        int failures = 0;
        qint64 atMs = 0;

        void fail(qint64 nowMs, qint64 firstDelayMs);
    };

    struct Probe {
        bool isInFlight = false;
        qint64 atMs = 0;
        qint64 streak = 0;               ///< of successes if positive, of failures if negative
        std::optional<qint64> extraAtMs; ///< of an attempt between the regular ones
        bool isExtra = false;            ///< the last attempt; its failure does not count
    };

    /// The supervision of a container's current run.
    struct Supervision {
        QString runId;
        Progress postStart = Progress::Due;
        Progress preStop = Progress::Due;
        bool hasStarted = false;
        bool isReady = false;
        std::array<Probe, 3> probes; ///< by Action::Type
        std::optional<qint64> killAtMs;
        std::optional<qint64> sentKillAtMs;
        bool mustRestart = false; ///< whatever its exit code
        bool hasReportedBackOff = false;
    };

    struct Slot {
        QJsonObject spec;
        Role role = Role::App;
        std::optional<Run> current;
        std::optional<Run> previous;
        Supervision supervision;
        Progress pull = Progress::Due;
        bool isStartInFlight = false;
        bool hasStartingRun = false;
        Retry retry;
        Error problem; ///< why the last pull or start failed
        qint64 problemMs = 0;

        QString name() const { return spec.value(u"name").toString(); }
        QString image() const { return spec.value(u"image").toString(); }
        QJsonObject probe(const char *field) const
        {
            const bool isOwn = !current || spec.contains(QLatin1String(field));
            return (isOwn ? spec : current->imageProbes).value(QLatin1String(field)).toObject();
        }
        bool isRunning() const { return current && current->state == Run::State::Running; }
        bool hasExited() const { return current && current->state == Run::State::Exited; }
        bool isActive() const { return isRunning() || isStartInFlight || hasStartingRun; }
    };

    void observe(Slot &slot);
    void adopt(Slot &slot, const Run &run);
    void reject(const Error &error);
    void removeRuns(const QList<Run> &runs);
    void checkDeadline();
    void advanceSandbox();
    void advanceContainers();
    void advanceStart(Slot &slot);
    void advanceEnd();
    void supervise(Slot &slot);
    void advanceProbe(Slot &slot, Action::Type type);
    void advanceStop(Slot &slot);
    void beginStop(Slot &slot, qint64 killAtMs, const QString &message);
    void completeStart(Slot &slot, const Action &action, const Result<void> &outcome);
    void completeProbe(Slot &slot, const Action &action, const Result<void> &outcome);
    void completeHook(Slot &slot, const Action &action, const Result<void> &outcome);
    bool isDue(qint64 atMs);
    void note(
        bool isWarning, const QString &reason, const QString &message,
        const QString &container = {});

    bool isEvicted() const { return m_failure.code == u"Evicted"; }
    bool isInitialized(const Slot &slot) const;
    bool willRestart(const Slot &slot) const;
    int failuresOf(const Slot &slot) const;
    qint64 restartDelayMs(const Slot &slot) const;
    qint64 graceMs() const;
    /// "Succeeded" or "Failed" once the containers have decided it; empty before.
    QString outcome() const;

    // pod_status.cpp
    QJsonObject buildStatus() const;
    QJsonArray buildConditions(const QString &phase) const;
    QJsonObject containerStatus(const Slot &slot) const;
    QJsonObject waitingState(const Slot &slot) const;
    QJsonObject lastStatusOf(const Slot &slot) const;
    std::optional<Run> lostRun(const Slot &slot) const;
    QString phase() const;
    bool isReady(const Slot &slot) const;

    QJsonObject m_pod;
    ProbeCounts m_probeCounts;
    QJsonObject m_status;
    std::vector<Slot> m_slots; ///< init containers first, ephemeral ones last
    Observation m_seen;
    Step m_step; ///< being collected
    qint64 m_startMs = 0;
    QString m_forcedPhase;
    Error m_failure;                 ///< the reason and message if the kubelet has failed the pod
    std::optional<qint64> m_endAtMs; ///< the end of the grace period
    qint64 m_drainedAtMs = 0;        ///< its start, for a pod with a handover
    Retry m_sandboxRetry;
    QSet<QString> m_removedRuns;
    bool m_isSandboxBusy = false;
    bool m_isOrphan = false;
    bool m_acceptsClients = true;
    bool m_isRejected = false;
    bool m_isReleasing = false;
    bool m_hasTriedRelease = false;
    bool m_isReleased = false;
};

/// Writes the kubelet's part of the status into a pod. While the node counts as lost, the leader's
/// Ready condition stays.
void applyStatus(QJsonObject &pod, const QJsonObject &status, bool isNodeLost, qint64 nowMs);

/// "Guaranteed", "Burstable" or "BestEffort".
QString qosClass(const QJsonObject &pod);
/// The specs of the init containers and the app containers.
QList<QJsonObject> allContainers(const QJsonObject &pod);
QList<QJsonObject> ephemeralContainers(const QJsonObject &pod);
QJsonObject findContainerStatus(const QJsonObject &status, const QString &name);
/// "NAME_NAMESPACE(UID)", as in the kubelet's messages.
QString describePod(const QJsonObject &pod);

/// The ID of the run whose log a request means. Errors are those of shared/formats/kube/status.h.
Result<QString> runForLog(
    const QJsonObject &pod, const QJsonObject &status, const QString &container, bool previous);

} // namespace qd::kube::kubelet
