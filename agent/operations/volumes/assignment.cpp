// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/assignment.h"

#include "agent/fleet/service.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/upload_mark.h"
#include "shared/os/files.h"

#include <QFileInfo>
#include <unistd.h>

namespace qd::volumes {

using namespace kube;

namespace {

/// Set by a switch, until the pods of the previous copy are deleted. Its words are the new copy's
/// ID, and the UIDs of those pods on the new copy's node, or "*" for all. Pods on other nodes are
/// always stale.
const QString kStalePodsAnnotation = QStringLiteral("quarterdeck/stale-pods");

QString stalePodsRecord(const State &state, const Object &volume, const kinds::VolumeCopy &target)
{
    if (kinds::VolumePlace::of(volume.json).current.machineId == target.machineId)
        return target.id + " *";
    QStringList uids;
    for (const ObjectPtr &pod : kinds::podsOfVolume(state, volume)) {
        // It ran on an earlier machine of that name. The others there await the new copy.
        if (pod->nodeName == target.node && stringAt(pod->json, "status.phase") == u"Running")
            uids.append(pod->uid);
    }
    // A volume's first copy has no ID, and an empty record would count as none.
    return target.id + u' ' + uids.join(u' ');
}

Result<void> checkMounted(const CopyPaths &paths)
{
    return require(
        paths.mountPoint.isEmpty() || QFileInfo::exists(paths.mountPoint + "/lost+found"),
        "The replicated copy is not mounted");
}

} // namespace

Task<> stopPod(Context context, ObjectPtr pod)
{
    DeleteOptions options{.uid = pod->uid};
    if (!reachableNode(context.state(), pod->nodeName))
        options.gracePeriodSeconds = 0;
    const auto removed = co_await context.api.remove(pod->key, options);
    const ObjectPtr left = context.state().find(pod->key);
    if (!removed && left && left->uid == pod->uid)
        co_return fail(removed.error().during(
            "Pod " + pod->key.name + " still uses the old copy; its deletion is retried"));
    co_return {};
}

void markStalePods(
    const State &state, const Object &volume, const kinds::VolumeCopy &target, QJsonObject &json)
{
    setEntry(
        json, "metadata.annotations", kStalePodsAnnotation, stalePodsRecord(state, volume, target));
}

Task<> deleteStalePods(Context context, Key key)
{
    const ObjectPtr volume = context.state().find(key);
    if (!volume || !hasStalePods(*volume))
        co_return {};
    const QString record = annotationOf(volume->json, kStalePodsAnnotation);
    const QStringList words = record.split(u' ');
    const kinds::VolumeCopy current = kinds::VolumePlace::of(volume->json).current;
    const Objects pods = kinds::podsOfVolume(context.state(), *volume);
    for (const ObjectPtr &pod : pods) {
        const bool isStale =
            pod->nodeName != current.node || words.contains(u"*") || words.contains(pod->uid);
        if (words.first() != current.id || pod->nodeName.isEmpty() || !isStale)
            continue;
        QD_CO_TRY(co_await stopPod(context, pod));
    }
    const Mutation clear = [record](QJsonObject &json) {
        if (annotationOf(json, kStalePodsAnnotation) == record)
            setEntry(json, "metadata.annotations", kStalePodsAnnotation, QJsonValue::Undefined);
        return Result<void>();
    };
    QD_CO_TRY(co_await context.api.mutate(key, volume->uid, clear));
    co_return {};
}

Result<ObjectPtr> findVolume(const State &state, const QString &name)
{
    const ObjectPtr claim =
        state.find({kinds::kClaim, name.section(u'/', 0, 0), name.section(u'/', 1)});
    const ObjectPtr volume =
        claim ? kinds::boundVolumeOf(state, *claim) : state.find({kinds::kVolume, {}, name});
    if (!volume)
        return fail(
            code::notFound,
            "Unknown volume \"" + name + "\"; expected its name or a bound claim's NAMESPACE/NAME");
    if (kinds::managingNodeOf(*volume).isEmpty())
        return invalid("Volume " + name + " is not a directory that Quarterdeck manages");
    return volume;
}

QString directoryOf(const QString &stateDirectory, const Object &volume)
{
    return kubelet::currentVolumePath(stateDirectory, volume);
}

QString newCopyId()
{
    return randomHex(6);
}

void addFleetUnits(fleet::Service &fleet, scheduling::Ledger &ledger)
{
    std::optional<fleet::Planner> own; // only the leader keeps one
    fleet::Planner *planner = fleet.engine().planner();
    if (!planner)
        planner = &own.emplace(fleet.state().view({}));
    for (const QString &id : ledger.machineIds())
        ledger.setUnits(
            id, planner->unitsOn(id), fleet.state().cordonOf(id) != qd::Node::Cordon::None);
}

Result<CopyPaths>
CopyPaths::of(const QString &stateDirectory, const QString &volume, const QString &copyId)
{
    QD_TRY(require(isDnsSubdomain(volume), "Invalid volume name"));
    const QString name = kinds::directoryNameOf(volume, copyId);
    const QString mountPoint =
        kinds::isImageId(copyId) ? kubelet::mountPointOf(stateDirectory, name) : QString();
    return CopyPaths{
        mountPoint.isEmpty() ? kubelet::managedVolumePath(stateDirectory, ".staging/" + name)
                             : stagingIn(mountPoint),
        kubelet::managedVolumePath(stateDirectory, name),
        kubelet::managedVolumePath(stateDirectory, ".fenced/" + name),
        kubelet::dataPathOf(stateDirectory, volume, copyId), mountPoint};
}

Result<void> prepareStaging(const CopyPaths &paths)
{
    QD_TRY(checkMounted(paths));
    return makeDirectory(paths.staging);
}

Result<void> syncStaging(const CopyPaths &paths)
{
    const FileDescriptor staged = openFile(paths.staging, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
    if (!staged.isValid() || syncfs(staged.get()) != 0)
        return systemError(u"Cannot sync", paths.staging);
    return {};
}

Result<void> installCopy(const CopyPaths &paths)
{
    QD_TRY(checkMounted(paths));
    QD_TRY(syncStaging(paths));
    if (QFileInfo::exists(paths.data))
        return fail(code::conflict, paths.data + " already exists");
    QD_TRY(renamePath(paths.staging, paths.data));
    return syncPath(QFileInfo(paths.data).path());
}

Mutation placeMutation(PlaceEdit edit)
{
    return [edit = std::move(edit)](QJsonObject &volume) -> Result<void> {
        auto place = kinds::VolumePlace::of(volume);
        if (place.isNewerFormat)
            return fail(code::unsupported, "The volume was changed by a newer release");
        QD_TRY(edit(place));
        place.storeIn(volume);
        return {};
    };
}

Task<> forgetUpload(Context context, QString volumeName)
{
    const ObjectPtr volume = context.state().find({kinds::kVolume, {}, volumeName});
    const ObjectPtr claim = volume ? context.state().find(kinds::claimKeyOf(*volume)) : nullptr;
    if (!claim || annotationOf(claim->json, kUploadedMark).isEmpty())
        co_return {};
    const Mutation unmark = [](QJsonObject &json) {
        setEntry(json, "metadata.annotations", kUploadedMark, QString());
        return Result<void>();
    };
    QD_CO_TRY(co_await context.api.mutate(claim->key, claim->uid, unmark));
    co_return {};
}

Task<> reassign(Context context, ObjectPtr volume, kinds::VolumeCopy target)
{
    const kinds::VolumeCopy previous = kinds::VolumePlace::of(volume->json).current;
    const Mutation change = placeMutation([=](kinds::VolumePlace &place) -> Result<void> {
        if (place.current != previous)
            return fail(code::conflict, "The volume has been moved or restored in the meantime");
        place.switchTo(target, kinds::OldCopy::Fate::Outdated);
        return {};
    });
    const Mutation switchOnce = [=](QJsonObject &json) -> Result<void> {
        if (kinds::VolumePlace::of(json).current == target)
            return {};
        markStalePods(context.state(), *volume, target, json);
        return change(json);
    };
    QD_CO_TRY(co_await forgetUpload(context, volume->key.name));
    QD_CO_TRY(co_await context.api.mutate(volume->key, volume->uid, switchOnce));
    co_return co_await deleteStalePods(context, volume->key);
}

bool hasStalePods(const Object &volume)
{
    return !annotationOf(volume.json, kStalePodsAnnotation).isEmpty();
}

} // namespace qd::volumes
