// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/volume_restore.h"

#include "agent/cluster/control/node_lookup.h"
#include "agent/fleet/service.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "agent/operations/backup/awaited_volumes.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/namespace_restore.h"
#include "agent/operations/core/confined_caller.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/formats/kube/upload_mark.h"

namespace qd::backup {
namespace {

Result<kube::ObjectPtr> namedDestination(const Job &job, const QString &word)
{
    QD_TRY_ASSIGN(machine, control::NodeLookup(job.context.agent).find(word));
    for (const auto &[key, node] : job.objects().all(kube::Kind::Node)) {
        if (kube::scheduling::machineIdOf(node->json) == *machine &&
            volumes::reachableNode(job.objects(), key.name))
            return node;
    }
    return fail(code::nodeUnreachable, word + " is down");
}

Result<void> requireLost(const Job &job, const kube::Object &volume)
{
    if (!job.liveMachines().contains(machineOf(volume)))
        return {};
    return fail(
        code::conflict, "The volume's node, " + kube::kinds::managingNodeOf(volume) +
                            ", is up. To go back to the backup's data all the same, use --replace");
}

Task<kube::ObjectPtr>
discardCopy(const Job &job, const kube::Object &volume, const kube::kinds::VolumeCopy &fetched)
{
    const auto discard = volumes::placeMutation([fetched](kube::kinds::VolumePlace &place) {
        place.old.append({fetched, kube::kinds::OldCopy::Fate::Redundant});
        return Result<void>();
    });
    return job.context.kubernetes.api.mutate(volume.key, volume.uid, discard);
}

/// A node that has returned during the download may have acknowledged new writes.
Task<> discardUnlessLost(Job job, kube::ObjectPtr volume, kube::kinds::VolumeCopy fetched)
{
    const auto lost = requireLost(job, *volume);
    if (!lost)
        QD_CO_TRY(co_await discardCopy(job, *volume, fetched));
    co_return lost;
}

Task<> switchVolume(
    Job job, OpenTarget *open, kube::ObjectPtr volume, kube::ObjectPtr node, SavedVolume saved,
    bool replaces)
{
    QD_CO_TRY_ASSIGN(copy, co_await fetchCopy(job, open, saved, volume->key.name, node));
    if (!replaces)
        QD_CO_TRY(co_await discardUnlessLost(job, volume, *copy));
    auto switched = co_await volumes::reassign(job.context.kubernetes, volume, *copy);
    if (!switched) // it may have been applied in part, around a change of leader
        switched = co_await volumes::reassign(job.context.kubernetes, volume, *copy);
    co_return switched;
}

Task<Backup> restoreTo(
    Job job, OpenTarget *open, kube::ObjectPtr volume, kube::ObjectPtr node,
    api::BackupRestore request)
{
    QStringList words(volume->key.name);
    // A lost volume that is named itself leaves no doubt about which data is meant.
    if (request.name != volume->key.name || request.replace || !request.id.isEmpty() ||
        lastBackupsOf(open->contents, open->state.series, words).isEmpty())
        words.append(claimNameOf(*volume));
    QD_CO_TRY_ASSIGN(
        source, chooseVolumeSource(open->contents, open->state.series, words, request.id));
    const QString what = " the volume " + claimNameOf(*volume) + " from " + source->manifest.id +
                         " on " + node->key.name;
    job.report("Restoring" + what);
    const auto restored =
        co_await switchVolume(job, open, volume, node, source->volume, request.replace);
    co_return finishRestore(job, source->manifest, claimNameOf(*volume), what, restored);
}

/// The restored data may lack the latest upload of a Compose project.
Task<> forgetUpload(Job job, QString volumeName)
{
    const auto volume = job.objects().find({kube::kinds::kVolume, {}, volumeName});
    const auto claim = volume ? job.objects().find(kube::kinds::claimKeyOf(*volume)) : nullptr;
    if (!claim || kube::annotationOf(claim->json, kube::kUploadedMark).isEmpty())
        co_return {};
    const kube::Mutation unmark = [](QJsonObject &json) {
        kube::setEntry(json, "metadata.annotations", kube::kUploadedMark, QString());
        return Result<void>();
    };
    QD_CO_TRY(co_await job.context.kubernetes.api.mutate(claim->key, claim->uid, unmark));
    co_return {};
}

using FetchedCopies = QList<std::pair<kube::ObjectPtr, kube::kinds::VolumeCopy>>;

Task<> fetchClaims(
    Job job, OpenTarget *open, Manifest manifest, QStringList claims, FetchedCopies *fetched)
{
    QMap<QString, QString> successors; // volumes that shared a machine stay together
    for (const QString &machine : job.liveMachines())
        successors[machine] = machine;
    for (const QString &claim : std::as_const(claims)) {
        QD_CO_TRY_ASSIGN(volume, volumes::findVolume(job.objects(), claim));
        const SavedVolume *const saved = manifest.findVolume(claim);
        if (!saved)
            co_return fail(code::notFound, "It lacks the volume " + claim);
        QD_CO_TRY_ASSIGN(node, destinationOf(job, **volume, {}, successors[machineOf(**volume)]));
        QD_CO_TRY_ASSIGN(copy, co_await fetchCopy(job, open, *saved, (*volume)->key.name, *node));
        successors[machineOf(**volume)] = copy->machineId;
        fetched->append({*volume, *copy});
    }
    co_return {};
}

} // namespace

Destinations destinationsNow(const Job &job, const QList<QJsonObject> &savedPods)
{
    fleet::Service &fleet = job.context.fleet;
    const auto addUnits = std::bind_front(volumes::addFleetUnits, std::ref(fleet));
    return {
        job.objects(), job.liveMachines(), savedPods,
        volumes::TargetChoice(job.objects(), addUnits, fleet.state().policy())};
}

Result<kube::ObjectPtr> destinationOf(
    const Job &job, const kube::Object &volume, const QList<QJsonObject> &savedPods,
    const QString &node)
{
    return node.isEmpty() ? destinationsNow(job, savedPods).choose(volume)
                          : namedDestination(job, node);
}

Task<kube::kinds::VolumeCopy>
fetchCopy(Job job, OpenTarget *open, SavedVolume saved, QString name, kube::ObjectPtr node)
{
    QD_CO_TRY_ASSIGN(own, co_await open->repository.ofVolume(saved.name));
    const kube::kinds::VolumeCopy copy{
        node->key.name, kube::scheduling::machineIdOf(node->json), volumes::newCopyId()};
    const api::VolumeBackupStep step{own->location(), name, copy.id, {}, saved.data};
    QD_CO_TRY(co_await job.steps.fetchOn(copy.machineId, step));
    QD_CO_TRY(co_await forgetUpload(job, name));
    co_return copy;
}

Result<Backup> finishRestore(
    const Job &job, const Manifest &manifest, const QString &subject, const QString &what,
    const Result<void> &restored)
{
    Result<QString> outcome = "Restored" + what;
    if (!restored)
        outcome = fail(restored.error().during("Cannot restore" + what));
    job.record("restored", subject, outcome);
    QD_TRY(outcome);
    return job.catalog.rows().value(manifest.id, StoredRow::of(manifest)).toBackup();
}

Task<Backup> restoreVolume(Job job, api::BackupRestore request)
{
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    auto volume = volumes::findVolume(job.objects(), request.name);
    if (!volume && volume.error().code == code::notFound) {
        QD_CO_TRY_ASSIGN(
            source, chooseVolumeSource(
                        open->contents, open->state.series, QStringList(request.name), request.id));
        request.id = source->manifest.id;
        volume = volumes::findVolume(job.objects(), source->volume.claim);
        if (!volume && volume.error().code == code::notFound)
            co_return co_await restoreClaim(job, &*open, *source, request.node);
    }
    QD_CO_TRY(volume);
    if (!request.replace)
        QD_CO_TRY(requireLost(job, **volume));
    const auto node = destinationOf(job, **volume, recordedPods(open->state), request.node);
    if (!node)
        co_return fail(node.error().during("Cannot restore " + request.name));
    if (request.id.isEmpty() && awaitsData(*volume))
        request.id = open->state.restoredFrom;
    co_return co_await restoreTo(job, &*open, *volume, *node, request);
}

Task<Backup> restoreClaims(Job job, QString ns, QStringList claims, QString id)
{
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    QD_CO_TRY_ASSIGN(manifest, chooseBackup(open->contents, id));
    if (manifest->series != open->state.series ||
        operations::predatesNamespace(job.objects(), ns, manifest->createdMs))
        co_return fail(
            code::denied,
            "The backup is of an earlier namespace; an admin can use qdctl backup restore");
    claims.removeDuplicates();
    for (QString &claim : claims)
        claim.prepend(ns + u'/');
    // A volume that backups exclude, such as a cache, must not keep the others from being restored.
    QStringList included;
    for (const kube::ObjectPtr &volume : chosenVolumes(job.objects(), open->state.volumes))
        included += claimNameOf(*volume);
    const auto isExcluded = [&](const QString &claim) {
        return !included.contains(claim) && !manifest->findVolume(claim);
    };
    if (!std::ranges::all_of(claims, isExcluded))
        claims.removeIf(isExcluded);
    FetchedCopies fetched;
    const auto downloaded = co_await fetchClaims(job, &*open, *manifest, claims, &fetched);
    for (const auto &each : std::as_const(fetched)) {
        if (!downloaded) {
            QD_CO_TRY(co_await discardCopy(job, *each.first, each.second));
            continue;
        }
        using enum kube::kinds::OldCopy::Fate; // to the trash, unless its node is lost
        const auto fate = each.second.machineId == machineOf(*each.first) ? Replaced : Outdated;
        const auto switched =
            co_await volumes::reassign(job.context.kubernetes, each.first, each.second, fate);
        if (!switched)
            co_return fail(switched.error().during("The restore is incomplete; repeat it"));
    }
    auto done = finishRestore(
        job, *manifest, ns, u' ' + claims.join(", ") + " from " + manifest->id, downloaded);
    QD_CO_TRY(done);
    co_return Backup{
        .id = done->id, .created = done->created, .state = done->state, .volumes = claims};
}

} // namespace qd::backup
