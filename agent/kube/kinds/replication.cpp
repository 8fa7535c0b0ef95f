// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/replication.h"

namespace qd::kube::kinds {

void Replication::markUncertain()
{
    mustMeet = true;
    isPeerCurrent = !peer.isEmpty();
    isNew = isForced = isMounted = false;
    ++epoch;
}

bool isReplicated(const Object &volume)
{
    return isImageId(stringAt(volume.json, "spec.csi.volumeAttributes.copy"));
}

bool shouldBeReplicated(const State &state, const Object &volume)
{
    const ObjectPtr claim = state.find(claimKeyOf(volume));
    if (!claim || claim->deleting || claim->uid != stringAt(volume.json, "spec.claimRef.uid"))
        return isReplicated(volume);
    if (const QString mark = annotationOf(claim->json, kReplicatedMark);
        mark == u"true" || mark == u"false")
        return mark == u"true";
    const ObjectPtr storageClass = classOf(state, *claim);
    return isReplicated(volume) ||
           (storageClass ? stringAt(storageClass->json, "provisioner") == kReplicatedProvisioner
                         : stringAt(claim->json, "spec.storageClassName") == kReplicatedClass);
}

QJsonObject storageClassFor(const QString &name, const QString &provisioner)
{
    return {
        {"metadata", QJsonObject{{"name", name}}},
        {"provisioner", provisioner},
        {"volumeBindingMode", "WaitForFirstConsumer"},
        {"allowVolumeExpansion", true}};
}

} // namespace qd::kube::kinds
