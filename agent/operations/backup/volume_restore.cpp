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
#include "agent/operations/volumes/replacements.h"
#include "shared/base/string_utils.h"

namespace qd::backup {
namespace {

constexpr qint64 kSwitchPatienceMs = 3'600'000; ///< a large replicated volume is copied once more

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

kube::kinds::VolumeCopy newCopyOn(const kube::Object &node)
{
    return {node.key.name, kube::scheduling::machineIdOf(node.json), volumes::newCopyId()};
}

Task<>
download(Job job, OpenTarget *open, SavedVolume saved, QString name, kube::kinds::VolumeCopy copy)
{
    QD_CO_TRY_ASSIGN(own, co_await open->repository.ofVolume(saved.name));
    const api::VolumeBackupStep step{own->location(), name, copy.id, {}, saved.data};
    QD_CO_TRY(co_await job.steps.fetchOn(copy.machineId, step));
    co_return co_await volumes::forgetUpload(job.context.kubernetes, name);
}

/// The new data of some existing volumes.
struct NewData {
    struct Part {
        kube::ObjectPtr volume;
        SavedVolume saved;
        kube::kinds::VolumeCopy copy;
    };

    QString subject;
    QList<Part> parts = {};
    bool fences = false;       ///< see volumes::Replacement
    bool requiresLoss = false; ///< of the volumes' nodes
    QString id = volumes::newCopyId();
};

Task<> downloadAll(Job job, OpenTarget *open, NewData data)
{
    for (const NewData::Part &part : std::as_const(data.parts))
        QD_CO_TRY(co_await download(job, open, part.saved, part.volume->key.name, part.copy));
    for (const NewData::Part &part : std::as_const(data.parts)) {
        // A node that has returned during the download may have acknowledged new writes.
        if (data.requiresLoss)
            QD_CO_TRY(requireLost(job, *part.volume));
        // Its pods' other volumes have moved too, away from the new copy.
        const kube::ObjectPtr now = job.objects().find(part.volume->key);
        if (now && machineOf(*now) != machineOf(*part.volume) &&
            machineOf(*now) != part.copy.machineId)
            co_return fail(code::conflict, claimNameOf(*now) + " has moved in the meantime");
    }
    co_return {};
}

/// Nothing changes unless every download ends while this job has the lock, so a restore that was
/// interrupted does not surprise its user later. From then on, the leader finishes it.
Task<> replaceData(Job job, OpenTarget *open, NewData data)
{
    QD_CO_TRY_ASSIGN(lock, co_await store::quorumGet(job.context.agent.store, kLockKey));
    volumes::Replacement record{
        .subject = data.subject,
        .fences = data.fences,
        .guardKey = kLockKey,
        .guardValue = QString::fromUtf8(lock->node.value)};
    for (const NewData::Part &part : std::as_const(data.parts))
        record.parts.append(volumes::partFor(*part.volume, part.copy));
    QD_CO_TRY(co_await volumes::storeReplacement(job.context, data.id, record));
    const auto downloaded = co_await downloadAll(job, open, data);
    auto decided = co_await volumes::endPreparation(job.context, data.id, downloaded);
    if (!decided) // its response may have been lost around a change of leader
        decided = co_await volumes::endPreparation(job.context, data.id, downloaded);
    QD_CO_TRY(downloaded);
    if (!decided)
        co_return fail(decided.error().during(
            "Either all volumes are restored or none; qdctl events shows which"));
    co_return co_await volumes::awaitReplacement(job.context, data.id, kSwitchPatienceMs);
}

/// A second restore would displace the data of the first, which no revision has written. Only an
/// attempt that was abandoned is followed by another, whose ID follows from that of the last.
Task<> replaceDataOnce(Job job, OpenTarget *open, NewData *data)
{
    while (volumes::findReplacement(job.context, data->id)) {
        const auto earlier =
            co_await volumes::awaitReplacement(job.context, data->id, kSwitchPatienceMs);
        if (earlier || earlier.error().code != code::badInput)
            co_return earlier;
        data->id = sha256Hex(data->id.toLatin1()).left(data->id.size());
    }
    co_return co_await replaceData(job, open, *data);
}

Task<> switchVolume(
    Job job, OpenTarget *open, kube::ObjectPtr volume, kube::ObjectPtr node, SavedVolume saved,
    bool replaces)
{
    if (!awaitsData(volume)) {
        const NewData data{
            claimNameOf(*volume), {{volume, saved, newCopyOn(*node)}}, true, !replaces};
        co_return co_await replaceData(job, open, data);
    }
    QD_CO_TRY_ASSIGN(copy, co_await fetchCopy(job, open, saved, volume->key.name, node));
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

Result<NewData>
newDataFor(const Job &job, const Manifest &manifest, const QString &ns, const QStringList &claims)
{
    NewData data{ns};
    QMap<QString, QString> successors; // volumes that shared a machine stay together
    for (const QString &machine : job.liveMachines())
        successors[machine] = machine;
    for (const QString &claim : claims) {
        QD_TRY_ASSIGN(volume, volumes::findVolume(job.objects(), claim));
        const SavedVolume *const saved = manifest.findVolume(claim);
        if (!saved)
            return fail(code::notFound, "It lacks the volume " + claim);
        QD_TRY_ASSIGN(node, destinationOf(job, **volume, {}, successors[machineOf(**volume)]));
        data.parts.append({*volume, *saved, newCopyOn(**node)});
        successors[machineOf(**volume)] = data.parts.last().copy.machineId;
    }
    return data;
}

/// How to get the displaced data back. It first gives that data some time to reach the trash, so
/// that the advice works at once.
Task<QString> adviceOnUndo(Job job, NewData data)
{
    const auto displacedCopies = [&] {
        QList<kube::kinds::OldCopy> copies;
        for (const NewData::Part &part : std::as_const(data.parts)) {
            if (const kube::ObjectPtr volume = job.objects().find(part.volume->key))
                copies += kube::kinds::VolumePlace::of(volume->json).old;
        }
        copies.removeIf(
            [&](const kube::kinds::OldCopy &old) { return old.replacement != data.id; });
        return copies;
    };
    for (int i = 0;
         i < 100 && std::ranges::any_of(displacedCopies(), &kube::kinds::OldCopy::goesToTrash); ++i)
        co_await sleepFor(std::chrono::milliseconds(100));
    const QString undo = "qdctl trash restore " + data.id + " --replace";
    co_return std::ranges::all_of(displacedCopies(), &kube::kinds::OldCopy::goesToTrash)
        ? "The replaced data is kept for 7 days. To get it back: " + undo
        : "The replaced data is fenced. To get it back, run qdctl volume prune, and then " + undo;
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
    const kube::kinds::VolumeCopy copy = newCopyOn(*node);
    QD_CO_TRY(co_await download(job, open, saved, name, copy));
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

Task<Backup> restoreClaims(Job job, QString ns, QStringList claims, QString id, QString restoreId)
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
    auto data = newDataFor(job, *manifest, ns, claims);
    if (data && !restoreId.isEmpty())
        data->id = restoreId;
    auto restored = data.map([](const NewData &) {});
    if (data)
        restored = co_await replaceDataOnce(job, &*open, &*data);
    auto done = finishRestore(
        job, *manifest, ns, u' ' + claims.join(", ") + " from " + manifest->id, restored);
    QD_CO_TRY(done);
    QD_CO_TRY_ASSIGN(advice, co_await adviceOnUndo(job, *data));
    co_return Backup{
        .id = done->id,
        .created = done->created,
        .state = done->state,
        .message = *advice,
        .volumes = claims};
}

} // namespace qd::backup
