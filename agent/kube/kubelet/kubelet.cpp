// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/kubelet.h"

#include "agent/containers/native/log_reader.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kubelet/device_manager.h"
#include "agent/kube/kubelet/engine/storage_limits.h"
#include "agent/kube/kubelet/log_export.h"
#include "agent/kube/kubelet/pod_worker.h"
#include "agent/kube/kubelet/pressure_monitor.h"
#include "agent/kube/kubelet/static_pods.h"
#include "agent/kube/kubelet/storage_monitor.h"
#include "agent/kube/kubelet/volume_reclaimer.h"
#include "agent/kube/kubelet/workload_logs.h"
#include "shared/base/log.h"
#include "shared/formats/kube/pod_output.h"
#include "shared/formats/kube/status.h"

#include <QDir>
#include <set>

namespace qd::kube::kubelet {
namespace {

constexpr std::chrono::seconds kSyncRetryDelay{1};

bool isAuthorityChange(const Change &change)
{
    return change.kind() == Kind::ConfigMap && change.before && change.after &&
           change.after->key.name == kRootCaConfigMap &&
           valueAt(change.before->json, "data") != valueAt(change.after->json, "data");
}

/// Keeps one PodWorker for each pod that is bound to this node or has left something on it.
class Kubelet : public NodePods {
public:
    Kubelet(
        const NodeServices &node, const control::FeatureContext &agent, const Settings &settings);

    Task<AttachmentPtr> logs(QString uid, QString container, LogOptions options) override;
    Task<AttachmentPtr> exec(QString uid, QString container, ExecOptions options) override;
    Result<QString> networkNamespace(const QString &uid) const override;
    Task<QMap<QString, containers::Counters>> counters(QString uid) override;
    void setAutonomy(Autonomy autonomy) override;
    SavedPods savedPods() const override;
    QList<QJsonObject> currentPods() const override;
    ProbeCounts probeCounts(const QString &uid) const override
    {
        const auto worker = find(uid);
        return worker ? (*worker)->machine().probeCounts() : ProbeCounts();
    }
    Task<qint64> whilePaused(QList<Key> claims, qint64 limitMs, PodPauses::Work work) override;
    bool usesClaim(const Key &claim) const override;
    QString logFileError() const override { return m_logExport ? m_logExport->error() : QString(); }
    void followHold();

private:
    void recover();
    void handle(const Change &change);
    void accept(const Object &pod);
    void add(const QJsonObject &pod);
    void followInputs(const QString &uid, const QJsonObject &pod);
    void monitorPressure();
    void monitorStorage();
    void manageDevices(const Settings &settings);
    void noteFreeResources();
    void exportLogs();
    void runStaticPods();
    void requestSync();
    Task<> synchronize();
    void reconcile();
    Task<> refuse(ObjectPtr pod);
    Result<const PodWorker *> find(const QString &uid) const;
    /// The IDs of the pod's running containers, by name.
    StringMap runningContainers(const QString &uid) const;

