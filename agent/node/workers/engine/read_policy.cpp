// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/workers/engine/read_policy.h"

#include "agent/fleet/engine/documents.h"
#include "agent/fleet/restore_hold.h"
#include "agent/kube/core/compact_json.h"
#include "agent/kube/core/storage.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/core/keys.h"
#include "agent/update/lock/semaphore.h"
#include "agent/update/reboot/engine/ticket.h"
#include "shared/formats/unitfile/unit_file.h"
#include "shared/protocol/api/methods/mesh.h"

#include <algorithm>

namespace qd::workers {
namespace {

const QString kUpdateServerRoot = QStringLiteral("/_qd/update/server");

/// Every worker receives all of these.
const QStringList kPublicRoots{
    kNetworkRoot,
    kNetworkRecords,
    api::kMeshMembersKey,
    operations::kSharedRoot,
    update::kLockFolder,
    update::kTicketDirectory,
    QStringLiteral("/_qd/images/catalog"),
    QStringLiteral("/_qd/_secrets/registries"), // any node may have to pull any image
    QStringLiteral("/skydns")};

bool isWithin(const QString &root, const QString &key)
{
    return key.startsWith(root) && (key.size() == root.size() || key.at(root.size()) == u'/');
}

QString textTopic(const QString &hash)
{
    return QLatin1String("text:") + hash;
}

/// Held by all workers if the unit file with this hash is global.
QString globalTopic(const QString &hash)
{
    return QLatin1String("global:") + hash;
}

Audience jobAudience(const QString &unit, const QString &field, const QByteArray &value)
{
    Audience audience{topic::unit(unit)};
    if (field == u"target") {
        audience.grants.append({topic::machine(QString::fromUtf8(value)), audience.topic});
    } else if (const auto job = field == u"object" ? fleet::readJob(value) : std::nullopt) {
        audience.grants.append({audience.topic, textTopic(job->hash)});
        audience.grants.append({globalTopic(job->hash), audience.topic});
    }
    return audience;
}

Audience unitFileAudience(const QString &hash, const QByteArray &value)
{
    Audience audience{textTopic(hash)};
    const QByteArray text = fleet::readUnitText(value).value_or(QString()).toUtf8();
    if (fleet::readRequirements(QStringLiteral("any.service"), unitfile::parse(text)).global)
        audience.grants.append({topic::kAll, globalTopic(hash)});
    return audience;
}

/// A task is named after a machine or a unit. Only a unit's name has a dot.
Audience taskAudience(const QString &id, const QByteArray &value)
{
    if (!id.contains(u'.'))
        return {topic::machine(id)};
    Audience audience{topic::unit(id)};
    if (const auto task = fleet::readTask(value); task && task->isOfCopies())
        audience.grants.append({audience.topic, textTopic(task->hash)});
    return audience;
}

Audience fleetAudience(const QStringList &path, const QByteArray &value)
{
    static const QStringList byUnit{"request", "held", "result", "reason", "single"};
    const QString &directory = path.first();
    const QString name = path.value(1);
    if (directory == u"policy" || (directory == u"held" && name == fleet::kHeldPods))
        return {topic::kAll};
    if (directory == u"machines") {
        // Coordinated reboots need to know which voters are present.
        const auto machine = path.value(2) == u"object" ? fleet::readMachine(value) : std::nullopt;
        return {machine && !machine->isWorker ? topic::kAll : topic::machine(name)};
    }
    if (directory == u"capacity" || directory == u"pause")
        return {topic::machine(name)};
    if (directory == u"states")
        return {topic::machine(path.value(2))};
    if (directory == u"exit")
        return {topic::machine(name.section(u',', 1))};
    if (directory == u"job")
        return jobAudience(name, path.value(2), value);
    if (directory == u"unit")
        return unitFileAudience(name, value);
    if (directory == u"task")
        return taskAudience(name, value);
    return byUnit.contains(directory) ? Audience{topic::unit(name)} : Audience();
}

Audience podAudience(const kube::Object &pod)
{
    if (pod.nodeName.isEmpty())
        return {};
    Audience audience{topic::node(pod.nodeName)};
    for (const kube::Key &input : kube::kubelet::referencedObjects(pod.json))
        audience.grants.append({audience.topic, kube::storage::pathOf(input)});
    if (!kube::annotationOf(pod.json, QStringLiteral("projectcalico.org/policy")).isEmpty())
        audience.grants.append({audience.topic, topic::kPeers});
    return audience;
}

/// A pod grants its claims, a claim its volume, and that its Secrets. A node also holds the volumes
/// that it manages.
Audience storageAudience(const QString &path, const kube::Object &object)
{
    if (const QString node = kube::kinds::managingNodeOf(object); !node.isEmpty()) {
        Audience audience{path, {{topic::node(node), path}}};
        if (const auto record = kube::kinds::VolumePlace::of(object.json).replication;
            record && !record->peer.isEmpty())
            audience.grants.append({topic::node(record->peer), path});
        return audience;
    }
    if (const QString volume = kube::stringAt(object.json, "spec.volumeName"); !volume.isEmpty())
        return {path, {{path, kube::storage::pathOf({kube::kinds::kVolume, {}, volume})}}};
    Audience audience{path};
    for (const kube::Key &secret : kube::kinds::nodeSecretsOf(object))
        audience.grants.append({path, kube::storage::pathOf(secret)});
    return audience;
}

Audience objectAudience(const QString &path, const QByteArray &value)
{
    using kube::Kind;
    if (path.startsWith(u"/registry/networkpolicies/"))
        return {topic::kAll, {{topic::kAll, topic::kPeers}}};
    const auto key = kube::storage::keyAt(path);
    if (!key)
        return {};
    const Kind kind = key->kind;
    if (kind == Kind::Namespace || kind == Kind::Service || kind == Kind::EndpointSlice)
        return {topic::kAll};
    if (kind == Kind::Secret || kind == Kind::ConfigMap)
        return {path};
    if (kind == kube::kinds::kCsiDriver)
        return {topic::kAll};
    if (kind == kube::kinds::kCsiNode)
        return {topic::node(key->name)};
    const bool isAttachment = kind == kube::kinds::kVolumeAttachment;
    const bool isStorage = kind == kube::kinds::kClaim || kind == kube::kinds::kVolume;
    const bool belongsToNode =
        isStorage || isAttachment || kind == Kind::Pod || kind == Kind::Node || kind == Kind::Event;
    const kube::ObjectPtr object = belongsToNode ? kube::storage::decode(*key, value, 0) : nullptr;
    if (!object)
        return {};
    if (isAttachment)
        return {topic::node(kube::stringAt(object->json, "spec.nodeName"))};
    if (isStorage)
        return storageAudience(path, *object);
    if (kind == Kind::Pod)
        return podAudience(*object);
    if (kind == Kind::Event) {
        const QString host = kube::stringAt(object->json, "source.host");
        return host.isEmpty() ? Audience() : Audience{topic::node(host)};
    }
    const QString owner = topic::machine(kube::scheduling::machineIdOf(object->json));
    return {owner, {{owner, topic::node(key->name)}}};
}

} // namespace

QStringList pathBelow(const QString &root, const QString &key)
{
    const bool isBelow = key.size() > root.size() && isWithin(root, key);
    return isBelow ? key.mid(root.size() + 1).split(u'/') : QStringList();
}

const QStringList &sharedRoots()
{
    static const QStringList roots = kPublicRoots + QStringList{
                                                        kFleetRoot,
                                                        kube::storage::kRoot,
                                                        kLogRoot,
                                                        kCalicoRoot,
                                                        kUpdateServerRoot,
                                                        operations::kNodeRoot,
                                                        operations::kNodeSecretRoot};
    return roots;
}

bool isShared(const QString &key)
{
    return std::ranges::any_of(
        sharedRoots(), [&key](const QString &root) { return isWithin(root, key); });
}

Audience audienceOf(const QString &key, const QByteArray &value)
{
    if (const QStringList path = pathBelow(kFleetRoot, key); !path.isEmpty())
        return fleetAudience(path, value);
    if (key == QLatin1String(network::kServiceRangeKey))
        return {topic::kAll};
    if (isWithin(kube::storage::kRoot, key))
        return objectAudience(key, value);
    if (isWithin(kLogRoot, key)) // the name of a worker's segment starts with its machine ID
        return {topic::machine(key.section(u'/', -1).section(u'-', 0, 0))};
    for (const QLatin1String root : {operations::kNodeRoot, operations::kNodeSecretRoot}) {
        if (key.startsWith(root))
            return {topic::machine(pathBelow(root, key).value(0))};
    }
    if (isWithin(kCalicoRoot, key))
        return {topic::kAll, {{topic::kAll, topic::kPeers}}};
    if (isWithin(kUpdateServerRoot, key) && key != kUpdateServerRoot + "/catalog" &&
        !isWithin(kUpdateServerRoot + "/members/rollouts", key))
        return {};
    return isShared(key) ? Audience{topic::kAll} : Audience();
}

QByteArray podSummary(const QString &key, const QByteArray &value)
{
    const kube::ObjectPtr object = kube::storage::decode(*kube::storage::keyAt(key), value, 0);
    Q_ASSERT(object);
    const QJsonObject pod = object->json;
    QJsonObject summary;
    for (const char *path :
         {"apiVersion", "kind", "metadata.name", "metadata.namespace", "metadata.uid",
          "metadata.labels", "spec.nodeName", "spec.hostNetwork", "status.phase", "status.podIP"})
        kube::setAt(summary, path, kube::valueAt(pod, path));
    QJsonArray ports;
    for (const char *path : {"spec.containers", "spec.initContainers"}) {
        for (const QJsonObject &container : kube::objectsAt(pod, path)) {
            for (const QJsonObject &port : kube::objectsAt(container, "ports")) {
                if (port.contains(u"name"))
                    ports.append(port);
            }
        }
    }
    kube::setAt(summary, "spec.containers", QJsonArray{QJsonObject{{"ports", ports}}});
    return kube::storage::encode(summary);
}

bool areEqualExceptStatus(const QByteArray &first, const QByteArray &second)
{
    using Text = std::string_view;
    const auto aroundStatus = [](const QByteArray &value) -> std::optional<std::pair<Text, Text>> {
        const Text all(value.cbegin(), value.cend());
        const Text status = kube::compact::isPlain(all) ? kube::compact::find(all, "status") : "";
        if (status.empty())
            return std::nullopt;
        const auto start = size_t(status.data() - all.data());
        return std::pair(all.substr(0, start), all.substr(start + status.size()));
    };
    const auto rest = aroundStatus(first);
    return rest && rest == aroundStatus(second);
}

} // namespace qd::workers
