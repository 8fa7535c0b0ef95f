// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/autonomy/engine/selection.h"

#include "agent/kube/core/static_pod.h"
#include "agent/kube/kubelet/engine/pod_inputs.h"
#include "agent/kube/policy/engine/kubernetes.h"
#include "shared/formats/kube/pod.h"

namespace qd::autonomy {
namespace {

const QString kHeldReason = QStringLiteral("held after a restore");

/// While the node is away, an operator may force-delete a pod or restore its volume elsewhere. Only
/// the store can rule that out.
QString whyPodNeedsQuorum(const kube::Object &pod)
{
    const QString choice = kube::annotationOf(pod.json, kAutonomousAnnotation);
    if (!choice.isEmpty() && choice != u"true")
        return kAutonomousAnnotation + (choice == u"false" ? "=false" : " must be true or false");
    // The label outlasts the deletion of the set with --cascade=orphan.
    if (pod.labels.contains("statefulset.kubernetes.io/pod-name"))
        return QStringLiteral("it belongs to a StatefulSet");
    for (const QJsonObject &owner : kube::objectsAt(pod.json, "metadata.ownerReferences")) {
        if (kube::stringAt(owner, "kind") == u"StatefulSet")
            return QStringLiteral("it belongs to a StatefulSet");
    }
    for (const QJsonObject &volume : kube::objectsAt(pod.json, "spec.volumes")) {
        if (volume.contains(u"persistentVolumeClaim") || volume.contains(u"ephemeral"))
            return QStringLiteral("it uses a PersistentVolumeClaim");
        if (volume.contains(u"csi"))
            return QStringLiteral("it uses a CSI volume");
        if (volume.contains(u"nfs") && !kube::boolAt(volume, "nfs.readOnly"))
            return QStringLiteral("it writes to an NFS volume");
    }
    const QString policy = kube::stringAt(pod.json, "spec.restartPolicy");
    return policy == u"Never" || policy == u"OnFailure" ? QString("restartPolicy=" + policy)
                                                        : QString();
}

} // namespace

bool requestsAutonomy(const kube::Object &pod)
{
    const QString choice = kube::annotationOf(pod.json, kAutonomousAnnotation);
    return !choice.isEmpty() && choice != u"false";
}

void selectUnits(Checkpoint &checkpoint, const fleet::ClusterState &state, const QString &machineId)
{
    const auto desired = state.wantedOn(machineId);
    for (auto unit = desired.begin(); unit != desired.end(); ++unit) {
        const auto text = state.text(unit->hash);
        if (!text || unit->isOver)
            continue;
        // During a rollout, this node's version of a global unit may differ from the job's.
        const fleet::ClusterState::Job &job = *state.job(unit.key());
        const fleet::Requirements need =
            job.hash == unit->hash
                ? job.need
                : fleet::readRequirements(unit.key(), unitfile::parse(text->toUtf8()));
        if (!checkpoint.isEnabled && need.autonomous != true)
            continue;
        const QString reason = unit->isHeld ? kHeldReason : fleet::whyNotAutonomous(need);
        if (reason.isEmpty())
            checkpoint.units.append({unit.key(), *text, unit->target == Unit::Target::Launched});
        else
            checkpoint.excludedUnits.append(unit.key() + ": " + reason);
    }
}

void selectPods(
    Checkpoint &checkpoint, const kube::State &state, const QString &nodeName,
    const kube::kubelet::SavedPods &local, bool areHeld)
{
    using kube::Kind;
    const auto add = [&](const kube::Key &key) {
        if (const kube::ObjectPtr object = state.find(key))
            checkpoint.objects.put(object);
    };
    bool hasPolicy = !state.all(Kind::NetworkPolicy).empty();
    for (const kube::ObjectPtr &pod : state.podsOnNode(nodeName)) {
        if (kube::isPodTerminal(pod->json))
            continue;
        add(pod->key);
        hasPolicy |= !kube::annotationOf(pod->json, policy::kPolicyAnnotation).isEmpty();
        if (pod->deleting || kube::isStaticPodUid(pod->uid) ||
            (!checkpoint.isEnabled && !requestsAutonomy(*pod)))
            continue;
        const QString reason = areHeld ? kHeldReason : whyPodNeedsQuorum(*pod);
        if (!reason.isEmpty()) {
            checkpoint.excludedPods.append(
                "pod/" + pod->key.ns + u'/' + pod->key.name + ": " + reason);
            continue;
        }
        checkpoint.pods.insert(pod->uid, local.value(pod->uid));
        std::ranges::for_each(kube::kubelet::referencedObjects(pod->json), add);
    }
    add({Kind::Node, {}, nodeName});
    QList<Kind> kinds{Kind::Namespace, Kind::Service, Kind::EndpointSlice};
    if (hasPolicy) // it selects peers on every node
        kinds.append(Kind::Pod);
    for (const Kind kind : std::as_const(kinds)) {
        for (const auto &[key, object] : state.all(kind))
            checkpoint.objects.put(object);
    }
    checkpoint.objects.setServiceRange(state.serviceRange());
}

} // namespace qd::autonomy
