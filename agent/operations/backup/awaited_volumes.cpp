// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/awaited_volumes.h"

#include "agent/operations/backup/engine/survivors.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/engine/volume_source.h"
#include "agent/operations/backup/volume_restore.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/protocol/model/etcd_error.h"

namespace qd::backup {
namespace {

/// A cluster that an earlier release has restored has no such record.
Result<Survivors> survivorsOf(const Job &job)
{
    const auto stored = job.context.agent.store.getLocal({kSurvivorsKey});
    if (isKeyNotFound(stored))
        return Survivors();
    QD_TRY(stored);
    return kSurvivorsFormat.decode<Survivors>(stored->node.value);
}

Task<> fetchAndSwitch(
    Job job, OpenTarget *open, kube::ObjectPtr volume, kube::ObjectPtr node, SavedVolume saved)
{
    QD_CO_TRY_ASSIGN(copy, co_await fetchCopy(job, open, saved, volume->key.name, node));
    auto switched = co_await volumes::reassign(job.context.kubernetes, volume, *copy);
    if (!switched) // it may have been applied in part, around a change of leader
        switched = co_await volumes::reassign(job.context.kubernetes, volume, *copy);
    if (switched || switched.error().code != code::conflict)
        co_return switched;
    // A survivor's copy was adopted during the download.
    const auto discard = volumes::placeMutation([unused = *copy](kube::kinds::VolumePlace &place) {
        if (place.current != unused)
            place.old.append({unused, kube::kinds::OldCopy::Fate::Redundant});
        return Result<void>();
    });
    QD_CO_TRY(co_await job.context.kubernetes.api.mutate(volume->key, volume->uid, discard));
    co_return switched;
}

Task<Backup> fillFromBackup(Job job, OpenTarget *open, kube::ObjectPtr volume, kube::ObjectPtr node)
{
    const QString claim = claimNameOf(*volume);
    const QStringList names{volume->key.name, claim};
    QD_CO_TRY_ASSIGN(
        source,
        chooseVolumeSource(open->contents, open->state.series, names, open->state.restoredFrom));
    const QString what =
        " the volume " + claim + " from " + source->manifest.id + " on " + node->key.name;
    job.report("Restoring" + what);
    const auto restored = co_await fetchAndSwitch(job, open, volume, node, source->volume);
    co_return finishRestore(job, source->manifest, claim, what, restored);
}

} // namespace

QList<QJsonObject> recordedPods(const State &state)
{
    QList<QJsonObject> pods;
    for (const PendingVolume &each : state.pending)
        pods.append(kube::parseJsonObject(each.pod.toUtf8()).value_or(QJsonObject()));
    return pods;
}

std::vector<AwaitedVolume> awaitedVolumes(const Job &job, const State &state)
{
    if (state.pending.isEmpty())
        return {};
    const auto ready =
        std::ranges::count_if(job.objects().all(kube::Kind::Node), [](const auto &entry) {
            return kube::isConditionTrue(entry.second->json, "Ready");
        });
    const Error tooFew{
        code::conflict,
        QStringLiteral("%1 of %2 nodes are ready").arg(ready).arg(state.awaitedNodes)};
    Destinations destinations = destinationsNow(job, recordedPods(state));
    const auto survivors = survivorsOf(job);
    const QStringList live = job.liveMachines();
    const auto choose = [&](const kube::Object &volume) -> Result<kube::ObjectPtr> {
        QD_TRY(survivors);
        QD_TRY(survivors->checkBackupIsNewest(job.objects(), volume.key.name, live));
        return ready < state.awaitedNodes ? fail(tooFew) : destinations.choose(volume);
    };
    std::vector<AwaitedVolume> awaited;
    for (const PendingVolume &each : state.pending) {
        const kube::ObjectPtr volume = job.objects().find({kube::kinds::kVolume, {}, each.name});
        if (awaitsData(volume))
            awaited.push_back({volume, choose(*volume)});
    }
    return awaited;
}

Task<Backup> restoreAwaitedVolumes(Job job)
{
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    const QList<QJsonObject> pods = recordedPods(open->state);
    Result<Backup> outcome;
    const std::vector<AwaitedVolume> awaited = awaitedVolumes(job, open->state);
    for (const AwaitedVolume &each : awaited) {
        // Again, because the volumes before it have changed the choice.
        const auto node = destinationOf(job, *each.volume, pods, {});
        // A survivor's copy may have been adopted during the downloads so far.
        if (!each.destination || !node || !awaitsData(job.objects().find(each.volume->key)))
            continue;
        const auto restored = co_await fillFromBackup(job, &*open, each.volume, *node);
        if (!restored)
            outcome = restored;
    }
    co_return outcome;
}

} // namespace qd::backup
