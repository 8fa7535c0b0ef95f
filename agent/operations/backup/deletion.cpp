// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/deletion.h"

#include "agent/operations/backup/engine/policy.h"
#include "shared/base/invalid.h"

namespace qd::backup {
namespace {

Task<> freeInRepository(Repository repository, QList<Manifest> listed, State state)
{
    const auto contents = co_await repository.list();
    if (!contents && contents.error().code == code::notFound) // it was never created
        co_return {};
    QD_CO_TRY(contents);
    const QStringList unused = unusedSnapshots(*contents, listed, state.series, state.deleting);
    QD_CO_TRY(co_await repository.forget(unused, false));
    co_return co_await repository.prune();
}

Result<void> checkDeletable(const OpenTarget &open, const QString &id)
{
    if (!open.contents.unreadable.isEmpty()) // it may share the data
        return fail(code::corrupt, "another backup is unreadable: " + open.contents.unreadable);
    const State &state = open.state;
    if ((state.namespaceRestore && state.namespaceRestore->id == id) ||
        (!state.pending.isEmpty() && state.restoredFrom == id))
        return fail(code::conflict, "an unfinished restore needs it; see `qdctl backup status`");
    return {};
}

/// The manifest goes first, so that no backup is ever listed without its data.
Task<> forgetManifest(Job job, OpenTarget *open, Manifest manifest)
{
    QD_CO_TRY(checkDeletable(*open, manifest.id));
    auto begin = job.catalog.edit([&manifest](State &state) {
        if (!state.deleting.contains(manifest))
            state.deleting.append(manifest);
        return Result<void>();
    });
    QD_CO_TRY(co_await begin);
    const QStringList carriers{manifest.carrier};
    QD_CO_TRY(co_await open->repository.forget(carriers, false));
    QD_CO_TRY_ASSIGN(left, co_await open->repository.list());
    if (left->seriesOf.contains(manifest.carrier)) // restic succeeds although a deletion fails
        co_return fail(code::denied, "the target refused the deletion");
    co_return co_await job.catalog.saveRows(left->backups);
}

} // namespace

Task<> freeUnusedData(Job job, Repository repository, QSet<QString> volumes)
{
    QD_CO_TRY_ASSIGN(contents, co_await repository.list());
    if (!contents->unreadable.isEmpty())
        co_return fail(code::corrupt, "a backup is unreadable: " + contents->unreadable);
    State state;
    auto note = job.catalog.edit([&](State &stored) {
        noteDeletion(stored, contents->backups);
        state = stored;
        return Result<void>();
    });
    QD_CO_TRY(co_await note);
    for (const Manifest &manifest : std::as_const(state.deleting)) {
        for (const SavedVolume &volume : manifest.volumes)
            volumes.insert(volume.name);
    }
    // A repository that fails must not keep the others full.
    Result<void> outcome;
    for (const QString &name : std::as_const(volumes)) {
        QD_CO_TRY_ASSIGN(own, co_await repository.ofVolume(name));
        const auto freed = co_await freeInRepository(*own, contents->backups, state);
        if (!freed)
            outcome = fail(freed.error().during("volume " + name));
        if (!freed && freed.error().code == code::nodeUnreachable)
            co_return outcome;
    }
    QD_CO_TRY(co_await freeInRepository(repository, contents->backups, state));
    co_return outcome;
}

Task<Backup> deleteBackup(Job job, QString id)
{
    QD_CO_TRY(require(!id.isEmpty(), "Name the backup to delete"));
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    open->repository.markLocks(open->state.series);
    Contents known = open->contents;
    known.backups += open->state.deleting;
    QD_CO_TRY_ASSIGN(manifest, chooseBackup(known, id));
    if (open->contents.backups.contains(*manifest)) {
        const auto forgotten = co_await forgetManifest(job, &*open, *manifest);
        if (!forgotten)
            co_return fail(forgotten.error().during("Cannot delete the backup " + id));
        job.record("deleted", id, "Deleted the backup " + id);
    }
    job.report("Freeing the space");
    const auto freed = co_await freeUnusedData(job, open->repository, QSet<QString>());
    if (!freed)
        co_return fail(freed.error().during(
            "The backup " + id + " is deleted, but not all of its data; repeat the command"));
    QD_CO_TRY(co_await job.catalog.endDeletions());
    co_return Backup{.id = id, .created = dateOf(manifest->createdMs), .state = "deleted"};
}

} // namespace qd::backup
