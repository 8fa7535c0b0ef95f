// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/saved_store.h"

#include "agent/cluster/access/grants.h"
#include "agent/cluster/access/records.h"
#include "agent/cluster/control/admission.h"
#include "agent/cluster/control/worker_directory.h"
#include "agent/containers/images/engine/records.h"
#include "agent/containers/images/engine/reference.h"
#include "agent/fleet/engine/documents.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/operations/automations/engine/keys.h"
#include "agent/operations/automations/engine/lifecycle.h"
#include "agent/operations/backup/engine/destinations.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/hosts/engine/keys.h"
#include "agent/operations/ingress/engine/table.h"
#include "agent/operations/volumes/engine/replacement_plan.h"
#include "agent/store/client/key_mirror.h"
#include "agent/store/client/requests.h"
#include "agent/store/encryption/engine/record.h"
#include "agent/store/replica/keyspace.h"
#include "agent/store/v3/keyspace.h"
#include "agent/update/lock/semaphore.h"
#include "agent/update/server/stored_state.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/pod.h"
#include "shared/protocol/model/host_update.h"

#include <set>

namespace qd::backup {
namespace {

/// A v2 keyspace without a log or watchers.
class OfflineStore {
public:
    store::Keyspace keyspace{[](const std::function<void()> &) {}};

