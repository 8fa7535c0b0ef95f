// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/pod_worker.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/log_reader.h"
#include "agent/containers/native/monitor/stop_notice.h"
#include "agent/containers/service/limit_support.h"
#include "agent/kube/core/pod_firewall.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kubelet/device_manager.h"
#include "agent/kube/kubelet/engine/compose_plan.h"
#include "agent/kube/kubelet/engine/drain.h"
#include "agent/kube/kubelet/engine/node_admission.h"
#include "agent/kube/kubelet/engine/stop_plan.h"
#include "agent/kube/kubelet/handlers.h"
#include "agent/kube/kubelet/nfs_volumes.h"
#include "agent/kube/kubelet/volume_ownership.h"
#include "agent/kube/kubelet/workload_logs.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/base/random.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_runtime.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/formats/kube/status.h"
#include "shared/os/files.h"
#include "shared/os/remove_tree.h"

#include <QFileInfo>
#include <QTimeZone>

namespace qd::kube::kubelet {
namespace {

constexpr std::chrono::seconds kWriteRetryDelay{1};
constexpr std::chrono::seconds kRemovalRetryDelay{10};
/// A pod that starts within this time needs one status write.
constexpr qint64 kPendingReportDelayMs = 300;
constexpr qint64 kMaxSleepMs = 3'600'000;
constexpr qint64 kTokenRewriteDelayMs = 60'000;
constexpr int kMessageLogLines = 80;
constexpr qsizetype kMessageLogBytes = 2048;
constexpr qint64 kMessageLogSeconds = 15;
/// Of the pod's name, in the name of a container's unit.
constexpr qsizetype kUnitPodNameLength = 63;

Run toRun(const nativeruntime::Instance &instance)
{
    using MonitorState = monitor::Status::State;
    const nativeruntime::Record &record = instance.record();
    const nativeruntime::PodMember member = record.pod.value_or(nativeruntime::PodMember());
    const monitor::Status &status = instance.status();
    Run run{record.id,      member.container, record.image,   record.imageDigest,
            member.sandbox, member.attempt,   member.failures};
    run.startedMs = status.startedMs;
    if (!member.imageProbes.isEmpty())
        run.imageProbes = parseJsonObject(member.imageProbes.toUtf8()).value_or(QJsonObject());
    if (status.state != MonitorState::Exited) {
        run.state =
            status.state == MonitorState::Created ? Run::State::Starting : Run::State::Running;
        return run;
    }
    run.state = Run::State::Exited;
    run.finishedMs = status.finishedMs;
    run.exitCode = status.exitCode;
    run.wasInterrupted = status.wasLost || status.error == monitor::kStoppedNotice;
    if (status.startedMs == 0 && !status.error.empty()) {
        run.reason = QStringLiteral("StartError");
        run.message = QString::fromStdString(status.error);
    } else if (status.wasLost) {
        run.reason = QStringLiteral("Unknown");
    } else if (status.wasOomKilled) {
        run.reason = QStringLiteral("OOMKilled");
    } else {
        run.reason = QLatin1String(status.exitCode == 0 ? "Completed" : "Error");
    }
    return run;
}

QJsonObject containerNamed(const QJsonObject &pod, const QString &name)
{
    for (const QJsonObject &container : allContainers(pod) + ephemeralContainers(pod)) {
        if (stringAt(container, "name") == name)
            return container;
    }
    return {};
}

QString listOfContainer(const QJsonObject &pod, const QString &name)
{
    const QJsonObject container = containerNamed(pod, name);
    for (const char *list : {"spec.initContainers", "spec.ephemeralContainers"}) {
        if (objectsAt(pod, list).contains(container))
            return list;
    }
    return QStringLiteral("spec.containers");
}

QString volumeWithToken(const QJsonObject &pod, const TokenSpec &spec)
{
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (tokenSpecsOfVolume(volume).contains(spec))
            return stringAt(volume, "name");
    }
    return {};
}

tl::unexpected<Error> failWithReason(const char *reason, const Error &error)
{
    return fail(QLatin1String(reason), error.text());
}

} // namespace

