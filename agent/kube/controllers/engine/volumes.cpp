// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/pod_volumes.h"
#include "agent/kube/core/controller_manager.h"
#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/shared_claims.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/volume_needs.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::controllers {
namespace {

const QString kSelectedAtAnnotation = QStringLiteral("quarterdeck/selected-at");
constexpr qint64 kReselectDelayMs = 30'000;
/// Events expire after an hour.
constexpr qint64 kNoticeIntervalMs = 1'800'000;

/// A pod on a node that uses the claim; null if there is none.
ObjectPtr consumerOf(const State &state, const Object &claim)
{
    for (const ObjectPtr &pod : kinds::podsOfClaim(state, claim)) {
        if (!pod->nodeName.isEmpty() && !isPodTerminal(pod->json))
            return pod;
    }
    return nullptr;
}

/// A short Job may never be seen running.
bool hasRunWith(const State &state, const Object &claim)
{
    return std::ranges::any_of(kinds::podsOfClaim(state, claim), [&](const ObjectPtr &pod) {
        const QString phase = stringAt(pod->json, "status.phase");
        // A pod that is older may have had an earlier claim of this name.
        const bool hasSucceeded =
            phase == u"Succeeded" && stringAt(pod->json, "metadata.creationTimestamp") >=
                                         stringAt(claim.json, "metadata.creationTimestamp");
        // A running pod may have been given a claim whose directory does not exist yet.
        return (phase == u"Running" || hasSucceeded) &&
               !isConditionTrue(pod->json, composepod::kNeedsClaim);
    });
}

/// An object that is created from an export names a claim that it has never had here. Releasing
/// it would delete the data that it is meant to recover. A provisioner's new volume has no data.
bool isImportedVolume(const Object &volume)
{
    const auto isByUser = [](const QJsonObject &entry) {
        const QString manager = stringAt(entry, "manager");
        return manager != kControllerManager && !manager.endsWith(u"-provisioner");
    };
    return stringAt(volume.json, "status.phase") == u"Pending" &&
           valueAt(volume.json, "spec.csi").isObject() &&
           std::ranges::any_of(objectsAt(volume.json, "metadata.managedFields"), isByUser);
}

/// Its name follows from the claim, so two leaders cannot create two volumes.
QJsonObject localVolumeFor(const State &state, const Object &claim, const Object &node)
{
    const Object &storageClass = *kinds::classOf(state, claim);
    const QString name = "pvc-" + claim.uid;
    const QJsonObject place{
        {"node", node.key.name}, {"machineID", scheduling::machineIdOf(node.json)}};
    const QJsonObject term{
        {"key", "metadata.name"}, {"operator", "In"}, {"values", QJsonArray{node.key.name}}};
    QJsonObject spec{
        {"accessModes", valueAt(claim.json, "spec.accessModes")},
        {"claimRef", objectReferenceTo(claim)},
        {"csi",
         QJsonObject{
             {"driver", kinds::kLocalDriver}, {"volumeHandle", name}, {"volumeAttributes", place}}},
        {"persistentVolumeReclaimPolicy", valueAt(storageClass.json, "reclaimPolicy")},
        {"storageClassName", storageClass.key.name}};
    setAt(spec, "capacity.storage", valueAt(claim.json, "spec.resources.requests.storage"));
    setAt(
        spec, "nodeAffinity.required.nodeSelectorTerms",
        QJsonArray{QJsonObject{{"matchFields", QJsonArray{term}}}});
    QJsonObject volume{{"metadata", QJsonObject{{"name", name}}}, {"spec", spec}};
    if (kinds::shouldBeReplicated(state, *makeObject(kinds::kVolume, volume, 0))) {
        auto replicated = kinds::VolumePlace::of(volume);
        replicated.current.id = QStringLiteral("r0");
        replicated.replication = kinds::Replication{
            .id = replicated.current.id, .phase = kinds::Replication::Phase::Creating};
        replicated.storeIn(volume);
    }
    return volume;
}

/// The claim's capacity is what the image has reached. As with a driver's volume, the allocated
/// resources show a request beyond that, which the user may still lower.
void reportImageSize(QJsonObject &claim, const QJsonValue &capacity, qint64 bytes)
{
    const qint64 shown = unitsOf(valueAt(claim, "status.capacity.storage"));
    if (bytes >= unitsOf(capacity))
        setAt(claim, "status.capacity.storage", capacity);
    else if (bytes > 0 && (shown == 0 || shown > bytes))
        setAt(claim, "status.capacity.storage", formatBytes(bytes));
    if (const QJsonValue requested = valueAt(claim, "spec.resources.requests.storage");
        unitsOf(requested) > bytes)
        setAt(claim, "status.allocatedResources.storage", requested);
}

/// The volume is written first, which decides a race between claims.
void bindClaim(const State &state, const ObjectPtr &volume, Plan &plan)
{
    const auto replication = kinds::isReplicated(*volume)
                                 ? kinds::VolumePlace::of(volume->json).replication
                                 : std::nullopt;
    if (replication && replication->isNew()) {
        if (!replication->problem.isEmpty())
            plan.notices.append({"ProvisioningFailed", replication->problem, EventType::Warning});
        return;
    }
    QJsonObject claim = plan.subject->json;
    QJsonObject json = volume->json;
    if (stringAt(json, "spec.claimRef.uid").isEmpty())
        setAt(json, "spec.claimRef", objectReferenceTo(*plan.subject));
    const QJsonValue requested = valueAt(claim, "spec.resources.requests.storage");
    if (!kinds::managingNodeOf(*volume).isEmpty()) {
        if (unitsOf(requested) > unitsOf(valueAt(json, "spec.capacity.storage")) ||
            unitsOf(requested) < unitsOf(valueAt(claim, "status.allocatedResources.storage")))
            setAt(json, "spec.capacity.storage", requested);
        removeAt(claim, "status.allocatedResources");
    }
    if (!kinds::managingNodeOf(*volume).isEmpty() &&
        annotationOf(json, kinds::kUsedAnnotation).isEmpty() && hasRunWith(state, *plan.subject))
        setEntry(json, "metadata.annotations", kinds::kUsedAnnotation, "true");
    if (const bool isEphemeral = kinds::isEphemeralClaim(*plan.subject);
        isEphemeral == annotationOf(json, kinds::kEphemeralAnnotation).isEmpty())
        setEntry(
            json, "metadata.annotations", kinds::kEphemeralAnnotation,
            isEphemeral ? QJsonValue("true") : QJsonValue(QJsonValue::Undefined));
    const bool isFirst = stringAt(claim, "status.phase") != u"Bound";
    if (isFirst && valueAt(json, "spec.local").isObject() &&
        annotationOf(json, kinds::kFsGroupAnnotation).isEmpty())
        setEntry(json, "metadata.annotations", kinds::kFsGroupAnnotation, "true");
    setAt(json, "status.phase", "Bound");
    plan.update(volume, json);
    setAt(claim, "spec.volumeName", volume->key.name);
    setEntry(claim, "metadata.annotations", "pv.kubernetes.io/bind-completed", "yes");
    setAt(claim, "status.phase", "Bound");
    setAt(claim, "status.accessModes", valueAt(json, "spec.accessModes"));
    if (isFirst)
        setAt(
            claim, "status.currentVolumeAttributesClassName",
            valueAt(json, "spec.volumeAttributesClassName"));
    // A driver's resizer and the kubelet report the later sizes of its volume.
    if (replication)
        reportImageSize(claim, valueAt(json, "spec.capacity.storage"), replication->bytes);
    else if (isFirst || !kinds::CsiVolumeId::of(*volume))
        setAt(claim, "status.capacity", valueAt(json, "spec.capacity"));
    plan.update(plan.subject, claim);
}

/// Why a claim that is not waiting for a pod has no volume, in Kubernetes' wording.
Notice pendingNotice(const State &state, const Object &claim, const QString &provisioner)
{
    const QString className = stringAt(claim.json, "spec.storageClassName");
    const QString volume = stringAt(claim.json, "spec.volumeName");
    if (!volume.isEmpty())
        return {
            "FailedBinding", "volume \"" + volume + "\" is missing, taken or unsuitable",
            EventType::Warning};
    if (!className.isEmpty() && !kinds::classOf(state, claim))
        return {
            "ProvisioningFailed", "storageclass.storage.k8s.io \"" + className + "\" not found",
            EventType::Warning};
    if (provisioner == kinds::kLocalDriver)
        return {
            "ProvisioningFailed", "the class needs volumeBindingMode: WaitForFirstConsumer",
            EventType::Warning};
    if (provisioner.isEmpty())
        return {"FailedBinding", "no persistent volumes available for this claim"};
    return {
        "ExternalProvisioning", "Waiting for a volume to be created by the external provisioner '" +
                                    provisioner + "'. Verify that it is running; only " +
                                    kinds::kLocalDriver + " is built in."};
}

/// A provisioner removes the annotation if it has no space for that node, and retries as soon as
/// it is back.
void selectNodeForClaim(QJsonObject &claim, const QString &node, qint64 nowMs, Plan &plan)
{
    if (annotationOf(claim, kinds::kSelectedNodeAnnotation) == node)
        return;
    const auto lastMs = parseTime(annotationOf(claim, kSelectedAtAnnotation));
    if (lastMs && *lastMs <= nowMs && nowMs < *lastMs + kReselectDelayMs)
        return plan.requeueAt(*lastMs + kReselectDelayMs);
    setEntry(claim, "metadata.annotations", kinds::kSelectedNodeAnnotation, node);
    setEntry(claim, "metadata.annotations", kSelectedAtAnnotation, formatTime(nowMs));
}

void findOrProvisionVolume(const State &state, qint64 nowMs, Plan &plan)
{
    const Object &claim = *plan.subject;
    const bool waits = kinds::waitsForPod(state, claim);
    const ObjectPtr pod = waits ? consumerOf(state, claim) : nullptr;
    const ObjectPtr node = pod ? state.find({Kind::Node, {}, pod->nodeName}) : nullptr;
    for (const ObjectPtr &volume : kinds::volumesFor(state, claim)) {
        if (!waits || kinds::claimKeyOf(*volume) == claim.key ||
            (node && scheduling::reachOf(*volume).selects(scheduling::NodeTraits::of(node->json))))
            return bindClaim(state, volume, plan);
    }
    const QString provisioner = kinds::provisionerOf(state, claim);
    // A cluster that an earlier release has created lacks the class.
    if (stringAt(claim.json, "spec.storageClassName") == kinds::kReplicatedClass &&
        !kinds::classOf(state, claim))
        return plan.create(
            kinds::kStorageClass,
            kinds::storageClassFor(kinds::kReplicatedClass, kinds::kReplicatedProvisioner), {});
    const bool isBuiltIn =
        provisioner == kinds::kLocalDriver || provisioner == kinds::kReplicatedProvisioner;
    if (const QString why = kinds::builtInObstacle(claim.json); isBuiltIn && !why.isEmpty())
        return plan.notices.append({"ProvisioningFailed", why, EventType::Warning});
    if (isBuiltIn && node)
        return plan.create(
            kinds::kVolume, localVolumeFor(state, claim, *node),
            {{"ProvisioningSucceeded", "Successfully provisioned a volume on " + node->key.name}});
    QJsonObject json = claim.json;
    if (const QString name = kinds::defaultStorageClass(state);
        !name.isEmpty() && stringAt(json, "spec.volumeName").isEmpty())
        setIfAbsent(json, "spec.storageClassName", name);
    if (!provisioner.isEmpty() && (node || !waits)) { // a provisioner in a pod waits for these
        for (const char *key :
             {"volume.kubernetes.io/storage-provisioner",
              "volume.beta.kubernetes.io/storage-provisioner"})
            setEntry(json, "metadata.annotations", key, provisioner);
        if (node)
            selectNodeForClaim(json, node->key.name, nowMs, plan);
    }
    plan.update(plan.subject, json);
    if (plan.actions.empty() && (node || !waits))
        plan.notices.append(pendingNotice(state, claim, provisioner));
}

/// A holder lists its links' namespaces, and a link shows whether its holder exists.
void addSharingWork(const State &state, const Change &change, std::vector<Work> &work)
{
    for (const ObjectPtr &version : {change.before, change.after}) {
        if (version && !kinds::holderOf(*version).name.isEmpty())
            work.push_back({Controller::Claim, kinds::holderOf(*version)});
    }
    if (change.before && change.after)
        return;
    for (const ObjectPtr &link : kinds::linksTo(state, change.object().key))
        work.push_back({Controller::Claim, link->key});
}

void addPendingClaims(const State &state, std::vector<Work> &work)
{
    for (const auto &[key, claim] : state.all(kinds::kClaim)) {
        if (stringAt(claim->json, "status.phase") != u"Bound")
            work.push_back({Controller::Claim, key});
    }
}

} // namespace

