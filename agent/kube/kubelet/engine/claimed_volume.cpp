// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kubelet/engine/claimed_volume.h"

#include "agent/kube/kinds/csi.h"
#include "agent/kube/kinds/shared_claims.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/scheduling/engine/volume_needs.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_options.h"

namespace qd::kube::kubelet {
namespace {

ClaimedVolume exportedVolume(const QJsonObject &source, const QStringList &options)
{
    return {
        .nfs = NfsExport{
            stringAt(source, "server"), stringAt(source, "path"), boolAt(source, "readOnly"),
            options}};
}

QStringList nfsOptionsOf(const QJsonObject &pod, const QJsonObject &volume)
{
    const StringMap byVolume = stringMapAt(composepod::optionsOf(pod), "nfsOptions");
    QStringList options = byVolume.value(stringAt(volume, "name")).split(u',');
    options.removeIf(std::not_fn(composepod::isPlainNfsOption));
    return options;
}

ClaimedVolume
directoryOfVolume(const Object &volume, const Object &node, const QString &stateDirectory)
{
    const QJsonObject spec = objectAt(volume.json, "spec");
    if (kinds::CsiVolumeId::of(volume))
        return {.isCsi = true};
    if (spec.contains(u"nfs"))
        return exportedVolume(objectAt(spec, "nfs"), stringsAt(spec, "mountOptions"));
    if (spec.contains(u"hostPath"))
        return {stringAt(spec, "hostPath.path"), stringAt(spec, "hostPath.type")};
    if (kinds::managingNodeOf(volume).isEmpty())
        return {stringAt(spec, "local.path"), "Directory"};
    const bool isNew = isNewVolume(volume, scheduling::machineIdOf(node.json));
    return {currentVolumePath(stateDirectory, volume), "Directory", isNew};
}

/// The files of a `local` volume keep their group while another pod runs with them.
bool takesGroupOfPod(const State &state, const Object &volume, const QJsonObject &pod)
{
    return valueAt(volume.json, "spec.local").isObject() &&
           annotationOf(volume.json, kinds::kFsGroupAnnotation) == u"true" &&
           std::ranges::none_of(kinds::podsOfVolume(state, volume), [&pod](const ObjectPtr &other) {
               return other->uid != stringAt(pod, "metadata.uid") &&
                      stringAt(other->json, "status.phase") == u"Running";
           });
}

} // namespace

QString currentVolumePath(const QString &stateDirectory, const Object &volume)
{
    const QString copyId = kinds::VolumePlace::of(volume.json).current.id;
    return dataPathOf(stateDirectory, volume.key.name, copyId);
}

QString dataPathOf(const QString &stateDirectory, const QString &volume, const QString &copyId)
{
    const QString name = kinds::directoryNameOf(volume, copyId);
    // Not the file system's root, because databases refuse a directory with lost+found.
    return kinds::isImageId(copyId) ? mountPointOf(stateDirectory, name) + "/data"
                                    : managedVolumePath(stateDirectory, name);
}

bool isNewVolume(const Object &volume, const QString &machineId)
{
    const kinds::VolumeCopy copy = kinds::VolumePlace::of(volume.json).current;
    return annotationOf(volume.json, kinds::kUsedAnnotation).isEmpty() && copy.id.isEmpty() &&
           copy.machineId == machineId;
}

Result<QStringList> nfsMountArguments(const NfsExport &source, const QString &target)
{
    const bool isBareIpv6 = source.server.contains(u':') && !source.server.startsWith(u'[');
    const QString server = isBareIpv6 ? u'[' + source.server + u']' : source.server;
    if (!matchesWhole(server, R"((\w[\w.-]{0,253}|\[[[:xdigit:]:.]{2,45}\]))"))
        return invalid("the NFS server must be a host name or an IP address");
    if (!matchesWhole(source.path, "/[^[:cntrl:]]{0,1023}"))
        return invalid("the NFS path must be absolute, with at most 1024 printable characters");
    // The kubelet retries by itself. A mount in the background would give the pod an empty volume.
    QStringList options{"retry=0"};
    for (const QString &option : source.options.join(u',').split(u',', Qt::SkipEmptyParts)) {
        if (!matchesWhole(option, R"((?!(remount|r?bind|move)$)\w[\w.=:/-]{0,255})"))
            return invalid("invalid mount option \"" + option + u'"');
        if (option != u"bg")
            options += option;
    }
    options += source.readOnly ? "fg,ro" : "fg";
    return QStringList{server + u':' + source.path, target, "-n", "-o", options.join(u',')};
}

Result<ClaimedVolumes>
resolveClaims(const State &state, const QJsonObject &pod, const QString &stateDirectory)
{
    const ObjectPtr node = state.find({Kind::Node, {}, stringAt(pod, "spec.nodeName")});
    ClaimedVolumes resolved;
    for (const QJsonObject &each : objectsAt(pod, "spec.volumes")) {
        if (each.contains(u"nfs"))
            resolved.insert(
                stringAt(each, "name"),
                exportedVolume(objectAt(each, "nfs"), nfsOptionsOf(pod, each)));
        const Key key = kinds::claimOfPodVolume(pod, each);
        const QString &name = key.name;
        if (name.isEmpty())
            continue;
        const ObjectPtr claim = state.find(key);
        if (claim && each.contains(u"ephemeral") &&
            claim->controllerUid != stringAt(pod, "metadata.uid"))
            return fail(code::conflict, "PVC " + name + " was not created for this pod");
        const ObjectPtr volume = claim ? kinds::boundVolumeOf(state, *claim) : nullptr;
        if (!volume || !node || !kinds::isOpenTo(*claim, stringAt(pod, "metadata.namespace")))
            return fail(code::notFound, "persistentvolumeclaim \"" + name + "\" is not bound");
        if (!scheduling::reachOf(*volume).selects(scheduling::NodeTraits::of(node->json)))
            return fail(
                code::conflict, "persistentvolume \"" + volume->key.name + "\" is on another node");
        if (kinds::VolumePlace::of(volume->json).isHeld())
            return fail(code::conflict, "persistentvolume \"" + volume->key.name + "\" is moving");
        ClaimedVolume claimed = directoryOfVolume(*volume, *node, stateDirectory);
        claimed.takesFsGroup =
            !boolAt(each, "persistentVolumeClaim.readOnly") && takesGroupOfPod(state, *volume, pod);
        resolved.insert(stringAt(each, "name"), claimed);
    }
    return resolved;
}

} // namespace qd::kube::kubelet