PodWorker::PodWorker(NodeServices &node, const QJsonObject &pod)
    : m_node(node)
    , m_services(*node.runtime.services())
    , m_uid(stringAt(pod, "metadata.uid"))
    , m_key(keyOf(Kind::Pod, pod))
    , m_paths(m_services.layout, m_uid)
    , m_usesHostNetwork(boolAt(pod, "spec.hostNetwork"))
    , m_machine(pod)
    , m_tokens(pod)
    , m_sandbox(makeSandbox())
    , m_sandboxId(QString::fromStdString(monitor::readSmallFile(m_paths.marker().toStdString())))
    , m_firstReportMs(node.context.clock.monotonicMs() + kPendingReportDelayMs)
{
    if (!m_sandboxId.isEmpty())
        m_sandbox->adopt();
    node.context.firewall->attach(pod, m_sandbox->address(), m_sandbox->access().namespacePath);
    node.pauses->thaw(m_uid);
    m_isAdmitted =
        !needsAdmission(pod) || sandbox() || !node.runtime.podContainers(m_uid).isEmpty();
    node.csiVolumes->adopt(pod, this, [this] { noteInputChange(); });
    m_needsClaim = needsOwnClaim(m_paths, pod) || isConditionTrue(pod, composepod::kNeedsClaim);
    weighAdoptedRuns().spawn(&m_tasks, ignore); // it records its failures
    m_timer.setTimerType(Qt::PreciseTimer);
    schedule();
}

void PodWorker::update(const QJsonObject &pod)
{
    for (const char *field : {"metadata.labels", "metadata.annotations"})
        m_areVolumesStale |= valueAt(pod, field) != valueAt(m_machine.pod(), field);
    m_machine.update(pod);
    schedule();
}

void PodWorker::orphan()
{
    m_machine.orphan();
    schedule();
}

void PodWorker::evict(const QString &message)
{
    m_machine.evict(message);
    schedule();
}

void PodWorker::noteInputChange()
{
    m_areVolumesStale = true;
    m_machine.retryNow();
    schedule();
}

void PodWorker::noteAuthorityChange()
{
    m_tokens.noteKeyChange(m_node.context.clock.monotonicMs());
    schedule();
}

void PodWorker::schedule()
{
    m_timer.start(0);
}

void PodWorker::advance()
{
    serveDockerSocket();
    const auto observation = observe();
    if (!observation || m_removing.isRunning())
        return;
    const bool wasEnding = m_machine.isEnding();
    const Step step = m_machine.step(*observation);
    if (!wasEnding && m_machine.isDraining())
        shortenDrain().spawn(&m_tasks, [this](const Result<void> &outcome) {
            if (!outcome)
                qCInfo(lcNode).noquote()
                    << "Cannot shorten the drain of" << m_key.name + u':' << outcome.error().text();
        });
    qint64 sleepMs = std::min(
        step.wakeAtMs.value_or(observation->nowMs + kMaxSleepMs) - observation->nowMs, kMaxSleepMs);
    const qint64 reportDelayMs = stringAt(m_machine.status(), "phase") == u"Pending"
                                     ? m_firstReportMs - m_node.context.clock.monotonicMs()
                                     : 0;
    if (reportDelayMs > 0)
        sleepMs = std::min(sleepMs, reportDelayMs);
    if (step.wakeAtMs || reportDelayMs > 0)
        m_timer.start(int(sleepMs));
    for (const PodEvent &event : step.events)
        record(event);
    reportFailedRuns(*observation);
    followSharedNetwork();
    for (const Action &action : step.actions) {
        perform(action).spawn(&m_tasks, [this, action](const Result<void> &outcome) {
            m_machine.complete(action, outcome, m_node.context.nowMs());
            if (action.type == Action::Type::ReleaseSandbox && outcome)
                Q_EMIT finished();
            schedule();
        });
    }
    if (m_node.isSynced && !m_sandboxId.isEmpty())
        maintainVolumes();
    if (m_areAddressesStale && (m_node.isSynced || usesCheckpoint()) && !m_sandboxId.isEmpty())
        startOnce(m_addressing, followFixedAddresses());
    // The status is stored first, so that the next agent never reports an older one.
    if (m_saving.isRunning())
        return;
    if (m_machine.isOrphan() && m_machine.isFinished())
        startOnce(m_removing, removeAll());
    else if (storedForm() != m_saved)
        startOnce(m_saving, save());
    else if (reportDelayMs <= 0 && (needsReport() || needsDeletion()))
        startOnce(m_reporting, report());
}

