// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/claimed_volume.h"

#include "agent/kube/kinds/storage.h"
#include "agent/kube/scheduling/engine/volume_needs.h"

namespace qd::kube::kubelet {
namespace {

ClaimedVolume
directoryOfVolume(const Object &volume, const Object &node, const QString &stateDirectory)
{
    const QJsonObject spec = objectAt(volume.json, "spec");
    if (spec.contains(u"hostPath"))
        return {stringAt(spec, "hostPath.path"), stringAt(spec, "hostPath.type")};
    if (kinds::managingNodeOf(volume).isEmpty())
        return {stringAt(spec, "local.path"), "Directory"};
    // An empty directory must not stand in for data that is lost, or on another machine.
    const bool isNew =
        annotationOf(volume.json, kinds::kUsedAnnotation).isEmpty() &&
        stringAt(spec, "csi.volumeAttributes.machineID") == scheduling::machineIdOf(node.json);
    return {managedVolumePath(stateDirectory, volume.key.name), "Directory", isNew};
}

} // namespace

Result<ClaimedVolumes>
resolveClaims(const State &state, const QJsonObject &pod, const QString &stateDirectory)
{
    const ObjectPtr node = state.find({Kind::Node, {}, stringAt(pod, "spec.nodeName")});
    ClaimedVolumes resolved;
    for (const QJsonObject &each : objectsAt(pod, "spec.volumes")) {
        if (!each.contains(u"persistentVolumeClaim"))
            continue;
        const QString name = stringAt(each, "persistentVolumeClaim.claimName");
        const ObjectPtr claim =
            state.find({kinds::kClaim, stringAt(pod, "metadata.namespace"), name});
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        if (!volume || !node)
            return fail(code::notFound, "persistentvolumeclaim \"" + name + "\" is not bound");
        if (!scheduling::reachOf(*volume).selects(scheduling::NodeTraits::of(node->json)))
            return fail(
                code::conflict, "persistentvolume \"" + volume->key.name + "\" is on another node");
        resolved.insert(stringAt(each, "name"), directoryOfVolume(*volume, *node, stateDirectory));
    }
    return resolved;
}

} // namespace qd::kube::kubelet
