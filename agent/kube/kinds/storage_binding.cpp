// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/shared_claims.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kinds {
namespace {

qint64 capacityOf(const ObjectPtr &volume)
{
    return unitsOf(valueAt(volume->json, "spec.capacity.storage"));
}

bool satisfiesClaim(const ObjectPtr &volume, const Object &claim)
{
    const QStringList modes = stringsAt(volume->json, "spec.accessModes");
    constexpr std::string_view attributes = "spec.volumeAttributesClassName";
    return !volume->deleting &&
           stringAt(volume->json, attributes) == stringAt(claim.json, attributes) &&
           capacityOf(volume) >= unitsOf(valueAt(claim.json, "spec.resources.requests.storage")) &&
           std::ranges::all_of(stringsAt(claim.json, "spec.accessModes"), [&](const QString &mode) {
               return modes.contains(mode);
           });
}

bool runsK3sProvisioner(const State &state)
{
    for (const auto &entry : state.all(Kind::Deployment)) {
        for (const auto &each : objectsAt(entry.second->json, "spec.template.spec.containers")) {
            if ((stringsAt(each, "command") << stringAt(each, "image"))
                    .join(u' ')
                    .contains(u"local-path-provisioner"))
                return true;
        }
    }
    return false;
}

} // namespace

Key claimOfPodVolume(const QJsonObject &pod, const QJsonObject &volume)
{
    const QString name = stringAt(volume, "persistentVolumeClaim.claimName");
    if (name.contains(u'/'))
        return claimAt(name);
    return {
        kClaim, stringAt(pod, "metadata.namespace"),
        volume.contains(u"ephemeral")
            ? QString(stringAt(pod, "metadata.name") + u'-' + stringAt(volume, "name"))
            : name};
}

bool isEphemeralClaim(const Object &claim)
{
    return std::ranges::any_of(
        objectsAt(claim.json, "metadata.ownerReferences"), [&](const QJsonObject &owner) {
            return boolAt(owner, "controller") && stringAt(owner, "kind") == u"Pod" &&
                   claim.key.name.startsWith(stringAt(owner, "name") + u'-');
        });
}

QString builtInObstacle(const QJsonObject &claim)
{
    if (valueAt(claim, "spec.dataSourceRef").isObject())
        return QStringLiteral("a data source needs a CSI driver; a built-in volume starts empty");
    if (!stringAt(claim, "spec.volumeAttributesClassName").isEmpty())
        return QStringLiteral("volumeAttributesClassName needs a CSI driver");
    return {};
}

QList<Key> claimsOf(const QJsonObject &pod)
{
    QList<Key> keys;
    for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
        if (volume.contains(u"persistentVolumeClaim") || volume.contains(u"ephemeral"))
            keys.append(claimOfPodVolume(pod, volume));
    }
    return keys;
}

Key claimKeyOf(const Object &volume)
{
    const QJsonObject reference = objectAt(volume.json, "spec.claimRef");
    return {kClaim, stringAt(reference, "namespace"), stringAt(reference, "name")};
}

ObjectPtr classOf(const State &state, const Object &claim)
{
    return state.find({kStorageClass, {}, stringAt(claim.json, "spec.storageClassName")});
}

ObjectPtr boundVolumeOf(const State &state, const Object &claim)
{
    const ObjectPtr volume = state.find({kVolume, {}, stringAt(claim.json, "spec.volumeName")});
    return volume && stringAt(volume->json, "spec.claimRef.uid") == claim.uid ? volume : nullptr;
}

std::vector<ObjectPtr> volumesFor(const State &state, const Object &claim)
{
    const QString wanted = stringAt(claim.json, "spec.volumeName");
    const QString className = stringAt(claim.json, "spec.storageClassName");
    const Selector selector =
        Selector::fromLabelSelector(objectAt(claim.json, "spec.selector")).value_or(Selector());
    std::vector<ObjectPtr> free;
    for (const auto &[key, volume] : state.all(kVolume)) {
        if (!wanted.isEmpty() && key.name != wanted)
            continue;
        const QString uid = stringAt(volume->json, "spec.claimRef.uid");
        if (uid == claim.uid)
            return {volume};
        if (!uid.isEmpty() || !satisfiesClaim(volume, claim))
            continue;
        const Key reserved = claimKeyOf(*volume);
        if (reserved == claim.key)
            return {volume};
        if (reserved.name.isEmpty() && selector.matches(volume->labels) &&
            stringAt(volume->json, "spec.storageClassName") == className)
            free.push_back(volume);
    }
    std::ranges::stable_sort(free, {}, capacityOf);
    return free;
}

bool waitsForPod(const State &state, const Object &claim)
{
    const ObjectPtr storageClass = classOf(state, claim);
    return storageClass && stringAt(claim.json, "spec.volumeName").isEmpty() &&
           stringAt(storageClass->json, "volumeBindingMode") == u"WaitForFirstConsumer";
}

QString provisionerOf(const State &state, const Object &claim)
{
    const ObjectPtr storageClass = classOf(state, claim);
    if (!storageClass || !stringAt(claim.json, "spec.volumeName").isEmpty() ||
        !objectAt(claim.json, "spec.selector").isEmpty())
        return {};
    const QString name = stringAt(storageClass->json, "provisioner");
    if (name == kK3sProvisioner && !runsK3sProvisioner(state))
        return kLocalDriver;
    return name == u"kubernetes.io/no-provisioner" ? QString() : name;
}

QString managingNodeOf(const Object &volume)
{
    const QJsonObject source = objectAt(volume.json, "spec.csi");
    // The name is that of the directory.
    const bool isManaged =
        stringAt(source, "driver") == kLocalDriver && isDnsSubdomain(volume.key.name);
    return isManaged ? stringAt(source, "volumeAttributes.node") : QString();
}

bool isReclaimable(const Object &volume)
{
    const QStringList finalizers = stringsAt(volume.json, "metadata.finalizers");
    return !managingNodeOf(volume).isEmpty() &&
           stringAt(volume.json, "status.phase") == u"Released" &&
           !stringAt(volume.json, "spec.claimRef.uid").isEmpty() &&
           stringAt(volume.json, "spec.persistentVolumeReclaimPolicy") == u"Delete" &&
           finalizers.count(kVolumeFinalizer) == finalizers.size();
}

} // namespace qd::kube::kinds