/// Empty while a termination message is being read.
std::optional<Observation> PodWorker::observe()
{
    Observation observation{
        m_node.context.nowMs(),
        {},
        m_sandboxId,
        inputs().podIp,
        m_node.context.nodeIp,
        m_node.isSynced || isStaticPodUid(m_uid) || (usesCheckpoint() && m_node.autonomy.isAlone)};
    observation.needsClaim = m_needsClaim;
    bool isComplete = true;
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid)) {
        Run run = toRun(*instance);
        if (run.container == kPauseContainer)
            continue;
        if (run.state == Run::State::Exited && run.message.isEmpty()) {
            if (!m_messages.contains(run.id)) {
                m_messages.insert(run.id, std::nullopt);
                const QString policy = stringAt(
                    containerNamed(m_machine.pod(), run.container), "terminationMessagePolicy");
                readMessage(run.id, run.exitCode != 0 && policy == u"FallbackToLogsOnError")
                    .spawn(&m_tasks, [this](const Result<void> &) { schedule(); });
            }
            isComplete = isComplete && m_messages.value(run.id);
            run.message = m_messages.value(run.id).value_or(QString());
        }
        observation.runs.append(run);
    }
    return isComplete ? std::optional(observation) : std::nullopt;
}

/// Tokens come first: after the agent's start, their volumes cannot be projected without new ones.
void PodWorker::maintainVolumes()
{
    if (const auto dueMs = m_tokens.nextDueMs(); dueMs && !m_machine.isOrphan()) {
        const qint64 delayMs = *dueMs - m_node.context.clock.monotonicMs();
        if (delayMs > 0)
            m_renewalTimer.start(int(delayMs));
        else
            startOnce(m_renewing, renewTokens());
    }
    if (m_areVolumesStale && !m_renewing.isRunning())
        startOnce(m_refreshing, refreshVolumes());
    if (m_needsClaim && !composepod::ownVolumeOf(m_machine.pod()).isEmpty() &&
        runningInstance(composepod::serviceOf(m_machine.pod())))
        startOnce(m_refreshing, useOwnClaimWhileRunning());
}

void PodWorker::startOnce(TaskHandle &handle, Task<> task)
{
    if (!handle.isRunning())
        handle = std::move(task).spawn(&m_tasks, [this](const Result<void> &) { schedule(); });
}

