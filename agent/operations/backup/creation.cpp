// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/creation.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/membership/identity.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/deletion.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/restic_error.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/volume_saver.h"
#include "shared/base/log.h"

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

Task<> commitBackup(Job job, OpenTarget *open, Manifest manifest)
{
    manifest.id = unusedId(open->contents, manifest.createdMs);
    manifest.sequence = nextSequence(open->contents, manifest.createdMs);
    QD_CO_TRY(co_await open->repository.commit(manifest));
    open->contents.backups.append(manifest);
    const StoredRow row = StoredRow::of(manifest);
    co_return co_await job.catalog.saveRow(row);
}

/// While slow hooks run, everything else is available as an interim, incomplete backup.
Task<Manifest> saveEverything(Job job, OpenTarget *open, qint64 startMs, QString *interimId)
{
    QD_CO_TRY_ASSIGN(identity, node::loadIdentity(job.context.config.paths));
    Manifest manifest{{}, open->state.series, identity->clusterName, startMs};
    VolumeSaver volumes(job, *open, chosenVolumes(job.objects(), open->state.volumes));
    job.report("Saving the store, the CA, images and releases");
    QD_CO_TRY_ASSIGN(missing, co_await saveClusterFiles(job.context, open->repository, &manifest));
    QD_CO_TRY(co_await volumes.start());
    if (!volumes.isFinished()) {
        QD_CO_TRY(co_await commitBackup(job, open, volumes.describe(manifest, *missing)));
        *interimId = open->contents.backups.last().id;
        job.report("Waiting for hooks; the rest is in the interim backup " + *interimId);
        QD_CO_TRY(co_await volumes.finish());
    }
    QD_CO_TRY(co_await commitBackup(job, open, volumes.describe(manifest, *missing)));
    co_return open->contents.backups.last();
}

/// The final backup names all of its snapshots too.
Task<> forgetInterim(Job job, OpenTarget *open, QString id)
{
    if (id.isEmpty())
        co_return {};
    QD_CO_TRY_ASSIGN(listed, co_await open->repository.list());
    QD_CO_TRY_ASSIGN(interim, chooseBackup(*listed, id));
    const QStringList carriers{interim->carrier};
    QD_CO_TRY(co_await open->repository.forget(carriers, false));
    open->contents.backups.removeIf([&id](const Manifest &each) { return each.id == id; });
    co_return co_await job.catalog.saveRows(open->contents.backups);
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
    for (const StoredRow &row : job.catalog.rows()) {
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
    QD_CO_TRY(co_await job.catalog.saveRows(left->backups));
    // restic succeeds although a deletion fails.
    if (left->backups.size() + plan.carriers.size() != open->contents.backups.size())
        co_return fail(code::conflict, "the target refused a deletion, or was changed meanwhile");
    QD_CO_TRY(co_await sweep(open->repository, *left, open->state.series, plan.usedSnapshots));
    for (const QString &name : plan.volumes) {
        QD_CO_TRY_ASSIGN(own, co_await open->repository.ofVolume(name));
        QD_CO_TRY_ASSIGN(contents, co_await own->list());
        const auto swept = co_await sweep(*own, *contents, open->state.series, plan.usedSnapshots);
        // The lock of a node that has lost power cannot be told from a live one until it expires.
        // A later sweep deletes these snapshots.
        if (!swept && (swept.error().code != code::conflict ||
                       !open->contents.backups.last().findVolume(name)))
            co_return swept;
    }
    co_return {};
}

/// Frees what a backup that got no manifest has saved, because the target is too small for it.
Task<> discardAttempt(Job job, Repository repository, VolumeGroup volumes)
{
    QSet<QString> names;
    for (const kube::ObjectPtr &volume : volumes)
        names.insert(volume->key.name);
    if (const auto freed = co_await freeUnusedData(job, repository, names); !freed)
        qCWarning(lcNode).noquote() << "backup: unused data stays:" << freed.error().text();
    co_return {};
}

/// It tries once, so that a damaged repository does not fail every later backup.
Task<> finishDeletions(Job job, OpenTarget *open)
{
    if (open->state.deleting.isEmpty())
        co_return {};
    const auto freed = co_await freeUnusedData(job, open->repository, QSet<QString>());
    QD_CO_TRY(co_await job.catalog.endDeletions());
    co_return freed;
}

Task<Backup> takeBackup(Job job, qint64 startMs, std::optional<Manifest> *written)
{
    const QString what = "The backup failed on " + job.context.agent.nodeName;
    auto open = co_await openTarget(job);
    if (!open)
        co_return fail(open.error().during(what));
    open->repository.markLocks(open->state.series);
    const auto finished = co_await finishDeletions(job, &*open); // first, to make room
    QString interimId;
    const auto manifest = co_await saveEverything(job, &*open, startMs, &interimId);
    if (!manifest) {
        const VolumeGroup volumes = chosenVolumes(job.objects(), open->state.volumes);
        if (manifest.error().code == code::noSpace)
            QD_CO_TRY(co_await discardAttempt(job, open->repository, volumes));
        co_return fail(manifest.error().during(what + ", writing to " + open->state.target));
    }
    *written = *manifest;
    auto expired = co_await forgetInterim(job, &*open, interimId);
    if (expired)
        expired = co_await expireBackups(job, &*open);
    if (expired)
        expired = finished;
    const QString name = "The backup " + manifest->id;
    if (!manifest->missing.isEmpty())
        co_return fail(
            code::conflict, name + " is incomplete: " + manifest->missing +
                                (expired ? QString() : "; " + expired.error().text()));
    if (!expired)
        co_return fail(
            expired.error().during(name + " is complete, but older ones cannot be deleted"));
    co_return StoredRow::of(*manifest).toBackup();
}

} // namespace

