// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/autonomy/site.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/containers/images/image_service.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/node_view.h"
#include "agent/kube/dns/engine/sky_records.h"
#include "agent/kube/kubelet/node_pods.h"
#include "agent/kube/policy/engine/calico.h"
#include "agent/kube/policy/engine/kubernetes.h"
#include "agent/operations/autonomy/engine/local_endpoints.h"
#include "agent/operations/autonomy/engine/selection.h"
#include "agent/operations/autonomy/setting.h"
#include "agent/operations/core/keys.h"
#include "shared/async/async.h"
#include "shared/async/retry.h"
#include "shared/base/log.h"

#include <QFile>

namespace qd::autonomy {
namespace {

constexpr std::chrono::milliseconds kProbeInterval{5'000};
constexpr std::chrono::milliseconds kRetryDelay{500};
constexpr std::chrono::seconds kResumeRetryDelay{2};
/// Outlasts an election, and lets a removed node learn of its removal.
constexpr int kQuorumTimeoutMs = 4'000;
/// Such a node has already waited for etcd, for up to 5 s, before its features start.
constexpr int kFirstEtcdTimeoutMs = 1'500;
constexpr int kSaveDelayMs = 300;
/// For what changes all the time in a large cluster.
constexpr int kLateSaveDelayMs = 10'000;
constexpr int kViewDelayMs = 50;
/// The controllers need a leader and this node's statuses before its endpoints are right again.
constexpr int kHandoverMs = 20'000;
constexpr qsizetype kMaxListedExclusions = 100;

QStringList savedRoots(const QString &machineId)
{
    return {
        policy::kPolicyKeys, policy::kCalicoRoot, policy::kNodeRecordKeys, kube::dns::kSkyDirectory,
        QString(operations::kNodeSecretRoot) + u'/' + machineId};
}

} // namespace

Site::Site(operations::Context context, std::function<void()> changed)
    : m_context(std::move(context))
    , m_changed(std::move(changed))
    , m_file(m_context.agent.workloads.stateDirectory, m_context.agent.machineId)
    , m_setting(m_context.agent.store, kSettingKey)
    , m_controller(
          m_context.runtime, {.name = "autonomy",
                              .scope = operations::Scope::EveryNode,
                              .backoff = {kRetryDelay, kRetryDelay},
                              .needsQuorum = false,
                              .reportsFailures = false,
                              .step = std::bind_front(&Site::decide, this)})
{
    connect(&m_setting, &operations::RecordMirror::changed, this, &Site::noteSetting);
    m_writer.setMaxThreadCount(1);
    m_viewTimer.setInterval(kViewDelayMs);
    connect(&m_context.kubernetes.cache, &kube::Cache::changed, this, &Site::noteObject);
    connect(&m_context.fleet, &fleet::Service::unitsChanged, this, &Site::noteUnits);
    connect(&m_context.fleet, &fleet::Service::leaving, this, &Site::leave);
    connect(&m_context.kubelet, &kube::kubelet::NodePods::changed, this, [this] {
        saveSoon();
        if (m_context.view.isSubstituted())
            m_viewTimer.schedule();
    });
}

void Site::start()
{
    if (!m_file.exists())
        return m_changed();
    // After a restore, the original cluster may still run these workloads.
    if (m_context.fleet.podHold().isEmpty()) {
        if (auto loaded = m_file.load()) {
            m_checkpoint = std::move(*loaded);
            m_saved = m_file.modified();
            applyCheckpoint();
        } else {
            setError(m_fileError, loaded.error().text());
        }
    }
    if (QFile::exists(m_context.config.paths.externalEtcd()))
        m_quorumTimer.start(kFirstEtcdTimeoutMs);
    activate();
}

AutonomyNode Site::row() const
{
    using State = AutonomyNode::State;
    AutonomyNode row;
    row.enabled = m_checkpoint.isEnabled;
    if (!m_isActive)
        return row;
    row.units = qint32(m_checkpoint.units.size());
    row.pods = qint32(m_checkpoint.pods.size());
    row.excluded = m_checkpoint.excludedUnits + m_checkpoint.excludedPods;
    if (const qsizetype more = row.excluded.size() - kMaxListedExclusions; more > 0) {
        row.excluded.resize(kMaxListedExclusions);
        row.excluded.append(QStringLiteral("and %1 more").arg(more));
    }
    row.saved = m_saved;
    row.aloneSince = m_aloneSince;
    row.message = m_fileError.isEmpty() ? m_unitError : m_fileError;
    if (row.message.isEmpty() && m_aloneSince.isValid() && !isAlone())
        row.message = QStringLiteral("The node has neither a quorum nor a checkpoint");
    const bool isSaving = m_isDirty || m_saving.isRunning() || m_assignmentTimer.isActive();
    row.state = !row.message.isEmpty() ? State::Failed
                : isAlone()            ? State::Alone
                : isSaving             ? State::Saving
                                       : State::Ready;
    return row;
}

void Site::activate()
{
    if (!m_isActive && !m_hasLeft) {
        for (const QString &root : savedRoots(m_context.agent.machineId))
            connect(
                &m_savedKeys.emplace_back(m_context.agent.store, root),
                &operations::RecordMirror::changed, this, &Site::saveLater);
        m_isActive = true;
        m_controller.wake();
    }
    saveSoon();
}

void Site::deactivate()
{
    m_isActive = false;
    m_controller.wake();
    m_resuming.cancel();
    m_savedKeys.clear();
    for (QTimer *timer : {&m_quorumTimer, &m_saveTimer, &m_assignmentTimer})
        timer->stop();
    m_checkpoint = {};
    m_aloneSince = {};
    applyCheckpoint();
    m_changed();
}

/// The agent is about to exit, and then waits for m_writer.
void Site::leave()
{
    m_hasLeft = true;
    m_saving.cancel();
    deactivate();
    m_writer.start([file = m_file, empty = Checkpoint()] {
        if (const auto removed = file.save(empty); !removed)
            qCWarning(lcNode).noquote() << removed.error().text();
    });
}

void Site::noteSetting()
{
    if (m_isActive || readSetting(m_context.agent.store).value_or(true)) // save() reports an error
        activate();
}

void Site::noteObject(const kube::Change &change)
{
    using kube::Kind;
    const kube::Object &object = change.object();
    const Kind kind = change.kind();
    const bool isLocalPod = object.nodeName == m_context.kubernetes.nodeName;
    if (isLocalPod && requestsAutonomy(object))
        activate();
    else if (isLocalPod || kind == Kind::Service || kind == Kind::NetworkPolicy)
        saveSoon();
    else if (kind == Kind::Pod || kind == Kind::EndpointSlice || kind == Kind::Namespace)
        saveLater();
    else if (kind != Kind::ConfigMap && kind != Kind::Secret)
        return;
    else if (!change.before || m_checkpoint.objects.find(object.key))
        saveSoon();
    if (m_hasSynced && m_context.view.isSubstituted())
        m_viewTimer.schedule();
}

void Site::noteUnits(const QSet<QString> &units)
{
    for (const QString &unit : units) {
        if (!m_context.fleet.agent().has(unit))
            continue;
        const fleet::ClusterState::Job *job = m_context.fleet.state().job(unit);
        if (m_isActive || (job && fleet::isAutonomous(job->need, false)))
            return activate();
    }
}

void Site::decide(operations::Step &step)
{
    if (m_isActive) {
        step.sustain({}, probe());
        step.repeatIn(kProbeInterval.count());
    }
}

Task<> Site::probe()
{
    if (!m_aloneSince.isValid() && !m_quorumTimer.isActive())
        m_quorumTimer.start(kQuorumTimeoutMs);
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    noteQuorum();
    co_return {};
}

void Site::noteQuorum()
{
    m_quorumTimer.stop();
    if (std::exchange(m_hasSynced, true) && !m_aloneSince.isValid())
        return;
    if (isAlone()) {
        record(ClusterEvent::Severity::Info, "autonomy.reconnected", "The node has a quorum again");
        m_handoverTimer.start(kHandoverMs);
    }
    m_aloneSince = {};
    m_resuming.cancel();
    m_unitError.clear();
    applyCheckpoint();
    saveSoon();
    m_changed();
}

void Site::noteNoQuorum()
{
    m_aloneSince = QDateTime::fromMSecsSinceEpoch(m_context.kubernetes.nowMs()).toUTC();
    if (isAlone()) {
        record(
            ClusterEvent::Severity::Warning, "autonomy.alone",
            QStringLiteral("No quorum: running the last known workloads (units: %1, pods: %2)")
                .arg(m_checkpoint.units.size())
                .arg(m_checkpoint.pods.size()));
        m_context.images->proceedWithoutCatalog();
        applyCheckpoint();
        m_resuming = retry(kResumeRetryDelay, &Site::resumeUnits, this).spawn(&m_tasks, ignore);
    }
    m_changed();
}

Task<> Site::resumeUnits()
{
    const auto resumed = co_await m_context.fleet.agent().resume(m_checkpoint.units);
    setError(
        m_unitError,
        resumed ? QString() : resumed.error().during("Cannot start the saved units").text());
    co_return resumed;
}

void Site::applyCheckpoint()
{
    updateView(); // first, so that no pod starts without its network policy
    m_context.fleet.setAutonomy(m_checkpoint.isEnabled, m_checkpoint.units);
    m_context.kubelet.setAutonomy({m_checkpoint.pods, m_checkpoint.objects, isAlone()});
}

void Site::updateView()
{
    if (m_hasLeft)
        return;
    if (!isAlone() && !m_handoverTimer.isActive())
        return m_context.view.substitute(std::nullopt);
    m_context.view.substitute(
        withLocalEndpoints(
            m_hasSynced ? m_context.kubernetes.state() : m_checkpoint.objects,
            m_context.kubernetes.nodeName, m_context.kubelet.currentPods(),
            isAlone() ? RemoteEndpoints::AsFallback : RemoteEndpoints::Keep),
        m_hasSynced ? std::nullopt : std::optional(m_checkpoint.keys));
}

void Site::saveSoon()
{
    if (!m_isActive)
        return;
    if (!std::exchange(m_isDirty, true) || !m_saveTimer.isActive()) {
        m_saveTimer.start(kSaveDelayMs);
        m_changed();
    }
}

void Site::saveLater()
{
    if (m_isActive && !m_saveTimer.isActive())
        m_saveTimer.start(kLateSaveDelayMs);
}

void Site::save()
{
    if (!m_hasSynced)
        return;
    if (m_saving.isRunning())
        return m_saveTimer.start(kSaveDelayMs);
    m_isDirty = false;
    auto captured = capture();
    if (!captured)
        return finishSave(fail(captured.error()));
    m_checkpoint = std::move(*captured);
    applyCheckpoint();
    m_saving = inWorker(m_writer, &CheckpointFile::save, m_file, m_checkpoint)
                   .spawn(&m_tasks, [this](const Result<QDateTime> &saved) { finishSave(saved); });
}

void Site::finishSave(const Result<QDateTime> &saved)
{
    m_saving = {};
    m_saved = saved.value_or(m_saved);
    setError(
        m_fileError, saved ? QString() : saved.error().during("Cannot save the checkpoint").text());
    if (!saved)
        saveLater();
    else if (!m_checkpoint.isNeeded() && !m_isDirty && !m_assignmentTimer.isActive())
        deactivate();
}

Result<Checkpoint> Site::capture()
{
    Checkpoint next;
    QD_TRY_ASSIGN(isEnabled, readSetting(m_context.agent.store));
    next.isEnabled = *isEnabled;
    for (const QString &root : savedRoots(m_context.agent.machineId)) {
        const auto listing = m_context.agent.store.getLocal({root, true});
        if (!isOkOrKeyNotFound(listing))
            return fail(listing.error());
        if (listing)
            store::forEachNode(listing->node, [&next](const store::Node &node) {
                if (!node.dir && !node.expirationUs)
                    next.keys.insert(node.key, node.value);
            });
    }
    fleet::Service &fleet = m_context.fleet;
    if (fleet.agent().knowsAssignment()) {
        selectUnits(next, fleet.state(), m_context.agent.machineId);
    } else {
        next.units = m_checkpoint.units;
        next.excludedUnits = m_checkpoint.excludedUnits;
        m_assignmentTimer.start(kRetryDelay);
    }
    selectPods(
        next, m_context.kubernetes.state(), m_context.kubernetes.nodeName,
        m_context.kubelet.savedPods(), !fleet.podHold().isEmpty());
    return next;
}

void Site::awaitAssignment()
{
    if (m_context.fleet.agent().knowsAssignment())
        saveSoon();
    else
        m_assignmentTimer.start();
}

void Site::setError(QString &error, const QString &text)
{
    if (std::exchange(error, text) != text && !text.isEmpty())
        record(ClusterEvent::Severity::Error, "autonomy.failed", text);
    m_changed();
}

void Site::record(ClusterEvent::Severity severity, const char *kind, const QString &message) const
{
    qCWarning(lcNode).noquote() << message;
    m_context.agent.events.record(
        {.severity = severity, .kind = kind, .subject = "autonomy", .message = message});
}

} // namespace qd::autonomy