Task<> PodWorker::perform(Action action)
{
    PodPauses &pauses = *m_node.pauses;
    QD_CO_TRY(co_await pauses.awaitEnd(m_machine.pod()));
    if (action.type == Action::Type::CreateSandbox || action.type == Action::Type::Start) {
        if (const QString hold = m_node.hold(); !hold.isEmpty() && !isStaticPodUid(m_uid))
            co_return fail("Held", hold);
    }
    switch (action.type) {
    case Action::Type::CreateSandbox:
        QD_CO_TRY(admit());
        QD_CO_TRY(co_await m_node.devices->allocate(m_machine.pod()));
        co_return co_await pauses.runBetween(m_machine.pod(), createSandbox());
    case Action::Type::ReleaseSandbox:
        co_return co_await releaseSandbox(false);
    case Action::Type::Pull:
        co_return co_await pull(action.container);
    case Action::Type::Start:
        co_return co_await pauses.runBetween(m_machine.pod(), start(action));
    case Action::Type::Remove:
        co_return co_await removeRun(action.runId);
    case Action::Type::Stop:
        for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid)) {
            if (instance->record().id == action.runId)
                instance->requestStop(
                    int(composepod::stopSecondsOf(m_machine.pod(), action.seconds)));
        }
        co_return {};
    default:
        break;
    }
    const QString name = stringAt(action.container, "name");
    const nativeruntime::Instance *run = runningInstance(name);
    const HandlerSetup setup{
        inputs().podIp,
        run && run->record().pod->hasFullProbes,
        [this, name](const QString &message) {
            record({true, "ProbeWarning", message, name});
        },
        run ? run->record().launch.process.environment : QStringList(),
        run ? run->record().pod->hooks : QString(),
        requiresNonRoot(m_machine.pod(), action.container)};
    const std::function<Task<>()> attempt = [&] {
        return runHandler(&m_node.runtime, action, setup);
    };
    if (action.type == Action::Type::PostStart || action.type == Action::Type::PreStop)
        co_return co_await attempt();
    co_return co_await pauses.probe(m_machine.pod(), attempt);
}

Task<> PodWorker::createSandbox()
{
    if (waitsForDiskSpace())
        co_return fail("DiskPressure", "The node is low on disk space");
    const auto claims = co_await awaitClaims();
    if (!claims)
        co_return failWithReason("FailedMount", claims.error());
    if (const auto fetched = co_await fetchTokens(true); !fetched)
        co_return failWithReason("FailedMount", fetched.error());
    m_areVolumesStale = false;
    Projections projections;
    if (const auto projected = project(projections); !projected)
        co_return failWithReason("FailedMount", projected.error());
    const QJsonObject pod = m_machine.pod();
    for (const QString &port : planPodSandbox(pod, {}).ports) {
        if (const auto parsed = containers::parsePort(port); !parsed)
            co_return failWithReason("FailedCreatePodSandBox", parsed.error());
    }
    // A reboot or a failed attempt may have left parts.
    auto done = co_await releaseSandbox(true);
    if (done)
        done = co_await inWorker(m_services.workers, createVolumes, m_paths, pod, projections);
    if (done && !claims->isEmpty())
        done = co_await inWorker(m_services.workers, mountClaims, m_paths, pod, *claims);
    const std::function<bool()> isCancelled = [this] { return m_machine.isEnding(); };
    if (done)
        done = co_await mountNfsVolumes(m_paths, *claims, isCancelled);
    if (done)
        done = co_await applyFsGroupToClaims(*claims, pod);
    if (done)
        done = co_await m_node.csiVolumes->setUp(pod, *claims, isCancelled);
    if (!done)
        co_return failWithReason("FailedMount", done.error());
    m_sandbox = makeSandbox();
    if (!boolAt(pod, "spec.hostUsers", true))
        m_sandbox->useNamespace(m_paths.netNamespace());
    // The endpoints and policies of other nodes without a quorum still have the old address.
    if (usesCheckpoint() && !std::exchange(m_hasTriedSavedAddress, true))
        m_sandbox->requestAddress(savedPod().address);
    done = co_await m_sandbox->create();
    if (done)
        done = co_await m_sandbox->connect();
    m_node.context.firewall->attach(pod, m_sandbox->address(), m_sandbox->access().namespacePath);
    if (done)
        done = co_await addDockerResolver();
    if (done)
        done = co_await createSlice();
    if (done)
        done = co_await m_node.context.firewall->admit(m_uid);
    if (done)
        done = co_await applyFixedAddresses();
    const QString id = randomHex(16);
    done = done.and_then([&] { return nativeruntime::writeFile(m_paths.marker(), id.toLatin1()); });
    if (!done) {
        ignore(co_await releaseSandbox(true));
        co_return failWithReason(
            "FailedCreatePodSandBox", done.error().during("Failed to create pod sandbox"));
    }
    m_sandboxId = id;
    if (const QStringList ignored = planSysctls(pod).ignored; !ignored.isEmpty())
        record(
            {true, "SysctlForbidden",
             "Ignored sysctls that would affect the node: " + ignored.join(u", ")});
    co_return {};
}