    NodeServices m_node;
    const QString m_unavailable;
    std::optional<DeviceManager> m_devices;
    PodWorkers m_workers;
    std::multimap<Key, QString> m_readers; ///< the UIDs of the pods that refer to an object
    std::set<QString> m_unreadable;        ///< UIDs that have remains but no stored pod
    StaticPods m_static;
    std::optional<VolumeReclaimer> m_reclaimer;
    const QString m_evictionThresholds;
    std::optional<PressureMonitor> m_pressure;
    const LogExport::Setup m_logSetup;
    std::optional<LogExport> m_logExport;
    std::set<QString> m_collectors; ///< the UIDs of the pods that mount the log files
    SingleShotTimer m_logTimer{[this] { exportLogs(); }};
    bool m_isHeld = !m_node.hold().isEmpty();
    bool m_needsSync = false;
    TaskHandle m_syncing;
    TaskHandle m_storageMonitor;
};

Kubelet::Kubelet(
    const NodeServices &node, const control::FeatureContext &agent, const Settings &settings)
    : m_node(node)
    , m_unavailable(agent.workloads.unavailable)
    , m_static(node.context, agent, settings.manifestDirectory, [this] { runStaticPods(); })
    , m_evictionThresholds(settings.evictionThresholds)
    , m_logSetup{
          agent.journalDirectory, kNodeLogDirectory,
          agent.workloads.stateDirectory + "/kube/log-cursor"}
{
    m_node.workers = &m_workers;
    connect(&m_node.context.cache, &Cache::changed, this, &Kubelet::handle);
    connect(
        &m_node.runtime, &nativeruntime::NativeRuntime::podChanged, this,
        [this](const QString &uid) {
            if (const auto worker = m_workers.find(uid); worker != m_workers.end())
                worker->second->schedule();
            m_logTimer.schedule();
        });
    if (m_node.runtime.services()) {
        m_reclaimer.emplace(
            m_node.context, m_node.runtime.trash(),
            m_node.runtime.services()->layout.stateDirectory);
        manageDevices(settings);
        recover();
        if (QFileInfo::exists(m_logSetup.cursorFile)) {
            m_logExport.emplace(m_logSetup);
            m_logTimer.schedule();
        }
    }
    if (m_node.context.cache.isActive())
        monitorPressure();
    if (!m_workers.empty() || !m_unreadable.empty() ||
        !m_node.context.state().podsOnNode(m_node.context.nodeName).empty())
        requestSync();
}

/// The stored pods go on at once, because a quorum may be a long time coming.
void Kubelet::recover()
{
    const nativeruntime::Layout &layout = m_node.runtime.services()->layout;
    QStringList uids = QDir(PodPaths::parent(layout)).entryList(QDir::Dirs | QDir::NoDotAndDotDot) +
                       m_node.runtime.podUids();
    uids.removeDuplicates();
    for (const QString &uid : std::as_const(uids)) {
        if (!isPodUid(uid))
            continue;
        if (const auto pod = loadPod(PodPaths(layout, uid))) {
            add(*pod);
        } else {
            qCWarning(lcNode).noquote() << "Cannot load pod" << uid << pod.error().text();
            m_unreadable.insert(uid);
        }
    }
    StaticPods::Pods running;
    for (const auto &[uid, worker] : m_workers) {
        if (isStaticPodUid(uid))
            running.insert(uid, worker->machine().pod());
    }
    m_static.start(running);
}

/// The new version of a static pod starts when the old one is gone, whose ports it may need.
void Kubelet::runStaticPods()
{
    const StaticPods::Pods &wanted = m_static.pods();
    std::set<Key> present;
    for (const auto &[uid, worker] : m_workers) {
        if (!isStaticPodUid(uid))
            continue;
        present.insert(worker->key());
        if (!wanted.contains(uid))
            worker->orphan();
    }
    for (auto pod = wanted.begin(); pod != wanted.end(); ++pod) {
        if (!m_workers.contains(pod.key()) && !present.contains(keyOf(Kind::Pod, *pod))) {
            add(*pod);
            requestSync();
        }
    }
}

void Kubelet::handle(const Change &change)
{
    const QString &nodeName = m_node.context.nodeName;
    const Key &key = change.object().key;
    const auto isMirror = [&nodeName](const ObjectPtr &pod) {
        return pod && pod->nodeName == nodeName && isStaticPodUid(pod->uid);
    };
    const bool mayUnblockMirror =
        key.kind == Kind::Namespace || (!change.before && key.kind == Kind::Node) ||
        (!change.after && key.kind == Kind::Pod && key.name.endsWith(nodeName));
    if (mayUnblockMirror || isMirror(change.before) || isMirror(change.after))
        m_static.requestMirroring();
    if (key.kind == Kind::Pod) {
        const bool isOurs = change.after && change.after->nodeName == nodeName;
        const bool isGone = change.before && change.before->nodeName == nodeName &&
                            (!isOurs || change.after->uid != change.before->uid);
        if (isOurs && m_node.isSynced)
            accept(*change.after);
        // A removal may come from a listing that is behind. Only a finished pod has nothing to
        // lose.
        const auto worker = isGone ? m_workers.find(change.before->uid) : m_workers.end();
        if (worker != m_workers.end() && change.before->deleting &&
            worker->second->machine().isFinished() && !isMirror(change.before))
            worker->second->orphan();
        else if (worker != m_workers.end() || (isOurs && !m_node.isSynced))
            requestSync();
    } else if (key.kind == Kind::Node && key.name == nodeName) {
        monitorPressure();
        for (const auto &[uid, worker] : m_workers)
            worker->schedule();
    } else if (key.kind == Kind::Service || key.kind == Kind::EndpointSlice) {
        for (const auto &[uid, worker] : m_workers) {
            if (worker->key().ns == key.ns)
                worker->noteServiceChange();
        }
    } else if (key == systemNamespaceKey()) {
        monitorStorage();
    } else {
        const auto [first, last] = m_readers.equal_range(key);
        for (auto reader = first; reader != last; ++reader) {
            PodWorker &worker = *m_workers.at(reader->second);
            worker.noteInputChange();
            if (isAuthorityChange(change))
                worker.noteAuthorityChange();
        }
    }
}

void Kubelet::followHold()
{
    if (std::exchange(m_isHeld, !m_node.hold().isEmpty()) && !m_isHeld) {
        for (const auto &[uid, worker] : m_workers)
            worker->noteInputChange();
    }
}

void Kubelet::setAutonomy(Autonomy autonomy)
{
    const bool becomesAlone = autonomy.isAlone && !m_node.autonomy.isAlone;
    m_node.autonomy = std::move(autonomy);
    if (!becomesAlone || m_node.isSynced || !m_node.runtime.services())
        return;
    for (const ObjectPtr &pod : m_node.autonomy.objects.podsOnNode(m_node.context.nodeName)) {
        // Unlike the checkpoint, a pod's own file may be damaged by a power failure.
        if (m_node.autonomy.pods.contains(pod->uid) && m_unreadable.erase(pod->uid) > 0)
            add(pod->json);
    }
    for (const auto &[uid, worker] : m_workers)
        worker->noteInputChange();
}

SavedPods Kubelet::savedPods() const
{
    SavedPods pods;
    for (const auto &[uid, worker] : m_workers)
        pods.insert(uid, worker->savedPod());
    return pods;
}

QList<QJsonObject> Kubelet::currentPods() const
{
    QList<QJsonObject> pods;
    for (const auto &[uid, worker] : m_workers) {
        if (!worker->machine().isOrphan())
            applyStatus(
                pods.emplace_back(worker->machine().pod()), worker->machine().status(), false,
                m_node.context.nowMs());
    }
    return pods;
}

Task<qint64> Kubelet::whilePaused(QList<Key> claims, qint64 limitMs, PodPauses::Work work)
{
    QList<QJsonObject> pods;
    for (const auto &[uid, worker] : m_workers)
        pods.append(worker->machine().pod());
    co_return co_await m_node.pauses->run(pods, claims, limitMs, work);
}

void Kubelet::accept(const Object &pod)
{
    const auto worker = m_workers.find(pod.uid);
    if (isStaticPodUid(pod.uid) && m_node.runtime.services()) {
        if (worker != m_workers.end()) // a mirror only receives the status
            worker->second->schedule();
    } else if (worker != m_workers.end()) {
        if (!ephemeralContainers(pod.json).isEmpty())
            followInputs(pod.uid, pod.json);
        worker->second->update(pod.json);
    } else if (m_node.runtime.services() && isPodUid(pod.uid)) {
        add(pod.json);
    } else {
        refuse(std::make_shared<Object>(pod)).spawn(this, ignore);
    }
}

void Kubelet::add(const QJsonObject &pod)
{
    const QString uid = stringAt(pod, "metadata.uid");
    followInputs(uid, pod);
    monitorPressure();
    m_devices->listenIfNeeded(pod);
    if (hasStorageLimits(pod))
        monitorStorage();
    if (collectsLogs(pod)) {
        m_collectors.insert(uid);
        m_logTimer.schedule();
    }
    const auto &worker = m_workers[uid] = std::make_unique<PodWorker>(m_node, pod);
    const auto forget = [this, uid] {
        followInputs(uid, {});
        m_collectors.erase(uid);
        m_logTimer.schedule();
        m_workers.erase(uid);
        if (isStaticPodUid(uid))
            runStaticPods();
    };
    connect(worker.get(), &PodWorker::finished, this, [this] { m_logTimer.schedule(); });
    connect(worker.get(), &PodWorker::finished, this, &Kubelet::noteFreeResources);
    connect(worker.get(), &PodWorker::changed, this, &NodePods::changed);
    connect(worker.get(), &PodWorker::removed, this, forget, Qt::QueuedConnection);
}

void Kubelet::followInputs(const QString &uid, const QJsonObject &pod)
{
    std::erase_if(m_readers, [&uid](const auto &reader) { return reader.second == uid; });
    for (const Key &key : referencedObjects(pod))
        m_readers.emplace(key, uid);
}

/// A cluster that uses no pods takes no samples.
void Kubelet::monitorPressure()
{
    if (m_pressure || !m_node.runtime.services())
        return;
    m_pressure.emplace(m_node, m_workers, m_evictionThresholds);
    m_devices->listenIfNeeded();
}

void Kubelet::monitorStorage()
{
    if (!m_storageMonitor.isRunning())
        m_storageMonitor = enforceStorageLimits(&m_node).spawn(this, ignore); // it logs failures
}

void Kubelet::manageDevices(const Settings &settings)
{
    const auto isActive = [this](const QString &uid) {
        const auto worker = m_workers.find(uid);
        return worker == m_workers.end() ? m_unreadable.contains(uid)
                                         : !worker->second->machine().isFinished();
    };
    m_node.devices = &m_devices.emplace(
        m_node.context, DeviceManager::Setup{
                            m_node.runtime.services()->layout.stateDirectory, settings.devices,
                            isActive, [this] { noteFreeResources(); }});
}

void Kubelet::noteFreeResources()
{
    for (const auto &[uid, worker] : m_workers)
        worker->noteFreeResources();
}

void Kubelet::exportLogs()
{
    LogExport::Demand demand{.sinceMs = m_node.context.nowMs()};
    demand.hasCollector = std::ranges::any_of(m_collectors, [this](const QString &uid) {
        return !m_workers.at(uid)->machine().isFinished();
    });
    if (demand.hasCollector && !m_logExport)
        m_logExport.emplace(m_logSetup);
    if (!m_logExport)
        return;
    for (const auto &[uid, worker] : m_workers) {
        for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(uid)) {
            const nativeruntime::Record &run = instance->record();
            demand.sinceMs = std::min(demand.sinceMs, run.created.toMSecsSinceEpoch());
            if (run.pod)
                demand.runs.insert(
                    nativeruntime::unitName(run),
                    logPathsOf(
                        worker->machine().pod(), run.pod->container, run.pod->attempt, run.id));
        }
    }
    m_logExport->update(demand);
}

void Kubelet::requestSync()
{
    m_needsSync = true;
    if (!m_syncing.isRunning())
        m_syncing = synchronize().spawn(this, ignore);
}

Task<> Kubelet::synchronize()
{
    co_await yield(); // leaves the cache's signal
    while (std::exchange(m_needsSync, false)) {
        const auto synced = co_await m_node.context.cache.sync();
        if (synced) {
            reconcile();
        } else {
            m_needsSync = true;
            co_await sleepFor(kSyncRetryDelay);
        }
    }
    co_return {};
}

/// The cache is current, so a pod that is not in it is gone.
void Kubelet::reconcile()
{
    const bool isFirst = !std::exchange(m_node.isSynced, true);
    std::set<QString> bound;
    for (const ObjectPtr &pod : m_node.context.state().podsOnNode(m_node.context.nodeName)) {
        bound.insert(pod->uid);
        if (isFirst)
            accept(*pod);
    }
    for (const QString &uid : std::exchange(m_unreadable, {})) {
        if (m_workers.contains(uid))
            continue;
        QJsonArray specs; // enough to stop its containers
        for (const QString &name : runningContainers(uid).keys())
            specs.append(QJsonObject{{"name", name}});
        add(
            {{"metadata", QJsonObject{{"uid", uid}}},
             {"spec", QJsonObject{{"containers", specs}}}});
        if (isStaticPodUid(uid)) // its manifest is gone, or it would have a worker
            m_workers.at(uid)->orphan();
    }
    for (const auto &[uid, worker] : m_workers) {
        if (!bound.contains(uid) && !isStaticPodUid(uid))
            worker->orphan();
    }
}

/// A node that cannot run containers leaves its pods pending, but lets them be deleted.
Task<> Kubelet::refuse(ObjectPtr pod)
{
    co_await yield(); // leaves the cache's signal
    if (!pod->deleting) {
        if (stringAt(pod->json, "status.phase") == u"Pending")
            m_node.context.events.record(
                *pod, "kubelet", EventType::Warning, "FailedCreatePodSandBox", m_unavailable);
        co_return {};
    }
    DeleteOptions options;
    options.gracePeriodSeconds = 0;
    options.uid = pod->uid;
    for (;;) {
        const ObjectPtr current = m_node.context.state().find(pod->key);
        if (!current || current->uid != pod->uid ||
            integerAt(current->json, "metadata.deletionGracePeriodSeconds") == 0)
            co_return {};
        if (const auto removed = co_await m_node.context.api.remove(pod->key, options); removed)
            co_return {};
        co_await sleepFor(kSyncRetryDelay);
    }
}

Result<const PodWorker *> Kubelet::find(const QString &uid) const
{
    if (const auto worker = m_workers.find(uid); worker != m_workers.end())
        return worker->second.get();
    return fail(badRequestError(
        m_unavailable.isEmpty()
            ? QStringLiteral("the pod has not started on node \"%1\"").arg(m_node.context.nodeName)
            : m_unavailable));
}

StringMap Kubelet::runningContainers(const QString &uid) const
{
    StringMap ids;
    for (const nativeruntime::Instance *instance : m_node.runtime.podContainers(uid)) {
        if (const nativeruntime::Record &record = instance->record();
            record.pod && instance->status().pid != 0 && record.pod->container != kPauseContainer)
            ids.insert(record.pod->container, record.id);
    }
    return ids;
}

Task<LocalPods::AttachmentPtr> Kubelet::logs(QString uid, QString container, LogOptions options)
{
    const auto id = find(uid).and_then([&](const PodWorker *worker) {
        return runForLog(
            worker->machine().pod(), worker->machine().status(), container, options.previous);
    });
    QD_CO_TRY(id);
    constexpr qint64 kMaxSinceMs = std::numeric_limits<qint64>::max() / 1000;
    const nativeruntime::LogSelection selection{
        int(std::min<qint64>(options.tailLines.value_or(-1), std::numeric_limits<int>::max())),
        options.follow, std::clamp<qint64>(options.sinceMs.value_or(0), 0, kMaxSinceMs) * 1000,
        options.timestamps};
    auto log = m_node.runtime.readLog(*id, selection);
    if (!log)
        co_return fail(
            badRequestError("unable to retrieve container logs for " + kContainerIdPrefix + *id));
    co_return std::move(log);
}

Task<LocalPods::AttachmentPtr> Kubelet::exec(QString uid, QString container, ExecOptions options)
{
    if (const auto worker = find(uid))
        QD_CO_TRY(co_await m_node.pauses->awaitEnd((*worker)->machine().pod()));
    if (options.command == QStringList(kFirstAttachCommand)) {
        for (const nativeruntime::Instance *run : m_node.runtime.podContainers(uid)) {
            if (const auto &member = run->record().pod; member && member->container == container)
                co_return m_node.runtime.attachFromStart(run->record().id);
        }
    }
    const QString id = runningContainers(uid).value(container);
    if (id.isEmpty())
        co_return fail(
            badRequestError(QStringLiteral("container not found (\"%1\")").arg(container)));
    api::ContainerExec request;
    request.command = options.command;
    request.input = options.input;
    request.terminal = options.terminal;
    auto opening = options.command.isEmpty() ? m_node.runtime.attach(id, options.input)
                                             : m_node.runtime.exec(id, request);
    auto attachment = co_await opening;
    if (!attachment)
        co_return fail(statusError(500, "InternalError", attachment.error().text()));
    co_return std::move(attachment);
}

Result<QString> Kubelet::networkNamespace(const QString &uid) const
{
    return find(uid).and_then([](const PodWorker *worker) -> Result<QString> {
        if (!worker->sandbox())
            return fail(badRequestError(
                QStringLiteral("pod \"%1\" is not running").arg(worker->key().name)));
        return worker->sandbox()->access().namespacePath;
    });
}

Task<QMap<QString, containers::Counters>> Kubelet::counters(QString uid)
{
    QMap<QString, containers::Counters> all;
    const StringMap ids = runningContainers(uid);
    for (auto id = ids.begin(); id != ids.end(); ++id) {
        if (const auto one = co_await m_node.runtime.counters(id.value()))
            all.insert(id.key(), *one);
    }
    co_return all;
}

bool Kubelet::usesClaim(const Key &claim) const
{
    return !m_unreadable.empty() || std::ranges::any_of(m_workers, [&claim](const auto &entry) {
        const PodMachine &machine = entry.second->machine();
        const bool isUnknown = entry.second->key().name.isEmpty();
        return !machine.isFinished() &&
               (isUnknown || kinds::claimsOf(machine.pod()).contains(claim));
    });
}

} // namespace

std::unique_ptr<NodePods> start(
    const Context &context, const control::FeatureContext &agent,
    nativeruntime::NativeRuntime &runtime, images::ImageService &images, fleet::Service &fleet,
    const Settings &settings, TokenSource tokens)
{
    auto kubelet = std::make_unique<Kubelet>(
        NodeServices{
            context, runtime, images, [&fleet] { return fleet.podHold(); }, std::move(tokens),
            settings.dockerView},
        agent, settings);
    QObject::connect(&fleet, &fleet::Service::stateChanged, kubelet.get(), &Kubelet::followHold);
    serveWorkloadLogs(context, agent, runtime, kubelet.get());
    return kubelet;
}

} // namespace qd::kube::kubelet
