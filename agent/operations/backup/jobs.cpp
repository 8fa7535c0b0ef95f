// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/jobs.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/fleet/service.h"
#include "agent/kube/kinds/storage.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QDir>

namespace qd::backup {
namespace {

/// Any voter may have to take a backup, and any node with a volume takes part.
Task<> probeNodes(Job job, Repository repository)
{
    api::BackupProbe probe;
    if (repository.location().target.startsWith(u'/')) {
        QD_CO_TRY_ASSIGN(digest, co_await repositoryDigest(repository.location().target));
        probe = {repository.location().target, *digest};
    }
    QD_CO_TRY_ASSIGN(state, job.catalog.state());
    QStringList needed = control::votingPeersOf(control::NodeLookup(job.context.agent));
    for (const kube::ObjectPtr &volume : chosenVolumes(job.objects(), state->volumes))
        needed.append(machineOf(*volume));
    const QStringList live = job.liveMachines();
    for (const QString &node : live) {
        if (needed.contains(node))
            QD_CO_TRY(co_await job.steps.probeOn(node, probe));
    }
    co_return {};
}

Task<> readBack(Job job, Repository repository, Manifest manifest)
{
    job.report("Reading the store, the CA, images and releases");
    QD_CO_TRY(co_await repository.verify(manifest.files));
    for (const SavedVolume &volume : std::as_const(manifest.volumes)) {
        job.report("Reading the volume " + volume.claim);
        QD_CO_TRY_ASSIGN(own, co_await repository.ofVolume(volume.name));
        const auto verified = co_await own->verify(volume.data.snapshot);
        if (!verified)
            co_return fail(verified.error().during("volume " + volume.claim));
    }
    co_return {};
}

} // namespace

Repository Job::repositoryAt(const api::BackupTarget &target) const
{
    return Repository::ofCluster(target, context.agent.workloads.stateDirectory + kWorkDirectory);
}

QStringList Job::liveMachines() const
{
    return context.fleet.state().machineIds();
}

void Job::record(const char *kind, const QString &subject, const Result<QString> &outcome) const
{
    context.agent.events.record(
        {.severity = outcome ? ClusterEvent::Severity::Info : ClusterEvent::Severity::Error,
         .kind = QStringLiteral("backup.") + (outcome ? kind : "failed"),
         .subject = subject,
         .message = outcome ? *outcome : outcome.error().text()});
}

Task<OpenTarget> openTarget(Job job)
{
    QD_CO_TRY_ASSIGN(target, co_await job.catalog.target());
    const Repository repository = job.repositoryAt(*target);
    const auto contents = co_await repository.list();
    if (!contents)
        co_return fail(contents.error().during("Cannot open " + target->target));
    QD_CO_TRY(co_await job.catalog.saveRows(contents->backups));
    QD_CO_TRY(co_await job.context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(state, job.catalog.state());
    co_return OpenTarget{repository, *contents, *state};
}

Task<QSet<QString>> protectedVolumes(Job job, QList<Manifest> backups)
{
    QSet<QString> existing;
    for (const auto &entry : job.objects().all(kube::kinds::kVolume))
        existing.insert(entry.first.name);
    QSet<QString> kept;
    auto note = job.catalog.edit([&](State &state) {
        kept = noteDeletedVolumes(state, backups, existing);
        return Result<void>();
    });
    QD_CO_TRY(co_await note);
    co_return kept;
}

Task<Backup> changeTarget(Job job, api::BackupTarget target)
{
    const QString stateDirectory = QDir(job.context.agent.workloads.stateDirectory).absolutePath();
    if (isPathWithin(QDir::cleanPath(target.target), stateDirectory))
        co_return invalid("The target must be outside " + stateDirectory);
    const QString what = "Cannot use " + target.target;
    const Repository repository = job.repositoryAt(target);
    const auto contents = co_await repository.listOrCreate();
    if (!contents)
        co_return fail(contents.error().during(what + " on " + job.context.agent.nodeName));
    const auto probed = co_await probeNodes(job, repository);
    if (!probed)
        co_return fail(probed.error().during(what));
    auto change = job.catalog.edit([&target](State &state) {
        if (std::exchange(state.target, target.target) != target.target)
            state.verifyError.clear();
        if (state.series.isEmpty())
            state.series = randomHex(8);
        return Result<void>();
    });
    QD_CO_TRY(co_await job.catalog.saveTarget(target));
    QD_CO_TRY(co_await change);
    QD_CO_TRY(co_await job.catalog.saveRows(contents->backups));
    job.record("target", target.target, "Backups go to " + target.target);
    co_return Backup();
}

Task<Backup> verifyBackup(Job job, QString id)
{
    QD_CO_TRY_ASSIGN(open, co_await openTarget(job));
    QString newest;
    for (const Manifest &each : open->contents.backups) {
        if (each.series == open->state.series && !each.isPartial() &&
            open->contents.unreadable.isEmpty())
            newest = each.id;
    }
    QD_CO_TRY_ASSIGN(manifest, chooseBackup(open->contents, id.isEmpty() ? newest : id));
    const auto read = co_await readBack(job, open->repository, *manifest);
    Result<QString> outcome = "Verified the backup " + manifest->id;
    if (!read)
        outcome = fail(read.error().during("Verification of " + manifest->id + " failed"));
    job.record("verified", manifest->id, outcome);

    StoredRow row = StoredRow::of(*manifest);
    if (read)
        row.verifiedMs = job.context.kubernetes.nowMs();
    else if (read.error().code == code::corrupt || read.error().code == code::notFound)
        row.damage = read.error().text();
    if (read || !row.damage.isEmpty())
        QD_CO_TRY(co_await job.catalog.saveRow(row));
    // Later backups may share the damaged data, so only a verification of the newest clears it.
    auto note = job.catalog.edit([&](State &state) {
        if (!outcome || manifest->id == newest)
            state.verifyError = outcome ? QString() : outcome.error().text();
        return Result<void>();
    });
    QD_CO_TRY(co_await note);
    QD_CO_TRY(outcome);
    if (!manifest->missing.isEmpty() && !manifest->isPartial())
        co_return fail(
            code::conflict,
            "The backup " + manifest->id + " is readable, but incomplete: " + manifest->missing);
    co_return row.toBackup();
}

} // namespace qd::backup