Task<> PodWorker::start(Action action)
{
    const char *configError = "CreateContainerConfigError";
    const QJsonObject pod = m_machine.pod();
    const QString name = stringAt(action.container, "name");
    const images::UnpackedImage image = m_pulled.take(name);
    if (!isDnsLabel(name) || !isDnsSubdomain(m_key.name))
        co_return fail(configError, "invalid name");
    auto access = networkAccess();
    if (!access)
        co_return failWithReason("ContainerCreating", access.error());
    action.container = withoutGuards(pod, action.container);
    const bool hasObjects = m_node.context.cache.isReady() || usesCheckpoint();
    if (!hasObjects && !referencedByVariables(pod, action.container).isEmpty())
        co_return fail(configError, "the ConfigMaps and Secrets have not been loaded yet");
    PodInputs known = inputs();
    if (!hasObjects)
        known.apiAddress = lastApiAddress(name);
    auto plan =
        planContainer(known, action.container, image.config, readNodeFacts(m_usesHostNetwork));
    if (!plan)
        co_return failWithReason(configError, plan.error());
    if (const auto confined = checkConfinement(action.container); !confined)
        co_return failWithReason(configError, confined.error());
    const auto equipped = co_await m_node.devices->equip(known, action.container, plan->launch);
    if (!equipped)
        co_return failWithReason("CreateContainerError", equipped.error());
    plan->launch = *equipped;
    if (const auto applied = applyComposeOptions(*plan); !applied)
        co_return failWithReason(configError, applied.error());
    const QString imageRoot = QFileInfo(image.rootDirectory).absoluteFilePath();
    if (const auto added = co_await addNamedGroups(imageRoot, &*plan); !added)
        co_return failWithReason(configError, added.error());
    const auto filled = co_await prepareImageVolumes(imageRoot, action, &*plan);
    if (!filled)
        co_return failWithReason(configError, filled.error());
    const auto reached = co_await checkNfsServers(m_paths, plan->mounts);
    if (!reached)
        co_return failWithReason(configError, reached.error());
    const auto pids = co_await pidNamespaceOf(stringAt(action.container, "targetContainerName"));
    if (!pids)
        co_return failWithReason(configError, pids.error());
    nativeruntime::Record run{.id = randomHex(16)};
    const auto mounts = co_await inWorker(
        poolForMounts(m_paths, plan->mounts, m_services.workers), prepareRunMounts, m_paths, pod,
        action.container, run.id, *plan);
    if (!mounts)
        co_return failWithReason(configError, mounts.error());
    run.name = m_key.name.left(kUnitPodNameLength) + u'_' + name;
    run.image = stringAt(action.container, "image");
    run.imageDigest = image.digest;
    run.imageRoot = imageRoot;
    run.created = QDateTime::fromMSecsSinceEpoch(m_node.context.nowMs(), QTimeZone::utc());
    run.launch = plan->launch;
    run.launch.mounts = *mounts;
    run.sandbox.network = QLatin1String(m_usesHostNetwork ? "host" : "pod");
    access->pidNamespacePath = *pids;
    run.pod =
        withNodeStop({m_uid, name, action.attempt, action.failures, m_sandboxId, *access}, pod);
    run.pod->hasFullProbes = true;
    run.pod->hooks = takeHooks(run.launch.process);
    run.pod->logFields = logFieldsOf(objects(), m_node.runtime, pod, name);
    run.pod->holdsOutput = annotationOf(pod, kHoldsOutput) == u"true";
    if (name == composepod::serviceOf(pod))
        run.pod->imageProbes = planImageProbes(composepod::optionsOf(pod), image.config);
    if (const auto started = co_await m_node.runtime.runInPod(run); !started) {
        QFile::remove(m_paths.message(run.id));
        co_return failWithReason("CreateContainerError", started.error());
    }
    recordStart(run);
    co_return {};
}

