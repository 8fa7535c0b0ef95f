// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/creation.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/membership/identity.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/volume_choice.h"

// NOLINTBEGIN(performance-unnecessary-value-param): coroutines
namespace qd::backup {
namespace {

QString unusedId(const Contents &contents, qint64 nowMs)
{
    for (QDateTime time = dateOf(nowMs);; time = time.addSecs(1)) {
        const QString id = time.toString(u"yyyyMMdd-HHmmss");
        if (std::ranges::count(contents.backups, id, &Manifest::id) == 0)
            return id;
    }
}

kube::kinds::VolumeCopy currentCopy(const Job &job, const kube::Key &key)
{
    const kube::ObjectPtr volume = job.objects().find(key);
    return kube::kinds::VolumePlace::of(volume ? volume->json : QJsonObject()).current;
}

Task<api::VolumeSnapshot> saveVolume(Job job, OpenTarget *open, kube::Key key)
{
    const kube::kinds::VolumeCopy copy = currentCopy(job, key);
    if (copy.node.isEmpty())
        co_return fail(code::conflict, "it was deleted during the backup");
    if (copy.id == kAwaitedCopy)
        co_return fail(code::conflict, "it has not been restored yet");
    if (!job.liveMachines().contains(copy.machineId))
        co_return fail(code::nodeUnreachable, copy.node + " is down");
    QD_CO_TRY_ASSIGN(own, co_await open->repository.ofVolume(key.name));
    QD_CO_TRY(co_await own->listOrCreate());
    const api::VolumeBackupStep step{own->location(), key.name, copy.id, open->state.series};
    QD_CO_TRY_ASSIGN(saved, co_await job.steps.saveOn(copy.machineId, step));
    QD_CO_TRY(co_await job.context.kubernetes.cache.sync());
    if (currentCopy(job, key) != copy)
        co_return fail(code::conflict, "it was moved or deleted during the backup");
    if (!isValid(*saved))
        co_return fail(code::corrupt, copy.node + " reported an invalid snapshot");
    co_return saved;
}

Task<Manifest> saveEverything(Job job, OpenTarget *open, qint64 startMs)
{
    QD_CO_TRY_ASSIGN(identity, node::loadIdentity(job.context.config.paths));
    Manifest manifest{
        unusedId(open->contents, startMs), open->state.series, identity->clusterName, startMs};
    manifest.sequence = nextSequence(open->contents, startMs);
    const std::vector<kube::ObjectPtr> volumes = chosenVolumes(job.objects(), open->state.volumes);
    if (std::ssize(volumes) > kMaxVolumes)
        co_return fail(code::limit, "a backup holds at most 1,000 volumes");
    job.report("Saving the store, the CA, images and releases");
    auto missing = co_await saveClusterFiles(job.context, open->repository, &manifest);
    QD_CO_TRY(missing);
    for (const kube::ObjectPtr &volume : volumes) {
        const QString claim = claimNameOf(*volume);
        job.report("Saving the volume " + claim);
        const kube::kinds::VolumeCopy copy = currentCopy(job, volume->key);
        auto saved = co_await saveVolume(job, open, volume->key);
        if (!saved && currentCopy(job, volume->key) != copy)
            saved = co_await saveVolume(job, open, volume->key);
        if (!saved) {
            missing->append("volume " + claim + ": " + saved.error().text());
            continue;
        }
        manifest.volumes.append({volume->key.name, claim, *saved});
        manifest.sizeBytes += saved->sizeBytes;
    }
    manifest.missing = missing->join("; ");
    if (manifest.missing.size() > kMaxMessageLength)
        manifest.missing = manifest.missing.left(kMaxMessageLength) +
                           QStringLiteral("... (%1 in all)").arg(missing->size());
    QD_CO_TRY(co_await open->repository.commit(manifest));
    co_return manifest;
}

/// Deletes this cluster's snapshots that no backup names, also those of interrupted backups.
Task<> sweep(Repository repository, Contents contents, QString series, QSet<QString> usedPrefixes)
{
    QStringList unused = contents.seriesOf.keys(series);
    unused.removeIf(
        [&](const QString &id) { return usedPrefixes.contains(id.left(kShortIdLength)); });
    co_return co_await repository.forget(unused, true);
}

Task<> expireBackups(Job job, OpenTarget *open)
{
    if (!open->contents.unreadable.isEmpty())
        co_return fail(code::corrupt, "a backup is unreadable: " + open->contents.unreadable);
    QSet<QString> damaged;
    for (const StoredRow &row : job.ledger.rows()) {
        if (!row.damage.isEmpty())
            damaged.insert(row.manifest.id);
    }
    QD_CO_TRY_ASSIGN(volumes, co_await protectedVolumes(job, open->contents.backups));
    const Expiry plan = planExpiry(open->contents.backups, open->state, damaged, *volumes);
    if (plan.carriers.isEmpty())
        co_return {};
    job.report("Deleting expired backups");
    // The manifests go first, so that no backup is ever listed without its data.
    QD_CO_TRY(co_await open->repository.forget(plan.carriers, false));
    QD_CO_TRY_ASSIGN(left, co_await open->repository.list());
    QD_CO_TRY(co_await job.ledger.saveRows(left->backups));
    // restic succeeds although a deletion fails.
    if (left->backups.size() + plan.carriers.size() != open->contents.backups.size())
        co_return fail(code::conflict, "the target refused a deletion, or was changed meanwhile");
    QD_CO_TRY(co_await sweep(open->repository, *left, open->state.series, plan.usedSnapshots));
    for (const QString &name : plan.volumes) {
        QD_CO_TRY_ASSIGN(own, co_await open->repository.ofVolume(name));
        QD_CO_TRY_ASSIGN(contents, co_await own->list());
        QD_CO_TRY(co_await sweep(*own, *contents, open->state.series, plan.usedSnapshots));
    }
    co_return {};
}

Task<Backup> takeBackup(Job job, qint64 startMs, bool *isComplete)
{
    const QString what = "The backup failed on " + job.context.agent.nodeName;
    auto open = co_await openTarget(job);
    if (!open)
        co_return fail(open.error().during(what));
    const auto manifest = co_await saveEverything(job, &*open, startMs);
    if (!manifest)
        co_return fail(manifest.error().during(what + ", writing to " + open->state.target));
    *isComplete = manifest->missing.isEmpty();
    open->contents.backups.append(*manifest);
    const StoredRow row = StoredRow::of(*manifest);
    QD_CO_TRY(co_await job.ledger.saveRow(row));
    const auto expired = co_await expireBackups(job, &*open);
    const QString name = "The backup " + manifest->id;
    if (!*isComplete)
        co_return fail(
            code::conflict, name + " is incomplete: " + manifest->missing +
                                (expired ? QString() : "; " + expired.error().text()));
    if (!expired)
        co_return fail(
            expired.error().during(name + " is complete, but older ones cannot be deleted"));
    co_return row.toBackup();
}

} // namespace

Task<Backup> createBackup(Job job)
{
    const qint64 startMs = job.context.kubernetes.nowMs();
    auto begin = job.ledger.edit([startMs](State &state) {
        state.attemptMs = startMs;
        state.isUnfinished = true;
        return state.target.isEmpty() ? fail(backupsOff()) : Result<void>();
    });
    QD_CO_TRY(co_await begin);
    bool isComplete = false;
    const auto backup = co_await takeBackup(job, startMs, &isComplete);
    job.record("created", backup.value_or(Backup()).id, backup.map([](const Backup &row) {
        return "Created the backup " + row.id;
    }));
    auto end = job.ledger.edit([&](State &state) {
        state.isUnfinished = false;
        state.error = backup ? QString() : backup.error().text();
        state.successMs = isComplete ? startMs : state.successMs;
        return Result<void>();
    });
    QD_CO_TRY(co_await end);
    co_return backup;
}

} // namespace qd::backup
// NOLINTEND(performance-unnecessary-value-param)
