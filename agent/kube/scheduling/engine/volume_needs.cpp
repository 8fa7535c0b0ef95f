// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/volume_needs.h"

#include "agent/kube/core/owners.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/shared_claims.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/csi_needs.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/pod.h"

namespace qd::kube::scheduling {
namespace {

/// Whether a placed pod is about to take one of the class's free volumes.
bool isClassBinding(const State &state, const ObjectPtr &storageClass, const ClaimUsers &users)
{
    return std::ranges::any_of(users, [&](const auto &entry) {
        const ObjectPtr claim = state.find(entry.first);
        return claim && kinds::waitsForPod(state, *claim) &&
               kinds::classOf(state, *claim) == storageClass;
    });
}

Result<QList<NodeConstraints>>
nodesForClaim(const State &state, const Key &key, const ClaimUsers &users)
{
    const auto refuse = [&](const QString &why) {
        return fail(code::conflict, "persistentvolumeclaim \"" + key.name + "\" " + why);
    };
    const ObjectPtr claim = state.find(key);
    if (!claim || claim->deleting)
        return refuse(claim ? "is being deleted" : "not found");
    if (kinds::isEphemeralClaim(*claim) && !controllerOf(state, *claim))
        return refuse("belongs to an earlier pod");
    const auto used = users.find(key);
    if (used != users.end() &&
        arrayAt(claim->json, "spec.accessModes").contains("ReadWriteOncePod"))
        return refuse("is ReadWriteOncePod, and another pod uses it");
    if (const ObjectPtr volume = kinds::boundVolumeOf(state, *claim)) {
        const auto place = kinds::VolumePlace::of(volume->json);
        if (place.isHeld())
            return refuse("is moving to another node");
        if (place.isOffline())
            return refuse("is not mounted on " + place.current.node + "; see qdctl volume list");
        return QList{reachOf(*volume)};
    }
    const ObjectPtr storageClass = kinds::classOf(state, *claim);
    const QString className = stringAt(claim->json, "spec.storageClassName");
    if (!kinds::waitsForPod(state, *claim))
        return refuse(
            storageClass || className.isEmpty()
                ? "is not bound"
                : "is not bound, and there is no StorageClass \"" + className + u'"');
    if (used != users.end())
        return QList{NodeConstraints{.nodeName = used->second.cbegin().key()}};
    const std::vector<ObjectPtr> volumes = kinds::volumesFor(state, *claim);
    const bool isReserved = !volumes.empty() && kinds::claimKeyOf(*volumes.front()) == key;
    if (const QString provisioner = kinds::provisionerOf(state, *claim);
        !isReserved && !provisioner.isEmpty()) {
        NodeConstraints any;
        const Key beside = kinds::claimAt(annotationOf(claim->json, sharing::kBeside));
        const ObjectPtr other = state.find(beside);
        if (const ObjectPtr volume = other ? kinds::boundVolumeOf(state, *other) : nullptr)
            any = reachOf(*volume);
        if (provisioner == kinds::kReplicatedProvisioner ||
            annotationOf(claim->json, kinds::kReplicatedMark) == u"true")
            any.nodeSelector.requirements.append(
                {kinds::kReplicatedMark, Selector::Operator::NotIn, {"false"}});
        return QList{any};
    }
    if (volumes.empty() || (!isReserved && isClassBinding(state, storageClass, users)))
        return refuse("has no available volume to bind");
    QList<NodeConstraints> reaches;
    for (const ObjectPtr &volume : volumes)
        reaches.append(reachOf(*volume));
    return reaches;
}

} // namespace

VolumeNeeds VolumeNeeds::of(const State &state, const QList<Key> &claims, const ClaimUsers &users)
{
    VolumeNeeds needs;
    for (const Key &claim : claims) {
        const auto nodes = nodesForClaim(state, claim, users);
        if (!nodes)
            return {nodes.error().message};
        needs.choices.append(*nodes);
    }
    const auto served = nodesForDrivers(state, claims, users);
    if (!served)
        return {served.error().message};
    if (served->requiredTerms)
        needs.choices.append(QList{*served});
    return needs;
}

bool VolumeNeeds::allows(const NodeTraits &node) const
{
    return std::ranges::all_of(choices, [&](const QList<NodeConstraints> &choice) {
        return std::ranges::any_of(
            choice, [&](const NodeConstraints &each) { return each.selects(node); });
    });
}

bool isSurplusReplica(const State &state, const Object &pod)
{
    const auto isSet = [&pod](const QJsonObject &owner) {
        return stringAt(owner, "uid") == pod.controllerUid &&
               stringAt(owner, "apiVersion") == u"apps/v1" &&
               stringAt(owner, "kind") == u"ReplicaSet";
    };
    if (std::ranges::none_of(objectsAt(pod.json, "metadata.ownerReferences"), isSet))
        return false;
    const ObjectPtr set = controllerOf(state, pod);
    if (!set)
        return true;

    const qint64 replicas = integerAt(set->json, "spec.replicas", 1);
    const std::vector<ObjectPtr> pods = state.dependentsOf(set->uid);
    const auto isActive = [&set](const ObjectPtr &each) {
        return each->key.kind == Kind::Pod && each->controllerUid == set->uid && !each->deleting &&
               !isPodTerminal(each->json);
    };
    return std::ssize(pods) > replicas && std::ranges::count_if(pods, isActive) > replicas;
}

NodeConstraints reachOf(const Object &volume)
{
    QJsonObject spec{{"nodeName", kinds::managingNodeOf(volume)}};
    setAt(
        spec, "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution",
        valueAt(volume.json, "spec.nodeAffinity.required"));
    return NodeConstraints::of(spec);
}

} // namespace qd::kube::scheduling