void PodWorker::recordStart(const nativeruntime::Record &run) const
{
    const QString &name = run.pod->container;
    record({false, "Created", "Created container: " + name, name});
    for (const QString &warning : containers::limitWarnings(run.launch.limits))
        record({true, "LimitNotEnforced", warning, name});
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid)) {
        if (const Run seen = toRun(*instance); seen.id == run.id && seen.reason == u"StartError")
            record({true, "Failed", "Error: " + seen.message, name});
        else if (seen.id == run.id)
            record({false, "Started", "Started container " + name, name});
    }
}

/// It needs no image: its root is empty but for the monitor, which is static.
Task<> PodWorker::startPause()
{
    QD_CO_TRY(co_await removePause());
    nativeruntime::Record run{.id = randomHex(16), .imageRoot = m_paths.run + "/pause"};
    run.name = m_key.name.left(kUnitPodNameLength) + u'_' + kPauseContainer;
    run.created = QDateTime::fromMSecsSinceEpoch(m_node.context.nowMs(), QTimeZone::utc());
    run.launch = {.readOnlyRoot = true, .restartPolicy = "no", .slice = podSlice(m_uid)};
    run.launch.process = {{"/pause", "pause"}, {}, "/", "65535:65535", {}, {}, true};
    run.launch.mounts.append({m_services.layout.monitorProgram, "/pause", true});
    run.sandbox.network = QStringLiteral("none");
    QD_CO_TRY_ASSIGN(users, userNamespaceOf(m_paths, m_machine.pod()));
    run.pod =
        stoppedLast({.uid = m_uid, .container = kPauseContainer, .access = {.users = *users}});
    QD_CO_TRY(makeDirectory(run.imageRoot, 0755));
    QD_CO_TRY(co_await m_node.runtime.runInPod(run));
    if (!runningInstance(kPauseContainer))
        recordStart(run); // with the reason, which no status shows
    co_return {};
}

Task<> PodWorker::removePause()
{
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid)) {
        if (const Run run = toRun(*instance); run.container == kPauseContainer)
            co_return co_await removeRun(run.id);
    }
    co_return {};
}

/// The file that a container with this target joins; empty if it joins none.
Task<QString> PodWorker::pidNamespaceOf(QString container)
{
    if (boolAt(m_machine.pod(), "spec.shareProcessNamespace") && !hasOwnInit(m_machine.pod()))
        container = kPauseContainer;
    if (container.isEmpty() || boolAt(m_machine.pod(), "spec.hostPID"))
        co_return QString();
    if (container == kPauseContainer && !runningInstance(container))
        QD_CO_TRY(co_await m_pauseStarts.run(container, startPause()));
    const nativeruntime::Instance *target = runningInstance(container);
    if (!target)
        co_return fail(code::notFound, "the target container \"" + container + "\" is not running");
    co_return co_await inWorker(
        m_services.workers, pinPidNamespace, m_paths, target->record().id, target->status().pid);
}

const nativeruntime::Instance *PodWorker::runningInstance(const QString &container) const
{
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid)) {
        if (toRun(*instance).container == container && instance->status().pid != 0)
            return instance;
    }
    return nullptr;
}

Task<> PodWorker::removeRun(QString id)
{
    api::ContainerAction removal;
    removal.verb = QStringLiteral("remove");
    removal.force = true;
    const auto removed = co_await m_node.runtime.act(id, removal);
    m_messages.remove(id);
    QFile::remove(m_paths.message(id));
    co_return removed;
}

Task<> PodWorker::readMessage(QString runId, bool fallsBackToLog)
{
    QString message = readTerminationMessage(m_paths, runId);
    if (message.isEmpty() && fallsBackToLog) {
        if (auto log = m_node.runtime.readLog(runId, {kMessageLogLines})) {
            const auto output =
                co_await collectOutput(std::move(*log), kMessageLogBytes, kMessageLogSeconds);
            message = output ? QString::fromUtf8(output->tail) : QString();
        }
    }
    m_messages.insert(runId, message);
    co_return {};
}

