// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/csi_volumes.h"

#include "agent/containers/native/instance.h"
#include "agent/kube/kubelet/csi_drivers.h"
#include "agent/kube/kubelet/csi_records.h"
#include "agent/kube/kubelet/volume_ownership.h"
#include "shared/async/async.h"
#include "shared/formats/kube/quantity.h"
#include "shared/os/files.h"

#include <QPointer>
#include <filesystem>

namespace qd::kube::kubelet::csi {
namespace {

constexpr std::chrono::milliseconds kVolumePollDelay{50};
/// The usual wait for an attachment is not worth a warning.
constexpr int kMaxAttachPolls = 200;
constexpr std::chrono::seconds kMaintenanceRetryDelay{10};
constexpr std::chrono::milliseconds kRepublishInterval{60'000};

class Mounter final : public QObject, public CsiVolumes {
public:
    Mounter(const Context &context, nativeruntime::NativeRuntime &runtime, TokenSource tokens);

    void adopt(const QJsonObject &pod, QObject *owner, std::function<void()> retry) override;
    Task<>
    setUp(QJsonObject pod, ClaimedVolumes claims, std::function<bool()> isCancelled) override;
    Task<> tearDown(QString uid) override;

private:
    struct Pod {
        Key key;
        QPointer<QObject> owner;
        std::function<void()> retry;
        Result<MountRecords> records; ///< as on disk
        bool hasFailed = false;
        qint64 publishedMs = 0; ///< monotonic
        TaskHandle maintaining = {};
    };
    /// A driver gets one call at a time for each volume.
    using Lock = std::shared_ptr<const QString>;

    void activate();
    void handle(const Change &change);
    void wake();
    PodPaths pathsOf(const QString &uid) const { return {m_runtime.services()->layout, uid}; }
    Task<Lock> lock(kinds::CsiVolumeId id);
    Task<> saveRecord(QString uid, QString directory, std::optional<MountRecord> record);
    Task<> reportInUse();
    Task<> reserve(Use use);
    Task<> mountVolume(Use use);
    Task<> callRecorded(Use use, bool MountRecord::*flag, Task<QByteArray> call);
    Task<> stage(Use use, QString endpoint, Request request);
    Task<QByteArray> publication(Use use, Request request);
    Task<> unmountVolume(QString uid, QString directory);
    Task<> release(kinds::CsiVolumeId id, QByteArray method, QString path);
    void maintain();
    void maintainWithin(std::chrono::milliseconds delay);
    Task<> maintainPod(ObjectPtr pod, bool isRepublishDue);
    Task<> refresh(Use use, bool expands);

    const Context m_context;
    nativeruntime::NativeRuntime &m_runtime;
    const TokenSource m_tokens;
    std::optional<Drivers> m_drivers;
    std::map<QString, Pod> m_pods; ///< by UID, from adopt() to the end of tearDown()
    std::map<QString, std::weak_ptr<const QString>> m_locks;
    QSet<QString> m_staged; ///< the unique names of those that this process has had staged
    SingleShotTimer m_timer{[this] { maintain(); }};
    TaskHandle m_reporting;
};

QJsonObject volumeDataOf(const Use &use)
{
    return {
        {"driverName", use.id.driver},
        {"volumeHandle", use.id.handle},
        {"specVolID", use.directory()},
        {"nodeName", stringAt(use.pod, "spec.nodeName")},
        {"volumeLifecycleMode", use.volume ? "Persistent" : "Ephemeral"}};
}

Mounter::Mounter(const Context &context, nativeruntime::NativeRuntime &runtime, TokenSource tokens)
    : m_context(context)
    , m_runtime(runtime)
    , m_tokens(std::move(tokens))
{
    connect(&context.cache, &Cache::changed, this, &Mounter::handle);
    if (!context.state().all(kinds::kCsiDriver).empty() ||
        context.state().find({kinds::kCsiNode, {}, context.nodeName}))
        activate();
}

void Mounter::activate()
{
    if (m_drivers || !m_runtime.services())
        return;
    m_drivers.emplace(m_context, [this] { wake(); });
    m_timer.start(0);
}

void Mounter::handle(const Change &change)
{
    const Kind kind = change.kind();
    const Object &object = change.object();
    const bool isOwn = object.key.name == m_context.nodeName;
    if (kind == kinds::kCsiDriver || (kind == kinds::kCsiNode && isOwn))
        activate();
    if (!m_drivers)
        return;
    if (kind == kinds::kCsiDriver || (kind == Kind::Secret && !change.before) ||
        (kind == kinds::kVolumeAttachment &&
         stringAt(object.json, "spec.nodeName") == m_context.nodeName))
        wake();
    else if (kind == kinds::kClaim || kind == kinds::kVolume || (kind == Kind::Node && isOwn))
        maintainWithin(kVolumePollDelay);
}

void Mounter::wake()
{
    for (const auto &[uid, pod] : m_pods) {
        if (pod.hasFailed && pod.owner)
            pod.retry();
    }
    maintainWithin(kVolumePollDelay);
}

void Mounter::adopt(const QJsonObject &pod, QObject *owner, std::function<void()> retry)
{
    const QString uid = stringAt(pod, "metadata.uid");
    const auto records = loadRecords(pathsOf(uid));
    m_pods.insert_or_assign(
        uid, Pod{keyOf(Kind::Pod, pod), owner, std::move(retry), records, false,
                 m_context.clock.monotonicMs()});
    if ((records && !records->isEmpty()) || mountsKubeletDirectory(pod))
        activate();
}

Task<Mounter::Lock> Mounter::lock(kinds::CsiVolumeId id)
{
    const Lock held = std::make_shared<const QString>(id.uniqueName());
    while (!m_locks[*held].expired())
        co_await sleepFor(kVolumePollDelay);
    std::erase_if(m_locks, [](const auto &entry) { return entry.second.expired(); });
    m_locks[*held] = held;
    co_return held;
}

Task<> Mounter::saveRecord(QString uid, QString directory, std::optional<MountRecord> record)
{
    MountRecords records = *m_pods.at(uid).records;
    if (record)
        records.insert(directory, *record);
    else
        records.remove(directory);
    if (records != *m_pods.at(uid).records)
        QD_CO_TRY(co_await inWorker(slowVolumePool(), saveRecords, pathsOf(uid), records));
    m_pods.at(uid).records = records;
    co_return {};
}

/// The controllers detach no volume that the Node lists.
Task<> Mounter::reportInUse()
{
    const Key key{Kind::Node, {}, m_context.nodeName};
    const Mutation mutation = [this](QJsonObject &node) {
        QStringList names;
        for (const auto &[uid, pod] : m_pods) {
            if (!pod.records) // any of them may be this pod's
                names += stringsAt(node, "status.volumesInUse");
            for (const MountRecord &record : pod.records.value_or(MountRecords())) {
                if (record.isAttached)
                    names += record.id.uniqueName();
            }
        }
        names.sort();
        names.removeDuplicates();
        setAt(
            node, "status.volumesInUse",
            names.isEmpty() ? QJsonValue(QJsonValue::Undefined)
                            : QJsonArray::fromStringList(names));
        return Result<void>();
    };
    QD_CO_TRY(co_await m_context.api.mutate(key, QString(), mutation));
    co_return {};
}

Task<> Mounter::setUp(QJsonObject pod, ClaimedVolumes claims, std::function<bool()> isCancelled)
{
    const QList<Use> uses = usesOf(m_context.state(), pod);
    const QString uid = stringAt(pod, "metadata.uid");
    for (auto claim = claims.cbegin(); claim != claims.cend(); ++claim) {
        if (claim->isCsi && std::ranges::count(uses, claim.key(), &Use::name) == 0)
            co_return fail(code::notFound, "the claim of " + claim.key() + " is no longer bound");
    }
    for (const Use &use : uses) {
        activate();
        for (int poll = 0; poll < kMaxAttachPolls && !isCancelled(); ++poll) {
            const auto attached = attachmentOf(m_context.state(), use);
            if (attached || attached.error().code != code::notFound)
                break;
            co_await sleepFor(kVolumePollDelay);
        }
        if (isCancelled())
            co_return fail(code::cancelled, "the pod is being stopped");
        const auto mounted = co_await mountVolume(use);
        m_pods.at(uid).hasFailed = !mounted;
        if (!mounted)
            co_return fail(volumeError(mounted.error(), use.name()));
        m_pods.at(uid).publishedMs = m_context.clock.monotonicMs();
        maintainWithin(kVolumePollDelay);
    }
    co_return {};
}

/// Creates the record. The attachment is checked again once the Node lists the volume.
Task<> Mounter::reserve(Use use)
{
    const QString uid = stringAt(use.pod, "metadata.uid");
    QD_CO_TRY(m_pods.at(uid).records);
    MountRecord record = m_pods.at(uid).records->value(use.directory(), {use.id});
    if (record.id != use.id)
        co_return fail(code::conflict, "the pod has another CSI volume named " + use.directory());
    record.isAttached |= use.volume && kinds::needsAttachment(m_context.state(), use.id.driver);
    QD_CO_TRY(co_await saveRecord(uid, use.directory(), record));
    if (record.isAttached)
        QD_CO_TRY(co_await reportInUse());
    QD_CO_TRY(attachmentOf(m_context.state(), use));
    co_return {};
}

Task<> Mounter::mountVolume(Use use)
{
    const auto held = co_await lock(use.id);
    QD_CO_TRY_ASSIGN(driver, m_drivers->find(use.id.driver));
    QD_CO_TRY_ASSIGN(request, planRequest(m_context.state(), use, driver->capabilities));
    QD_CO_TRY(co_await reserve(use));
    if (!request->stagingPath.isEmpty())
        QD_CO_TRY(co_await stage(use, driver->endpoint, *request));
    const QString target = request->targetPath;
    QD_CO_TRY_ASSIGN(message, co_await publication(use, *request));
    QD_CO_TRY(co_await inWorker(slowVolumePool(), prepareMountPoint, target, volumeDataOf(use)));
    auto publishing = callRecorded(
        use, &MountRecord::mayBePublished,
        callNode(driver->endpoint, "NodePublishVolume", *message));
    const auto published = co_await publishing;
    if (!published) {
        m_staged.remove(use.id.uniqueName()); // a restart of the driver may have undone that
        co_return published;
    }
    if (takesFsGroup(m_context.state(), use, *request))
        QD_CO_TRY(co_await inWorker(slowVolumePool(), applyFsGroup, target, use.pod));
    const PodPaths paths = pathsOf(stringAt(use.pod, "metadata.uid"));
    co_return co_await inWorker(slowVolumePool(), linkVolume, paths, use.name(), target);
}

/// Sets the flag first, and resets it if the call has certainly had no effect.
Task<> Mounter::callRecorded(Use use, bool MountRecord::*flag, Task<QByteArray> call)
{
    const QString uid = stringAt(use.pod, "metadata.uid");
    const MountRecord before = m_pods.at(uid).records->value(use.directory());
    MountRecord after = before;
    after.*flag = true;
    QD_CO_TRY(co_await saveRecord(uid, use.directory(), after));
    if (flag == &MountRecord::mayBeStaged && m_staged.contains(use.id.uniqueName()))
        co_return {};
    const auto response = co_await call;
    if (!response && isFinalError(response.error()))
        QD_CO_TRY(co_await saveRecord(uid, use.directory(), before));
    QD_CO_TRY(response);
    co_return {};
}

Task<> Mounter::stage(Use use, QString endpoint, Request request)
{
    const QString path = request.stagingPath;
    QD_CO_TRY_ASSIGN(secrets, secretsOf(m_context.state(), use, "nodeStageSecretRef"));
    QD_CO_TRY(co_await inWorker(slowVolumePool(), prepareMountPoint, path, volumeDataOf(use)));
    QD_CO_TRY(co_await inWorker(slowVolumePool(), makeSubdirectory, path));
    auto staging = callRecorded(
        use, &MountRecord::mayBeStaged,
        callNode(endpoint, "NodeStageVolume", encodeStage(request, *secrets)));
    QD_CO_TRY(co_await staging);
    m_staged.insert(use.id.uniqueName());
    co_return {};
}

/// The request of NodePublishVolume, with new tokens.
Task<QByteArray> Mounter::publication(Use use, Request request)
{
    const QList<QJsonObject> wanted =
        objectsAt(kinds::csiDriverSpec(m_context.state(), use.id.driver), "tokenRequests");
    QJsonObject tokens;
    for (const QJsonObject &each : wanted) {
        const TokenSpec spec = tokenSpecOf(each);
        const QString expiry = formatTime(m_context.nowMs() + spec.seconds * 1000);
        auto requesting =
            m_tokens({keyOf(Kind::Pod, use.pod), stringAt(use.pod, "metadata.uid"), spec});
        QD_CO_TRY_ASSIGN(token, co_await requesting);
        tokens.insert(
            spec.audience,
            QJsonObject{{"token", QString::fromLatin1(*token)}, {"expirationTimestamp", expiry}});
    }
    if (!tokens.isEmpty())
        request.podInfo.insert(
            "csi.storage.k8s.io/serviceAccount.tokens", QString::fromUtf8(toCompactJson(tokens)));
    QD_CO_TRY_ASSIGN(secrets, secretsOf(m_context.state(), use, "nodePublishSecretRef"));
    co_return encodePublish(request, *secrets);
}

Task<> Mounter::tearDown(QString uid)
{
    if (!m_pods.contains(uid))
        co_return {};
    QD_CO_TRY(m_pods.at(uid).records);
    const QStringList directories = m_pods.at(uid).records->keys();
    Result<void> done;
    for (const QString &directory : directories) {
        const auto unmounted = co_await unmountVolume(uid, directory);
        if (!unmounted)
            done = fail(unmounted.error().during("Cannot unmount volume " + directory));
        m_timer.start(0);
    }
    m_pods.at(uid).hasFailed = !done;
    if (done)
        m_pods.erase(uid);
    co_return done;
}

Task<> Mounter::unmountVolume(QString uid, QString directory)
{
    MountRecord record = m_pods.at(uid).records->value(directory);
    const auto held = co_await lock(record.id);
    const QString target = targetPathOf(uid, directory);
    // A driver that has reported a failure may still have mounted something.
    bool isMounted = record.mayBePublished;
    if (!isMounted) {
        const auto removed = co_await inWorker(slowVolumePool(), removeMountPoint, target);
        isMounted = !removed;
    }
    if (isMounted)
        QD_CO_TRY(co_await release(record.id, "NodeUnpublishVolume", target));
    qsizetype stagers = 0;
    for (const auto &entry : m_pods) {
        for (const MountRecord &each : entry.second.records.value_or(MountRecords()))
            stagers += each.id == record.id && each.mayBeStaged ? 1 : 0;
    }
    const QString staging = stagingPathOf(record.id);
    isMounted = record.mayBeStaged && stagers == 1;
    if (stagers == 0) {
        const auto removed = co_await inWorker(slowVolumePool(), removeMountPoint, staging);
        isMounted = !removed;
    }
    if (isMounted) {
        m_staged.remove(record.id.uniqueName());
        QD_CO_TRY(co_await release(record.id, "NodeUnstageVolume", staging));
    }
    co_return co_await saveRecord(uid, directory, std::nullopt);
}

Task<> Mounter::release(kinds::CsiVolumeId id, QByteArray method, QString path)
{
    QD_CO_TRY_ASSIGN(driver, m_drivers->find(id.driver));
    const auto response =
        co_await callNode(driver->endpoint, method, encodeRelease(id.handle, path));
    if (!response && !isMissingVolume(response.error()))
        co_return fail(response.error());
    co_return co_await inWorker(slowVolumePool(), removeMountPoint, path);
}

void Mounter::maintainWithin(std::chrono::milliseconds delay)
{
    if (!m_timer.isActive() || m_timer.remainingTimeAsDuration() > delay)
        m_timer.start(delay);
}

void Mounter::maintain()
{
    const auto retryIfFailed = [this](const Result<void> &done) {
        if (!done)
            maintainWithin(kMaintenanceRetryDelay);
    };
    if (m_reporting.isRunning())
        maintainWithin(std::chrono::seconds(1));
    else
        m_reporting = reportInUse().spawn(this, retryIfFailed);
    const qint64 nowMs = m_context.clock.monotonicMs();
    for (auto &[uid, pod] : m_pods) {
        const ObjectPtr object = m_context.state().find(pod.key);
        if (!object || object->uid != uid || !pod.records || pod.records->isEmpty())
            continue;
        if (pod.maintaining.isRunning()) {
            maintainWithin(std::chrono::seconds(1));
            continue;
        }
        const bool isDue = nowMs - pod.publishedMs >= kRepublishInterval.count();
        if (isDue)
            pod.publishedMs = nowMs;
        pod.maintaining = maintainPod(object, isDue).spawn(this, retryIfFailed);
    }
}

Task<> Mounter::maintainPod(ObjectPtr pod, bool isRepublishDue)
{
    const QList<Use> uses = usesOf(m_context.state(), pod->json);
    Result<void> done;
    for (const Use &use : uses) {
        const bool republishes =
            boolAt(kinds::csiDriverSpec(m_context.state(), use.id.driver), "requiresRepublish");
        if (republishes)
            maintainWithin(kMaintenanceRetryDelay);
        if (republishes && isRepublishDue) {
            const auto published = co_await refresh(use, false);
            if (!published)
                m_context.events.record(
                    *pod, "kubelet", EventType::Warning, "FailedMount",
                    volumeError(published.error(), use.name()).text());
        }
        if (!awaitsExpansion(use))
            continue;
        const auto expanded = co_await refresh(use, true);
        if (!expanded) {
            m_context.events.record(
                *pod, "kubelet", EventType::Warning, "VolumeResizeFailed",
                expanded.error().during(use.name()).text());
            done = expanded;
        }
    }
    co_return done;
}

/// Expands a volume, or publishes it again, if it is ready.
Task<> Mounter::refresh(Use use, bool expands)
{
    const auto held = co_await lock(use.id);
    const QString link = linkOf(pathsOf(stringAt(use.pod, "metadata.uid")), use.name());
    if (std::error_code missing; !std::filesystem::is_symlink(link.toStdString(), missing))
        co_return {};
    QD_CO_TRY_ASSIGN(driver, m_drivers->find(use.id.driver));
    QD_CO_TRY_ASSIGN(request, planRequest(m_context.state(), use, driver->capabilities));
    if (!expands) {
        QD_CO_TRY_ASSIGN(message, co_await publication(use, *request));
        QD_CO_TRY(co_await callNode(driver->endpoint, "NodePublishVolume", *message));
        co_return {};
    }
    if (!driver->capabilities.expands)
        co_return fail(code::unsupported, "the driver does not support NodeExpandVolume");
    const QJsonValue size = valueAt(use.volume->json, "spec.capacity.storage");
    QD_CO_TRY_ASSIGN(secrets, secretsOf(m_context.state(), use, "nodeExpandSecretRef"));
    const QByteArray expansion = encodeExpand(*request, unitsOf(size), *secrets);
    QD_CO_TRY(co_await callNode(driver->endpoint, "NodeExpandVolume", expansion));
    const Mutation mutation = [this, size, key = use.volume->key](QJsonObject &claim) {
        // If the volume has grown again, the claim still waits.
        const ObjectPtr volume = m_context.state().find(key);
        if (volume && valueAt(volume->json, "spec.capacity.storage") == size)
            markExpanded(claim, size);
        return Result<void>();
    };
    QD_CO_TRY(co_await m_context.api.mutate(use.claim->key, use.claim->uid, mutation));
    co_return {};
}

} // namespace
} // namespace qd::kube::kubelet::csi

namespace qd::kube::kubelet {

std::shared_ptr<CsiVolumes> CsiVolumes::create(
    const Context &context, nativeruntime::NativeRuntime &runtime, TokenSource tokens)
{
    return std::make_shared<csi::Mounter>(context, runtime, std::move(tokens));
}

} // namespace qd::kube::kubelet
