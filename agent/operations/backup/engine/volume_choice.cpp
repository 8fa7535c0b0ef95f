// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/volume_choice.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/engine/records.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/drill.h"

namespace qd::backup {
namespace {

/// The annotation is a list of VOLUME/DIRECTORY, with the volumes' names in the pod.
Result<QString> dumpDirectory(const kube::Object &pod, const QString &claim)
{
    kube::StringMap claims;
    for (const QJsonObject &volume : kube::objectsAt(pod.json, "spec.volumes"))
        claims.insert(
            kube::stringAt(volume, "name"),
            kube::stringAt(volume, "persistentVolumeClaim.claimName"));
    QString directory;
    const QString list = kube::annotationOf(pod.json, "quarterdeck/backup-from");
    for (const QString &entry : list.split(u',', Qt::SkipEmptyParts)) {
        const QStringList parts = entry.trimmed().split(u'/');
        if (parts.size() != 2 || claims.value(parts[0]).isEmpty() || !isFileName(parts[1]))
            return invalid(
                "invalid quarterdeck/backup-from on pod " + pod.key.name +
                "; expected VOLUME/DIRECTORY, with a volume of the pod that has a claim");
        if (claims.value(parts[0]) == claim)
            directory = parts[1];
    }
    return directory;
}

bool isChosen(const kube::Object &claimOrVolume, const QString &choice)
{
    const QString mark = kube::annotationOf(claimOrVolume.json, "quarterdeck/backup");
    return choice != u"none" && (mark.isEmpty() ? choice == u"all" : mark != u"false");
}

} // namespace

QString claimNameOf(const kube::Object &volume)
{
    const kube::Key claim = kube::kinds::claimKeyOf(volume);
    const bool isReleased = kube::stringAt(volume.json, "status.phase") == u"Released";
    return claim.name.isEmpty() || isReleased ? volume.key.name : claim.ns + u'/' + claim.name;
}

QString machineOf(const kube::Object &volume)
{
    return kube::kinds::VolumePlace::of(volume.json).current.machineId;
}

std::vector<kube::ObjectPtr> chosenVolumes(const kube::State &state, const QString &choice)
{
    std::vector<kube::ObjectPtr> chosen;
    for (const auto &[key, volume] : state.all(kube::kinds::kVolume)) {
        if (kube::kinds::managingNodeOf(*volume).isEmpty() || kube::kinds::isReclaimable(*volume))
            continue;
        if (kube::drill::isNamespace(kube::kinds::claimKeyOf(*volume).ns))
            continue;
        const kube::ObjectPtr claim = state.find(kube::kinds::claimKeyOf(*volume));
        // A volume keeps its last backup, which must be one that still has its workloads.
        const kube::ObjectPtr ns =
            state.find({kube::Kind::Namespace, {}, kube::kinds::claimKeyOf(*volume).ns});
        if (ns && ns->deleting &&
            kube::stringAt(volume->json, "spec.persistentVolumeReclaimPolicy") == u"Delete")
            continue;
        if (claim && kube::kinds::isEphemeralClaim(*claim))
            continue;
        if (isChosen(claim ? *claim : *volume, choice))
            chosen.push_back(volume);
    }
    return chosen;
}

QStringList omittedClaims(const kube::State &state, const QString &choice)
{
    QStringList omitted;
    for (const auto &[key, volume] : state.all(kube::kinds::kVolume)) {
        if (!kube::kinds::CsiVolumeId::of(*volume))
            continue;
        const kube::ObjectPtr claim = state.find(kube::kinds::claimKeyOf(*volume));
        if (claim && kube::stringAt(claim->json, "spec.volumeName") == key.name &&
            !kube::kinds::isEphemeralClaim(*claim) && isChosen(*claim, choice))
            omitted.append(claimNameOf(*volume));
    }
    return omitted;
}

bool awaitsData(const kube::ObjectPtr &volume)
{
    return volume && kube::kinds::VolumePlace::of(volume->json).current.id == kAwaitedCopy;
}

Result<Hook> hookFor(const kube::State &state, const kube::Object &volume)
{
    for (const kube::ObjectPtr &pod : kube::kinds::podsOfVolume(state, volume)) {
        QD_TRY_ASSIGN(directory, dumpDirectory(*pod, kube::kinds::claimKeyOf(volume).name));
        Hook hook{
            pod, kube::annotationOf(pod->json, "quarterdeck/backup-container"),
            kube::annotationOf(pod->json, "quarterdeck/backup-before"),
            kube::annotationOf(pod->json, "quarterdeck/backup-after"), *directory};
        if (pod->nodeName.isEmpty() || (hook.before + hook.after + hook.directory).isEmpty())
            continue;
        if (hook.container.isEmpty())
            hook.container =
                kube::stringAt(kube::objectsAt(pod->json, "spec.containers").value(0), "name");
        return hook;
    }
    return Hook();
}

} // namespace qd::backup