/// Requests the tokens that are due, and gives the error of one that was not issued.
Task<> PodWorker::fetchTokens(bool withMissing)
{
    if (usesCheckpoint())
        co_return {};
    const Clock &clock = m_node.context.clock;
    const QList<TokenSpec> specs = m_tokens.due(clock.monotonicMs(), withMissing);
    Result<void> done;
    for (const TokenSpec &spec : specs) {
        auto requesting = m_node.tokens({m_key, m_uid, spec});
        const auto token = co_await requesting;
        m_tokens.complete(spec, token, clock.monotonicMs());
        m_areVolumesStale |= token.has_value();
        Q_EMIT changed();
        if (!token)
            done = fail(volumeError(
                token.error().during("failed to fetch token"),
                volumeWithToken(m_machine.pod(), spec)));
    }
    co_return done;
}

Task<> PodWorker::renewTokens()
{
    if (const auto fetched = co_await fetchTokens(false); !fetched)
        record({true, "FailedMount", fetched.error().text()});
    co_return {};
}

/// A volume whose source is gone keeps its files.
Task<> PodWorker::refreshVolumes()
{
    m_areVolumesStale = false;
    const QJsonObject pod = m_machine.pod();
    Projections projections;
    Result<void> done = project(projections);
    if (!projections.isEmpty()) {
        const auto written =
            co_await inWorker(m_services.workers, writeProjections, m_paths, pod, projections);
        done = done ? written : done;
        if (!written)
            m_tokens.renewBy(m_node.context.clock.monotonicMs() + kTokenRewriteDelayMs);
    }
    if (!done)
        record({true, "FailedMount", done.error().text()});
    co_return {};
}

/// A failure is not retried until the next change: a full disk must not block the status.
Task<> PodWorker::save()
{
    m_saved = storedForm();
    Q_EMIT changed();
    const auto saved = co_await inWorker(m_services.workers, savePod, m_paths, m_saved);
    if (!saved)
        qCWarning(lcNode).noquote() << "Pod" << m_key.name << saved.error().text();
    co_return {};
}

Task<> PodWorker::report()
{
    Api &server = m_node.context.api;
    bool hasProgressed = false;
    if (needsReport()) {
        const Mutation mutation = [status = m_machine.status(), isLost = isNodeLost(),
                                   nowMs = m_node.context.nowMs()](QJsonObject &pod) {
            applyStatus(pod, status, isLost, nowMs);
            return Result<void>();
        };
        const quint64 revision = m_node.context.state().find(m_key)->resourceVersion;
        const auto written = co_await server.mutate(m_key, m_uid, mutation);
        hasProgressed = written && (*written)->resourceVersion != revision;
    } else {
        DeleteOptions options;
        options.gracePeriodSeconds = 0;
        options.uid = m_uid;
        const auto deleted = co_await server.remove(m_key, options);
        hasProgressed = m_isDeletionSent = deleted.has_value();
    }
    if (!hasProgressed)
        co_await sleepFor(kWriteRetryDelay);
    co_return {};
}

Task<> PodWorker::removeAll()
{
    QStringList ids;
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid))
        ids += instance->record().id;
    for (const QString &id : std::as_const(ids))
        ignore(co_await removeRun(id));
    auto done = co_await releaseRemainingNetwork();
    if (done)
        done = co_await inWorker(m_services.workers, removeTree, m_paths.state);
    if (done && m_node.runtime.podContainers(m_uid).isEmpty()) {
        Q_EMIT removed();
        co_return {};
    }
    qCWarning(lcNode).noquote() << "Cannot remove the files of pod" << m_key.name
                                << (done ? QString() : done.error().text());
    co_await sleepFor(kRemovalRetryDelay);
    co_return {};
}