    QByteArray value(const QString &key) const
    {
        return keyspace.get({key}).value_or(store::Event()).node.value;
    }
    QMap<QString, QByteArray> below(const QString &key) const
    {
        QMap<QString, QByteArray> values;
        if (const auto listing = keyspace.get({key, true}))
            store::forEachNode(listing->node, [&values](const store::Node &node) {
                if (!node.dir)
                    values.insert(node.key, node.value);
            });
        return values;
    }
    Result<void> put(const QString &key, const QByteArray &value)
    {
        return write(store::putRequest(key, value));
    }
    Result<void> remove(const QString &key)
    {
        if (!keyspace.get({key}))
            return {};
        return write({.kind = store::WriteRequest::Kind::Delete, .key = key, .recursive = true});
    }

private:
    Result<void> write(const store::WriteRequest &request)
    {
        return keyspace.apply(1, 1, {.write = request}).map([](const store::Event &) {});
    }
};

const QString kWorkerMembers = QStringLiteral("/_qd/workers/members");

Result<void> forgetMachines(OfflineStore &offline, const QStringList &responding)
{
    QStringList keys{
        store::kFreezeKey,
        kLockKey,
        volumes::kReplacementRoot,
        operations::kNodeRoot,
        operations::kNodeSecretRoot,
        "/_qd/nodes",
        "/_qd/silent",
        "/_qd/network/nodes",
        "/_qd/update/reboots",
        "/coreos.com/network/subnets",
        update::server::kRootKey + "/members/instances"};
    for (const QString &worker : offline.below(kWorkerMembers).keys()) {
        if (!responding.contains(worker.section(u'/', -1)))
            keys.append(worker);
    }
    const fleet::Keys fleet;
    for (const char *name : {"machines", "capacity", "pause", "lease", "single", "state", "states"})
        keys.append(fleet.prefix() + u'/' + name);
    for (const QString &task : offline.below(fleet.task({})).keys()) {
        if (matchesWhole(task.section(u'/', -1), "[0-9a-f]{32}")) // a cordon or a drain
            keys.append(task);
    }
    for (const QString &key : std::as_const(keys))
        QD_TRY(offline.remove(key));
    for (const QString &key : offline.below(update::kLockFolder).keys()) {
        const auto lock = update::parseSemaphore(offline.value(key));
        if (lock && update::groupOf(key))
            QD_TRY(offline.put(key, update::toJson({lock->max, lock->max, {}})));
    }
    return {};
}

/// Access that has ended since the backup stays ended.
Result<void> repeatRevocations(OfflineStore &offline, const QStringList &revocations)
{
    // These last minutes or days, and may have been used since.
    QD_TRY(offline.remove(control::kTokens));

    for (const QString &directory : {control::kWorkerTokens, access::kAccounts}) {
        const auto values = offline.below(directory);
        for (const auto &[path, value] : values.asKeyValueRange()) {
            if (revocations.contains(access::grantOf(path, value).id))
                QD_TRY(offline.remove(path));
        }
    }

    // The CA's signature admits a console that the backup does not know, so it needs a record too.
    access::KeyRecord unknown;
    unknown.kind = access::kConsoleKind;
    unknown.name = QStringLiteral("(paired after the backup)");
    for (const QString &path : revocations.filter(access::kKeyRecords)) {
        access::KeyRecord record = access::decodeKeyRecord(offline.value(path)).value_or(unknown);
        record.revoked = true;
        QD_TRY(offline.put(path, access::encode(record)));
    }
    return {};
}

/// Returns what the operator must know about the features that depend on the machines.
Result<QStringList> adaptFeatures(OfflineStore &offline)
{
    QStringList notes;
    auto settings =
        ingress::kFormat.decode<ingress::Settings>(offline.value(ingress::kSettingsKey));
    if (settings && settings->enabled)
        notes.append("the ingress runs on all voters, which need haproxy and, for ACME, lego");
    if (settings && !std::exchange(settings->nodes, {}).isEmpty())
        QD_TRY(offline.put(ingress::kSettingsKey, ingress::kFormat.encode(*settings)));
    const auto overlay = network::parseNetworkConfig(offline.value("/coreos.com/network/config"));
    if (overlay && overlay->backend == network::Backend::WireGuard)
        notes.append("the pod network is encrypted, so every node needs wireguard-tools");
    if (!offline.value(QString(operations::kSharedRoot) + "/addresses").isEmpty())
        notes.append("the floating addresses are unchanged; check them with `qdctl address list`");
    return notes;
}

/// A rehearsal must not act on the outside world a second time.
Result<void> pauseAutomations(OfflineStore &offline, qint64 nowMs)
{
    const auto values = offline.below(automations::kRecords.chopped(1));
    for (auto each = values.begin(); each != values.end(); ++each) {
        auto record = automations::kFormat.decode<automations::Record>(*each);
        if (!record) // it cannot run either
            continue;
        automations::setPaused(*record, true, nowMs);
        QD_TRY(offline.put(each.key(), automations::kFormat.encode(*record)));
    }
    return {};
}

/// No node may reboot for its packages while the others join. A rehearsal changes none.
Result<void> postponeHostUpdates(OfflineStore &offline, bool isRehearsal, qint64 nowMs)
{
    QD_TRY(offline.remove(hosts::kRunKey));
    auto policy = hosts::kPolicyFormat.decode<HostPolicy>(offline.value(hosts::kPolicyKey));
    if (!policy) // there is none, or it cannot start a rollout either
        return {};
    policy->nextRun = QDateTime::fromMSecsSinceEpoch(nowMs, Qt::UTC).addDays(1);
    if (isRehearsal)
        policy->scope = QStringLiteral("off");
    return offline.put(hosts::kPolicyKey, hosts::kPolicyFormat.encode(*policy));
}

kube::State placedObjects(const OfflineStore &offline)
{
    kube::State objects;
    for (const kube::Kind kind :
         {kube::Kind::Node, kube::Kind::Pod, kube::kinds::kClaim, kube::kinds::kVolume}) {
        const auto values = offline.below(kube::storage::pathOf({kind, {}, {}}));
        for (auto each = values.begin(); each != values.end(); ++each) {
            const auto key = kube::storage::keyAt(each.key());
            if (const auto object = key ? kube::storage::decode(*key, *each, 0) : nullptr)
                objects.put(object);
        }
    }
    return objects;
}

/// Controllers replace their pods. A pod without one is scheduled again.
Result<void> unbindPods(OfflineStore &offline, const kube::State &objects)
{
    for (const auto &entry : objects.all(kube::Kind::Node))
        QD_TRY(offline.remove(kube::storage::pathOf(entry.first)));
    for (const auto &[key, pod] : objects.all(kube::Kind::Pod)) {
        if (kube::isPodTerminal(pod->json))
            continue;
        const QString path = kube::storage::pathOf(key);
        QJsonObject json = pod->json;
        kube::removeAt(json, "spec.nodeName");
        json.insert(u"status", QJsonObject{{"phase", "Pending"}});
        const bool isDropped =
            pod->deleting || !pod->controllerUid.isEmpty() || kube::isStaticPodUid(pod->uid);
        QD_TRY(isDropped ? offline.remove(path) : offline.put(path, kube::storage::encode(json)));
    }
    return {};
}

/// The original cluster still uses the data of a rehearsal's CSI volumes.
Result<void> retainDriverVolumes(OfflineStore &offline, const kube::State &objects)
{
    for (const auto &[key, volume] : objects.all(kube::kinds::kVolume)) {
        if (!kube::kinds::CsiVolumeId::of(*volume))
            continue;
        QJsonObject json = volume->json;
        kube::setAt(json, "spec.persistentVolumeReclaimPolicy", "Retain");
        QD_TRY(offline.put(kube::storage::pathOf(key), kube::storage::encode(json)));
    }
    return {};
}

PendingVolume pendingVolumeOf(const kube::State &objects, const kube::Object &volume)
{
    QJsonObject constraints;
    if (const auto pods = kube::kinds::podsOfVolume(objects, volume); !pods.empty())
        constraints = schedulingPartOf(pods.front()->json);
    return {volume.key.name, QString::fromUtf8(compactJson(constraints))};
}

/// Makes the volume wait for its data. The copies that were in use go to `survivors`, so that they
/// are not fenced as outdated if their machine returns.
void awaitData(const QString &volume, kube::kinds::VolumePlace &place, Survivors &survivors)
{
    const kube::kinds::VolumePlace before = place;
    place.switchTo({place.current.node, {}, kAwaitedCopy}, kube::kinds::OldCopy::Fate::Outdated);
    place.old.removeIf([&](const kube::kinds::OldCopy &old) {
        const kube::kinds::VolumeCopy &copy = old.copy;
        if (copy.machineId.isEmpty() ||
            std::ranges::count(before.old, copy, &kube::kinds::OldCopy::copy) > 0)
            return false;
        const bool wasCurrent = copy == before.current && !kube::kinds::isImageId(copy.id);
        survivors.copies.append({volume, copy.node, copy.machineId, copy.id, wasCurrent});
        return true;
    });
}

/// Returns the warnings.
Result<QStringList> detachVolumes(
    OfflineStore &offline, const kube::State &objects, const Manifest &manifest, State &state,
    Survivors &survivors)
{
    QStringList warnings;
    for (const auto &[key, volume] : objects.all(kube::kinds::kVolume)) {
        if (kube::kinds::managingNodeOf(*volume).isEmpty())
            continue;
        // No node creates an empty directory for a used volume, even with the old machine's ID.
        QJsonObject json = volume->json;
        kube::setEntry(json, "metadata.annotations", kube::kinds::kUsedAnnotation, "true");
        auto place = kube::kinds::VolumePlace::of(json);
        if (manifest.findVolume(key.name)) {
            state.pending.append(pendingVolumeOf(objects, *volume));
            awaitData(key.name, place, survivors);
            place.storeIn(json);
        } else if (!place.replication && survivors.responding.contains(place.current.machineId)) {
            awaitData(key.name, place, survivors); // until its running pods have stopped
            place.storeIn(json);
        } else {
            if (place.replication) {
                place.replication->markUncertain();
                place.storeIn(json);
            }
            warnings.append(
                "the volume " + claimNameOf(*volume) +
                " is not in this backup, so its pods will wait for " + place.current.node);
        }
        QD_TRY(offline.put(kube::storage::pathOf(key), kube::storage::encode(json)));
    }
    return warnings;
}

std::vector<quint64> recordedVoters(const OfflineStore &offline)
{
    std::set<quint64> ids;
    for (const QByteArray &value : offline.below(access::kKeyRecords))
        ids.insert(access::decodeKeyRecord(value)
                       .value_or(access::KeyRecord())
                       .raftId.toULongLong(nullptr, 16));
    ids.erase(0);
    return {ids.begin(), ids.end()};
}

/// More than the original cluster, or an earlier restore of this backup, can have written. A client
/// that resumes a watch is then told that its position is gone, and reads everything again.
qint64 skippedRevisions(qint64 backupAgeMs)
{
    constexpr qint64 kMargin = 10'000'000'000; // for wrong clocks
    constexpr qint64 kMaxWritesPerMs = 1000;
    constexpr qint64 kMaxAgeMs = 4'000'000'000'000; // keeps the result exact in JavaScript
    return kMargin + std::clamp<qint64>(backupAgeMs, 0, kMaxAgeMs) * kMaxWritesPerMs;
}

/// Also if the backup has no v3 keyspace, which may have been used since.
Result<QByteArray> withSkippedRevisions(const QByteArray &v3, qint64 count)
{
    kv::Keyspace keyspace([](const std::function<void()> &) {});
    if (!v3.isEmpty())
        QD_TRY(keyspace.restore(v3));
    keyspace.skipRevisions(count);
    return saved(keyspace);
}

} // namespace

Result<Inventory> takeInventory(const store::StoreImage &image)
{
    OfflineStore offline;
    kv::Keyspace v3([](const std::function<void()> &) {});
    QD_TRY(offline.keyspace.restore(image.v2));
    if (!image.v3.isEmpty())
        QD_TRY(v3.restore(image.v3));
    QD_TRY_ASSIGN(imported, images::decodeCatalog(offline.value("/_qd/images/catalog")));
    QD_TRY_ASSIGN(
        published, update::server::decodeRecord<update::server::Catalog>(
                       offline.value(update::server::kCatalogKey)));
    Inventory inventory{int(offline.keyspace.keyCount() + v3.status().keys), {}};
    for (const api::ImportedImage &each : imported->images + imported->replaced)
        inventory.files.append(
            {"image " + each.name, "images/content/" + images::digestHex(each.manifest)});
    for (const update::server::ReleaseRecord &each : published->releases) {
        if (!isFileName(each.sha256))
            return fail(code::corrupt, "the release " + each.version + " has an invalid hash");
        inventory.files.append(
            {"release " + each.version, "releases/" + each.sha256, true, each.sizeBytes,
             each.copies});
    }
    return inventory;
}

Result<QMap<QString, QByteArray>>
valuesForNamespace(const QByteArray &v2, encryption::Keyring keys, const QString &ns)
{
    OfflineStore offline;
    QD_TRY(offline.keyspace.restore(v2));
    if (const QByteArray stored = offline.value(encryption::kRecordKey); !stored.isEmpty()) {
        QD_TRY_ASSIGN(record, encryption::decodeRecord(stored));
        // The files normally have these too. A key that is really missing fails below.
        for (const QByteArray &root : encryption::rootsIn(*record, keys).value_or(QByteArrayList()))
            keys.add(root);
    }
    const QStringList directories{
        ns, "namespaces", "persistentvolumes", "customresourcedefinitions"};
    const auto all = offline.below(kube::storage::kRoot);
    QMap<QString, QByteArray> values;
    for (auto each = all.begin(); each != all.end(); ++each) {
        if (!directories.contains(each.key().section(u'/', -2, -2)))
            continue;
        QD_TRY_ASSIGN(plaintext, keys.open(each.key(), *each));
        values.insert(each.key(), *plaintext);
    }
    return values;
}

Result<QList<FormerMachine>> formerMachines(const QByteArray &v2, int controlPort)
{
    OfflineStore offline;
    QD_TRY(offline.keyspace.restore(v2));
    QMap<QString, FormerMachine> machines;
    const kube::State objects = placedObjects(offline);
    for (const auto &[key, node] : objects.all(kube::Kind::Node)) {
        const QString id = kube::scheduling::machineIdOf(node->json);
        if (const auto present = fleet::readMachine(offline.value(fleet::Keys().machineObject(id))))
            machines.insert(id, {id, key.name, present->publicIp, controlPort});
    }
    const auto workers = offline.below(kWorkerMembers);
    for (const auto &[key, value] : workers.asKeyValueRange()) {
        const QString id = key.section(u'/', -1);
        const QJsonObject json = QJsonDocument::fromJson(value).object();
        if (const auto worker =
                api::fromCbor<control::WorkerRecord>(QCborMap::fromJsonObject(json)))
            machines.insert(id, {id, worker->name, worker->address, worker->controlPort, true});
    }
    return machines.values();
}

Result<QByteArrayList> savedValues(const QByteArray &v2, const QString &directory)
{
    OfflineStore offline;
    QD_TRY(offline.keyspace.restore(v2));
    return offline.below(directory).values();
}

Result<RebuiltStore> rebuildStore(
    const store::StoreImage &image, const Manifest &manifest, const RestoreOptions &options,
    const QString &series, Survivors survivors)
{
    const qint64 nowMs = survivors.restoredMs;
    OfflineStore offline;
    QD_TRY(offline.keyspace.restore(image.v2));
    const qint64 skipped = skippedRevisions(nowMs - manifest.createdMs);
    offline.keyspace.skipIndexes(quint64(skipped));
    QD_TRY_ASSIGN(v3, withSkippedRevisions(image.v3, skipped));
    QD_TRY(forgetMachines(offline, survivors.responding));
    QD_TRY(repeatRevocations(offline, options.revocations));
    if (options.holds)
        QD_TRY(pauseAutomations(offline, nowMs));
    QD_TRY(postponeHostUpdates(offline, options.holds, nowMs));
    const kube::State objects = placedObjects(offline);
    QD_TRY(unbindPods(offline, objects));
    if (options.holds)
        QD_TRY(retainDriverVolumes(offline, objects));
    QD_TRY_ASSIGN(before, decode<State>(offline.value(kStateKey)));
    State state{
        .target = options.target.target,
        .series = series,
        .volumes = before->volumes,
        .schedule = options.holds ? QString() : before->schedule,
        .keep = before->keep,
        .scheduledMs = nowMs,
        .successMs = manifest.missing.isEmpty() ? manifest.createdMs : before->successMs,
        .restoredFrom = manifest.id,
        .awaitedNodes = options.awaitedNodes};
    QD_TRY_ASSIGN(notes, adaptFeatures(offline));
    QD_TRY_ASSIGN(warnings, detachVolumes(offline, objects, manifest, state, survivors));
    RebuiltStore rebuilt{{}, recordedVoters(offline), *notes + *warnings};
    survivors.silent.removeIf([&survivors](const FormerMachine &machine) {
        return std::ranges::count(survivors.copies, machine.id, &FormerCopy::machineId) == 0;
    });
    QD_TRY(offline.put(kSurvivorsKey, kSurvivorsFormat.encode(survivors)));
    QD_TRY(offline.put(kStateKey, encode(state)));
    rebuilt.snapshotState =
        store::StoreImage{saved(offline.keyspace), *v3}.toSnapshotState(offline.keyspace.clockUs());
    return rebuilt;
}

} // namespace qd::backup
