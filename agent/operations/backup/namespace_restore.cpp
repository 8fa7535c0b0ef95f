// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/namespace_restore.h"

#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/engine/namespace_plan.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/volume_restore.h"
#include "agent/operations/saved_objects/recreate.h"
#include "agent/operations/trash/engine/records.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/labels.h"

namespace qd::backup {
namespace {

constexpr qsizetype kMaxListedObjects = 1'000;

struct PreparedRestore {
    Manifest manifest;
    Scope scope;
    NamespacePlan plan;
};

/// Without an ID, it reads this cluster's backups from the newest until one has the scope.
Task<PreparedRestore> prepareRestore(Job job, OpenTarget *open, Scope scope, QString id)
{
    if (!id.isEmpty() || !open->contents.unreadable.isEmpty())
        QD_CO_TRY(chooseBackup(open->contents, id));
    const kube::Key key{kube::Kind::Namespace, {}, scope.ns};
    const QList<Manifest> &backups = open->contents.backups;
    for (auto manifest = backups.rbegin(); manifest != backups.rend(); ++manifest) {
        if (id.isEmpty() ? manifest->series != open->state.series || manifest->isPartial()
                         : manifest->id != id)
            continue;
        job.report("Reading the backup " + manifest->id);
        const auto saved =
            co_await readSavedObjects(job.context, open->repository, manifest->files, scope.ns);
        if (!saved)
            co_return fail(saved.error().during("Cannot read the backup " + manifest->id));
        const kube::ObjectPtr ns = saved->find(key);
        if (!ns || (id.isEmpty() && ns->deleting) || !hasScope(*saved, scope))
            continue;
        QD_CO_TRY(co_await job.context.kubernetes.api.activate());
        QD_CO_TRY(co_await job.context.kubernetes.cache.sync());
        const NamespaceInput input{*saved, job.objects(), open->contents,      *manifest,
                                   scope,  !id.isEmpty(), volumes::newCopyId()};
        QD_CO_TRY_ASSIGN(plan, planNamespaceRestore(input));
        co_return PreparedRestore{*manifest, scope, *plan};
    }
    const QString part = scope.application + scope.claim;
    const QString what = (part.isEmpty() ? QString() : part + " in ") + "the namespace " + scope.ns;
    co_return fail(
        code::notFound, id.isEmpty() ? "No backup of this cluster has " + what
                                     : "The backup " + id + " lacks " + what);
}

/// The volume exists only once it has its data.
Task<>
fillVolume(Job job, OpenTarget *open, VolumeToFill fill, QList<QJsonObject> pods, QString node)
{
    QD_CO_TRY_ASSIGN(destination, destinationOf(job, *fill.volume, pods, node));
    job.report("Restoring the volume " + fill.source.claim + " on " + (*destination)->key.name);
    QD_CO_TRY_ASSIGN(
        copy, co_await fetchCopy(job, open, fill.source, fill.volume->key.name, *destination));
    QJsonObject json = fill.volume->json;
    const kube::kinds::VolumePlace place{*copy};
    place.storeIn(json);
    const kube::WriteOptions options;
    QD_CO_TRY(co_await job.context.kubernetes.api.create(kube::kinds::kVolume, json, options));
    const kube::ObjectPtr claim = job.objects().find(kube::kinds::claimKeyOf(*fill.volume));
    const QString bound = claim ? kube::stringAt(claim->json, "spec.volumeName") : QString();
    if (!bound.isEmpty() && bound != fill.volume->key.name)
        co_return fail(
            code::conflict,
            "its claim got another volume meanwhile; the data is in " + fill.volume->key.name);
    co_return {};
}

QStringList abridged(const QStringList &lines)
{
    if (lines.size() <= kMaxListedObjects)
        return lines;
    return lines.first(kMaxListedObjects)
           << QStringLiteral("and %1 more").arg(lines.size() - kMaxListedObjects);
}

Task<> applyRestore(Job job, OpenTarget *open, PreparedRestore prepared, QString node)
{
    const NamespacePlan &plan = prepared.plan;
    for (const VolumeToFill &fill : plan.volumes) {
        const auto filled = co_await fillVolume(job, open, fill, plan.pods, node);
        if (!filled)
            co_return fail(filled.error().during("volume " + fill.source.claim));
    }
    const kube::Mutation unbind = [](QJsonObject &volume) {
        if (!kube::stringAt(volume, "spec.claimRef.uid").isEmpty() &&
            kube::stringAt(volume, "status.phase") != u"Released")
            return Result<void>(fail(code::conflict, "A volume is still bound"));
        kube::removeAt(volume, "spec.claimRef.uid");
        return Result<void>();
    };
    for (const kube::ObjectPtr &volume : plan.released)
        QD_CO_TRY(co_await job.context.kubernetes.api.mutate(volume->key, volume->uid, unbind));
    job.report("Creating the objects");
    QD_CO_TRY_ASSIGN(
        outcome, co_await saved_objects::recreate(
                     job.context.kubernetes, plan.objects, prepared.scope.into));
    for (const kube::ObjectPtr &object : plan.objects) {
        if (object->key.kind == kube::kinds::kClaim && object->key.ns == prepared.scope.into &&
            job.context.agent.store.getLocal({trash::kObjectRoot + u'/' + object->uid}))
            job.report(
                "The trash may have newer data; to use it, run qdctl trash restore " +
                object->key.ns + u'/' + object->key.name + " --replace");
    }
    if (job.summarize && prepared.scope.claim.isEmpty())
        job.summarize({abridged(outcome->restored), abridged(plan.skipped + outcome->notes)});
    co_return {};
}

Task<Backup> runRestore(Job job, OpenTarget *open, PreparedRestore prepared, QString node)
{
    const auto applied = co_await applyRestore(job, open, prepared, node);
    const Scope &scope = prepared.scope;
    const QString part = scope.application + scope.claim;
    const QString subject = part.isEmpty() ? scope.into : scope.into + u'/' + part;
    const QString what =
        (part.isEmpty() ? " the namespace " : " ") + subject + " from " + prepared.manifest.id;
    co_return finishRestore(job, prepared.manifest, subject, what, applied);
}

Scope scopeOf(const api::BackupRestoreNamespace &request)
{
    return {request.name, request.as.isEmpty() ? request.name : request.as, request.application};
}

Task<Backup> repeatRestore(Job job, api::BackupRestoreNamespace request)
{
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    const Scope scope = scopeOf(request);
    QD_CO_TRY_ASSIGN(prepared, co_await prepareRestore(job, &*open, scope, request.id));
    co_return co_await runRestore(job, &*open, *prepared, request.node);
}

} // namespace

Task<Backup> restoreNamespace(Job job, api::BackupRestoreNamespace request)
{
    const Scope scope = scopeOf(request);
    QD_CO_TRY(require(
        kube::isDnsLabel(scope.ns) && kube::isDnsLabel(scope.into),
        "Invalid namespace; expected up to 63 lowercase letters, digits and hyphens"));
    auto open = co_await openTarget(job);
    QD_CO_TRY(open);
    if (const auto &earlier = open->state.namespaceRestore) {
        if (scopeOf(*earlier) != scope)
            co_return fail(
                code::conflict, "The restore of " + earlier->name +
                                    " is unfinished; wait, or run `qdctl backup cancel`");
        if (request.id.isEmpty())
            request.id = earlier->id;
    }
    QD_CO_TRY_ASSIGN(prepared, co_await prepareRestore(job, &*open, scope, request.id));
    request.id = prepared->manifest.id;
    auto begin = job.catalog.edit([&request](State &state) {
        state.namespaceRestore = request;
        return Result<void>();
    });
    QD_CO_TRY(co_await begin);
    const auto restored = co_await runRestore(job, &*open, *prepared, request.node);
    // The request stays. Otherwise the next backup, and a restore from it, would have half of it.
    if (!restored &&
        (restored.error().code == code::unknownOutcome || restored.error().code == code::noLeader))
        co_return fail(restored.error().during("The restore was interrupted, and is retried"));
    const auto ended = co_await job.catalog.endNamespaceRestore(QString());
    QD_CO_TRY(restored);
    QD_CO_TRY(ended);
    co_return restored;
}

Task<Backup> resumeNamespaceRestore(Job job, bool isLastAttempt)
{
    QD_CO_TRY(co_await job.catalog.sync());
    QD_CO_TRY_ASSIGN(state, job.catalog.state());
    const auto request = state->namespaceRestore;
    if (!request)
        co_return Backup();
    const auto restored = co_await repeatRestore(job, *request);
    const QString error =
        restored ? QString()
                 : restored.error().during("Gave up the restore of " + request->name).text();
    if (restored || isLastAttempt)
        QD_CO_TRY(co_await job.catalog.endNamespaceRestore(error));
    co_return restored;
}

Task<Backup> restoreClaim(Job job, OpenTarget *open, VolumeSource source, QString node)
{
    const QString ns = source.volume.claim.section(u'/', 0, 0);
    const Scope scope{.ns = ns, .into = ns, .claim = source.volume.claim.section(u'/', 1)};
    if (scope.claim.isEmpty())
        co_return fail(
            code::notFound, "The volume had no claim in the backup " + source.manifest.id +
                                "; name its former claim, or an earlier backup");
    QD_CO_TRY_ASSIGN(prepared, co_await prepareRestore(job, open, scope, source.manifest.id));
    if (prepared->plan.volumes.isEmpty() && !prepared->plan.skipped.isEmpty())
        co_return fail(code::conflict, prepared->plan.skipped.join("; "));
    co_return co_await runRestore(job, open, *prepared, node);
}

} // namespace qd::backup
