// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/pod_volumes.h"

#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/core/static_pod.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "shared/formats/kube/pod.h"

namespace qd::kube::controllers {
namespace {

/// A node that has been unreachable for this long loses the volumes whose pods are gone.
constexpr qint64 kForcedDetachMs = 6 * 60'000;

/// An administrator has declared that the node is switched off.
bool isOutOfService(const ObjectPtr &node)
{
    return node && !isConditionTrue(node->json, "Ready") &&
           std::ranges::any_of(
               scheduling::NodeTraits::of(node->json).taints, [](const scheduling::Taint &taint) {
                   return taint.key == u"node.kubernetes.io/out-of-service";
               });
}

/// From when a volume that no pod needs there may be detached; empty while it may be mounted.
std::optional<qint64> detachTimeMs(const ObjectPtr &node, const kinds::CsiVolumeId &id)
{
    if (!node || isOutOfService(node) ||
        !stringsAt(node->json, "status.volumesInUse").contains(id.uniqueName()))
        return 0;
    const QJsonObject ready = findCondition(node->json, "Ready");
    if (stringAt(ready, "status") != u"Unknown")
        return std::nullopt;
    return timeAt(ready, "lastTransitionTime") + kForcedDetachMs;
}

bool affectsDetaching(const Change &node)
{
    if (!node.before || !node.after)
        return true;
    const auto facts = [](const QJsonObject &json) {
        return QJsonArray{
            arrayAt(json, "status.volumesInUse"), arrayAt(json, "spec.taints"),
            stringAt(findCondition(json, "Ready"), "status")};
    };
    return facts(node.before->json) != facts(node.after->json);
}

bool hasEphemeralVolume(const Object &pod)
{
    return std::ranges::any_of(objectsAt(pod.json, "spec.volumes"), [](const QJsonObject &volume) {
        return volume.contains(u"ephemeral");
    });
}

std::set<QString> nodesNeedingVolume(const State &state, const Object &volume)
{
    std::set<QString> nodes;
    for (const ObjectPtr &pod : kinds::podsOfVolume(state, volume)) {
        if (!pod->nodeName.isEmpty() &&
            !(pod->deleting && isOutOfService(state.find({Kind::Node, {}, pod->nodeName}))))
            nodes.insert(pod->nodeName);
    }
    return nodes;
}

} // namespace

void reconcileAttachments(const Input &input, Plan &plan)
{
    const Object &volume = *plan.subject;
    const auto id = kinds::CsiVolumeId::of(volume);
    if (!id)
        return;
    std::set<QString> missing = nodesNeedingVolume(input.state, volume);
    bool isAttached = false;
    for (const auto &[key, attachment] : input.state.all(kinds::kVolumeAttachment)) {
        const QString node = stringAt(attachment->json, "spec.nodeName");
        if (key != id->attachmentKey(node))
            continue;
        isAttached = true;
        // Several PersistentVolumes can have one handle.
        if (missing.erase(node) > 0 || attachment->deleting ||
            stringAt(attachment->json, "spec.source.persistentVolumeName") != volume.key.name)
            continue;
        const auto dueMs = detachTimeMs(input.state.find({Kind::Node, {}, node}), *id);
        if (dueMs && *dueMs <= input.nowMs)
            plan.remove(attachment);
        else if (dueMs)
            plan.requeueAt(*dueMs);
    }
    if (!kinds::needsAttachment(input.state, id->driver))
        return;
    const bool isShared = !stringsAt(volume.json, "spec.accessModes").filter("Many").isEmpty();
    for (const QString &node : missing) {
        if (std::exchange(isAttached, true) && !isShared)
            return;
        QJsonObject json{{"spec", QJsonObject{{"attacher", id->driver}, {"nodeName", node}}}};
        setAt(json, "metadata.name", id->attachmentKey(node).name);
        setAt(json, "spec.source.persistentVolumeName", volume.key.name);
        plan.create(kinds::kVolumeAttachment, json);
    }
}

bool hasAttachment(const State &state, const Object &volume)
{
    const auto id = kinds::CsiVolumeId::of(volume);
    return id && std::ranges::any_of(state.all(kinds::kVolumeAttachment), [&](const auto &entry) {
               const QJsonObject spec = objectAt(entry.second->json, "spec");
               return stringAt(spec, "source.persistentVolumeName") == volume.key.name &&
                      entry.first == id->attachmentKey(stringAt(spec, "nodeName"));
           });
}

void reconcileEphemeralClaims(const Input &input, Plan &plan)
{
    const Object &pod = *plan.subject;
    if (pod.deleting || isPodTerminal(pod.json) || isStaticPodUid(pod.uid))
        return;
    for (const QJsonObject &volume : objectsAt(pod.json, "spec.volumes")) {
        if (!volume.contains(u"ephemeral"))
            continue;
        const Key key = kinds::claimOfPodVolume(pod.json, volume);
        if (const ObjectPtr claim = input.state.find(key)) {
            if (claim->controllerUid != pod.uid)
                plan.notices.append(
                    {"FailedBinding", "PVC " + key.name + " was not created for this pod",
                     EventType::Warning});
            continue;
        }
        QJsonObject json = newDependent(kinds::kClaim, pod);
        setAt(json, "metadata.name", key.name);
        for (const char *path : {"metadata.labels", "metadata.annotations", "spec"})
            setAt(json, path, valueAt(objectAt(volume, "ephemeral.volumeClaimTemplate"), path));
        plan.create(kinds::kClaim, json);
    }
}

void addPodVolumeWork(const State &state, const Change &change, std::vector<Work> &work)
{
    const Object &object = change.object();
    const Kind kind = change.kind();
    if (kind == Kind::Pod) {
        const QList<Key> claims = kinds::claimsOf(object.json);
        if (!claims.isEmpty() && hasEphemeralVolume(object))
            work.push_back({Controller::EphemeralVolume, object.key});
        for (const Key &key : claims) {
            const ObjectPtr claim = state.find(key);
            const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
            if (volume && kinds::CsiVolumeId::of(*volume))
                work.push_back({Controller::Volume, volume->key});
        }
    } else if (kind == kinds::kClaim && !change.after) {
        for (const ObjectPtr &pod : state.inNamespace(Kind::Pod, object.key.ns)) {
            if (object.key.name.startsWith(pod->key.name) && hasEphemeralVolume(*pod))
                work.push_back({Controller::EphemeralVolume, pod->key});
        }
    } else if (
        kind == Kind::Node && !state.all(kinds::kVolumeAttachment).empty() &&
        affectsDetaching(change)) {
        for (const auto &entry : state.all(kinds::kVolumeAttachment)) {
            const QJsonObject spec = objectAt(entry.second->json, "spec");
            if (stringAt(spec, "nodeName") == object.key.name)
                work.push_back(
                    {Controller::Volume,
                     {kinds::kVolume, {}, stringAt(spec, "source.persistentVolumeName")}});
        }
    } else if (
        kind == kinds::kCsiDriver ||
        (kind == kinds::kVolumeAttachment && !(change.before && change.after))) {
        const QString node = stringAt(object.json, "spec.nodeName");
        for (const auto &[key, volume] : state.all(kinds::kVolume)) {
            const auto id = kinds::CsiVolumeId::of(*volume);
            if (id && (kind == kinds::kCsiDriver || id->attachmentKey(node) == object.key))
                work.push_back({Controller::Volume, key});
        }
    }
}

} // namespace qd::kube::controllers