bool PodWorker::needsReport() const
{
    const ObjectPtr current = m_node.context.state().find(m_key);
    if (!m_node.isSynced || !current || current->uid != m_uid)
        return false;
    QJsonObject wanted = current->json;
    applyStatus(wanted, m_machine.status(), isNodeLost(), m_node.context.nowMs());
    return wanted.value(u"status") != valueAt(current->json, "status");
}

bool PodWorker::needsDeletion() const
{
    const ObjectPtr current = m_node.context.state().find(m_key);
    return m_node.isSynced && m_machine.isFinished() && !m_isDeletionSent && current &&
           current->uid == m_uid && current->deleting;
}

bool PodWorker::isNodeLost() const
{
    const ObjectPtr node = m_node.context.state().find({Kind::Node, {}, m_node.context.nodeName});
    return node && stringAt(findCondition(node->json, "Ready"), "status") == u"Unknown";
}

/// The pod with the kubelet's own status, whatever others have written. The conditions of the
/// readiness gates are left out: no status is reported before they have been read again.
QJsonObject PodWorker::storedForm() const
{
    QJsonObject pod = m_machine.pod();
    removeAt(pod, "metadata.resourceVersion");
    removeAt(pod, "metadata.managedFields");
    pod.insert(u"status", m_machine.status());
    return pod;
}

PodInputs PodWorker::inputs() const
{
    const QString &nodeIp = m_node.context.nodeIp;
    const QString podIp = m_usesHostNetwork ? nodeIp : sandbox() ? m_sandbox->address() : QString();
    const Tokens tokens = usesCheckpoint() ? savedPod().tokens : m_tokens.tokens();
    return {objects(), m_machine.pod(), nodeIp, podIp, tokens};
}

/// The address of the API that an earlier run of the container was given; empty if there is none.
QString PodWorker::lastApiAddress(const QString &container) const
{
    const QString prefix = QStringLiteral("KUBERNETES_SERVICE_HOST=");
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(m_uid)) {
        const nativeruntime::Record &run = instance->record();
        if (!run.pod || run.pod->container != container)
            continue;
        for (const QString &variable : run.launch.process.environment) {
            if (variable.startsWith(prefix))
                return variable.mid(prefix.size());
        }
    }
    return {};
}

/// Adds the volumes that can be projected, and gives the error of one that cannot.
Result<void> PodWorker::project(Projections &projections) const
{
    Result<void> done;
    for (const QJsonObject &volume : objectsAt(m_machine.pod(), "spec.volumes")) {
        if (!isProjected(volume))
            continue;
        if (const auto files = projectVolume(inputs(), volume))
            projections.insert(stringAt(volume, "name"), *files);
        else
            done = fail(volumeError(files.error(), stringAt(volume, "name")));
    }
    return done;
}

/// Older exits were reported when they happened, possibly by the agent before a restart.
void PodWorker::reportFailedRuns(const Observation &observation) const
{
    constexpr qint64 kMaxExitAgeMs = 60'000;
    const ObjectPtr pod = m_node.context.state().find(m_key);
    if (!pod || pod->uid != m_uid)
        return;
    for (const Run &run : observation.runs) {
        if (run.state == Run::State::Exited && observation.nowMs - run.finishedMs < kMaxExitAgeMs &&
            listOfContainer(pod->json, run.container) != u"spec.ephemeralContainers")
            m_node.context.events.reportFailure(
                *pod, run.reason,
                QStringLiteral("container %1 exited with code %2")
                    .arg(run.container)
                    .arg(run.exitCode));
    }
}

void PodWorker::record(const PodEvent &event) const
{
    const ObjectPtr pod = m_node.context.state().find(m_key);
    if (!pod || pod->uid != m_uid)
        return;
    const QString path =
        listOfContainer(pod->json, event.container) + u'{' + event.container + u'}';
    m_node.context.events.record(
        *pod, "kubelet", event.isWarning ? EventType::Warning : EventType::Normal, event.reason,
        event.message, event.container.isEmpty() ? QString() : path);
}

} // namespace qd::kube::kubelet