void reconcileClaim(const Input &input, Plan &plan)
{
    const Object &claim = *plan.subject;
    if (claim.deleting) {
        if (!consumerOf(input.state, claim))
            plan.update(plan.subject, withoutFinalizer(claim.json, kinds::kClaimFinalizer));
    } else if (const Key holder = kinds::holderOf(claim); !holder.name.isEmpty()) {
        QJsonObject json = claim.json;
        setAt(json, "status.phase", input.state.find(holder) ? "Bound" : "Lost");
        plan.update(plan.subject, json);
    } else if (const auto shared = kinds::withNewBorrowers(input.state, claim)) {
        plan.update(plan.subject, *shared);
    } else if (const ObjectPtr volume = kinds::boundVolumeOf(input.state, claim)) {
        bindClaim(input.state, volume, plan);
    } else if (stringAt(claim.json, "status.phase") == u"Bound") {
        QJsonObject json = claim.json;
        setAt(json, "status.phase", "Lost");
        plan.update(
            plan.subject, json,
            {{"ClaimLost", "Bound claim has lost its PersistentVolume", EventType::Warning}});
    } else {
        findOrProvisionVolume(input.state, input.nowMs, plan);
        if (!plan.notices.isEmpty())
            plan.requeueAt(input.nowMs + kNoticeIntervalMs);
    }
}