Task<Backup> backUpClaims(Job job, QString ns, QStringList claims, std::optional<bool> isHeld)
{
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    open->repository.markLocks(open->state.series);
    VolumeGroup chosen = chosenVolumes(job.objects(), open->state.volumes);
    std::erase_if(chosen, [&](const kube::ObjectPtr &volume) {
        const QString name = claimNameOf(*volume);
        return !name.startsWith(ns + u'/') || !claims.contains(name.section(u'/', 1));
    });
    if (chosen.empty())
        co_return fail(code::notFound, "Backups include none of the volumes " + claims.join(", "));
    QD_CO_TRY_ASSIGN(identity, node::loadIdentity(job.context.config.paths));
    Manifest manifest{
        {}, open->state.series, identity->clusterName, job.context.kubernetes.nowMs()};
    QD_CO_TRY(co_await saveClusterFiles(job.context, open->repository, &manifest));
    VolumeSaver volumes(job, *open, chosen);
    QD_CO_TRY(co_await volumes.start());
    QD_CO_TRY(co_await volumes.finish());
    manifest = volumes.describe(manifest, {});
    if (manifest.missing.contains(kTargetIsFull))
        QD_CO_TRY(co_await discardAttempt(job, open->repository, chosen));
    if (!manifest.missing.isEmpty())
        co_return fail(code::io, "Cannot save the " + manifest.missing);
    manifest.missing = kOnlyOneApplication;
    manifest.isHeld = isHeld;
    QD_CO_TRY(co_await commitBackup(job, &*open, manifest));
    const Backup row = StoredRow::of(open->contents.backups.last()).toBackup();
    const auto expired = co_await expireBackups(job, &*open);
    const auto consistent = requireConsistent(row.id, manifest.flaws);
    job.record("created", row.id, (consistent ? expired : consistent).map([&row] {
        return QString("Created the backup " + row.id + " of " + row.volumes.join(", "));
    }));
    QD_CO_TRY(consistent);
    co_return row;
}

Task<Backup> createBackup(Job job)
{
    const qint64 startMs = job.context.kubernetes.nowMs();
    auto begin = job.catalog.edit([startMs](State &state) {
        state.attemptMs = startMs;
        state.isUnfinished = true;
        return state.target.isEmpty() ? fail(backupsOff()) : Result<void>();
    });
    QD_CO_TRY(co_await begin);
    std::optional<Manifest> written;
    const auto taken = co_await takeBackup(job, startMs, &written);
    const auto backup = taken.and_then([&written](const Backup &row) {
        return requireConsistent(row.id, written->flaws).map([&row] { return row; });
    });
    job.record("created", taken.value_or(Backup()).id, backup.map([](const Backup &row) {
        return "Created the backup " + row.id;
    }));
    auto end = job.catalog.edit([&](State &state) {
        state.isUnfinished = false;
        state.error = taken ? QString() : taken.error().text(); // flaws have their own problem
        // The cause of a flaw usually lasts, so a retry would only pause the pods every hour.
        if (written && written->missing.isEmpty())
            (written->flaws.isEmpty() ? state.successMs : state.scheduledMs) = startMs;
        if (written)
            state.flaws = written->flaws;
        return Result<void>();
    });
    QD_CO_TRY(co_await end);
    co_return backup;
}

} // namespace qd::backup