void reconcileVolume(const Input &input, Plan &plan)
{
    reconcileAttachments(input, plan);
    const Object &volume = *plan.subject;
    const QString uid = stringAt(volume.json, "spec.claimRef.uid");
    const ObjectPtr claim = input.state.find(kinds::claimKeyOf(volume));
    if (claim && claim->uid == uid &&
        valueAt(claim->json, "spec.volumeName").toString(volume.key.name) == volume.key.name)
        return;
    const bool isImported = isImportedVolume(volume);
    QJsonObject json = volume.json;
    if (isImported)
        removeAt(json, "spec.claimRef.uid");
    setAt(json, "status.phase", uid.isEmpty() || isImported ? "Available" : "Released");
    const bool awaitsNode = kinds::isReclaimable(volume) &&
                            input.state.find({Kind::Node, {}, kinds::managingNodeOf(volume)});
    if (volume.deleting && json == volume.json && !awaitsNode &&
        !hasAttachment(input.state, volume))
        json = withoutFinalizer(json, kinds::kVolumeFinalizer);
    plan.update(plan.subject, json);
}

void addStorageWork(const State &state, const Change &change, std::vector<Work> &work)
{
    addPodVolumeWork(state, change, work);
    const Object &object = change.object();
    if (change.kind() == Kind::Pod && !state.all(kinds::kClaim).empty()) {
        for (const Key &claim : kinds::claimsOf(object.json))
            work.push_back({Controller::Claim, claim});
    } else if (change.kind() == kinds::kClaim) {
        addSharingWork(state, change, work);
        for (const QString &name :
             {stringAt(object.json, "spec.volumeName"), QString("pvc-" + object.uid)})
            work.push_back({Controller::Volume, {kinds::kVolume, {}, name}});
    } else if (change.kind() == kinds::kVolume) {
        work.push_back({Controller::Claim, kinds::claimKeyOf(object)});
        if (change.before)
            work.push_back({Controller::Claim, kinds::claimKeyOf(*change.before)});
        if (stringAt(object.json, "spec.claimRef.uid").isEmpty())
            addPendingClaims(state, work);
    } else if (change.kind() == kinds::kStorageClass) {
        addPendingClaims(state, work);
    } else if (change.kind() == Kind::Node && !change.after) {
        for (const auto &entry : state.all(kinds::kVolume))
            work.push_back({Controller::Volume, entry.first});
    }
}

} // namespace qd::kube::controllers
