// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/deployments/saved_data.h"

#include "agent/cluster/control/peers.h"
#include "agent/kube/core/application_records.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/core/confined_caller.h"
#include "agent/operations/trash/engine/applications.h"
#include "agent/operations/trash/engine/restore_plan.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/old_copies.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/application.h"
#include "shared/protocol/api/app_task.h"
#include "shared/protocol/api/methods/node_databases.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/deployment/steps.h"

namespace qd::deployments {
namespace {

/// After it, the step reports why it waits, and is repeated.
constexpr std::chrono::minutes kMaxTrashWait{5};

} // namespace

SavedData::SavedData(const operations::Context &context)
    : m_context(context)
{
}

QList<QJsonObject> SavedData::revisions(const Scope &scope) const
{
    QList<QJsonObject> secrets = m_revisions.of(scope.ns, scope.name);
    secrets.removeIf([&](const QJsonObject &secret) {
        const auto createdMs =
            kube::parseTime(kube::stringAt(secret, "metadata.creationTimestamp"));
        return !scope.isAdmin &&
               operations::predatesNamespace(state(), scope.ns, createdMs.value_or(0));
    });
    return secrets;
}

QList<QJsonObject> SavedData::allRevisions(const Scope &scope) const
{
    QList<QJsonObject> secrets = revisions(scope);
    for (const kube::ObjectPtr &live : kube::revisionSecretsOf(state(), scope.ns, scope.name))
        secrets.prepend(live->json);
    return secrets;
}

QStringList SavedData::directoriesOf(const Scope &scope, const QString &id) const
{
    return id.isEmpty() ? QStringList() : deploy::directoriesOfPoint(allRevisions(scope), id);
}

QList<trash::Entry> SavedData::removedParts(const Scope &scope) const
{
    const QString key = scope.ns + u'/' + scope.name;
    const trash::WorkloadNamer namer = [](const trash::Deleted &each) { return each.path; };
    QList<trash::Entry> parts;
    const trash::Contents contents = m_trash.contents();
    for (const trash::Entry &entry : trash::entriesOf(state(), contents)) {
        if (trash::lastRevisionOf(state(), contents, entry.objects, key) &&
            (scope.isAdmin || !operations::predatesNamespace(state(), scope.ns, entry.deletedMs)))
            parts += trash::applicationsOf(entry, namer);
    }
    parts.removeIf([&key](const trash::Entry &part) { return part.name != key; });
    return parts;
}

QList<deploy::RemovedData> SavedData::removals(const Scope &scope) const
{
    QList<deploy::RemovedData> found;
    for (const trash::Entry &part : removedParts(scope)) {
        const auto last =
            trash::lastRevisionOf(state(), m_trash.contents(), part.objects, part.name);
        found.append({part.id, last ? last->uid : QString(), part.deletedMs, {}});
        for (const trash::NodeItem &each : part.items)
            found.last().claims += trash::claimNamed(each.item.name).name;
        for (const trash::Deleted &each : part.objects) { // its volume has yet to reach the trash
            const kube::ObjectPtr volume = state().find({kube::kinds::kVolume, {}, each.volume});
            if (each.isReclaimed && volume &&
                kube::stringAt(volume->json, "spec.claimRef.uid") == each.uid)
                found.last().claims += each.key.name;
        }
        found.last().claims.removeDuplicates();
    }
    return found;
}

std::optional<deploy::Point>
SavedData::pointOf(const Scope &scope, const api::UndeleteOrder &request) const
{
    if (request.displaced.isEmpty()) {
        for (const deploy::RemovedData &each : removals(scope)) {
            if (each.revision == request.revision)
                return deploy::Point{
                    each.revision, true, {deploy::data::kRemoval, each.id, each.claims}};
        }
        return std::nullopt;
    }
    for (const QJsonObject &secret : allRevisions(scope)) {
        if (!kube::annotationOf(secret, deploy::kReplacedPrefix + request.displaced).isEmpty())
            return deploy::Point{
                kube::stringAt(secret, "metadata.uid"),
                false,
                {deploy::data::kDisplaced, request.displaced, request.claims}};
    }
    return std::nullopt;
}

QStringList SavedData::fencedVolumes(const Scope &scope, const QString &restoreId) const
{
    using kube::kinds::OldCopy;
    QStringList names;
    for (const auto &[key, volume] : state().all(kube::kinds::kVolume)) {
        for (const OldCopy &old : kube::kinds::VolumePlace::of(volume->json).old) {
            if (old.replacement == restoreId && old.fate == OldCopy::Fate::Fenced &&
                kube::kinds::claimKeyOf(*volume).ns == scope.ns)
                names += key.name;
        }
    }
    return names;
}

Result<trash::Restore> SavedData::restoreOf(const Scope &scope, const deploy::DataPoint &data) const
{
    const Error gone{
        code::notFound,
        "The trash no longer has " + data.id + "; it keeps data for at most 7 days"};
    trash::Restore restore{.name = scope.ns + u'/' + scope.name, .replace = true};
    if (data.kind == deploy::data::kDisplaced) {
        const auto entry = trash::findEntry(trash::entriesOf(state(), m_trash.contents()), data.id);
        const auto isForeign = [&scope](const trash::NodeItem &each) {
            return trash::claimNamed(each.item.name).ns != scope.ns;
        };
        if (!entry || entry->kind != u"copy" || std::ranges::any_of(entry->items, isForeign))
            return fail(gone);
        restore.items = entry->items;
        restore.undoes = entry->undoes;
        restore.directories = directoriesOf(scope, data.id);
        return restore;
    }

    const QList<trash::Entry> parts = removedParts(scope);
    const auto part = std::ranges::find(parts, data.id, &trash::Entry::id);
    if (part == parts.end())
        return fail(gone);
    // The other objects follow from the revision. Tasks return unless the application has new ones,
    // or lacks a service that they may name.
    const bool hasSameServices =
        std::ranges::all_of(part->objects, [&](const trash::Deleted &each) {
            return each.key.kind != kube::Kind::Deployment ||
                   scope.workloads.contains(each.key.name);
        });
    const QStringList taskStates{
        applications::gitStateName(scope.name), applications::taskStateName({.name = scope.name})};
    for (const trash::Deleted &record : part->objects) {
        const bool isTaskState = hasSameServices && record.key.kind == kube::Kind::ConfigMap &&
                                 taskStates.contains(record.key.name) && !state().find(record.key);
        if (record.key.ns == scope.ns && (record.key.kind == kube::kinds::kClaim || isTaskState))
            restore.objects += record.uid;
    }
    return restore;
}

Task<> SavedData::checkPartial(Scope scope, deploy::DataPoint data)
{
    const QString claim = scope.ns + u'/' + data.claims.value(0);
    QD_CO_TRY_ASSIGN(volume, volumes::findVolume(state(), claim));
    const auto place = kube::kinds::VolumePlace::of((*volume)->json);
    const auto fenced = std::ranges::find(place.old, data.id, &kube::kinds::OldCopy::replacement);
    kube::kinds::VolumeCopy copy;
    if (fenced != place.old.end()) {
        copy = fenced->copy;
    } else {
        QD_CO_TRY_ASSIGN(restore, restoreOf(scope, data));
        const trash::NodeItem source = restore->items.value(0);
        copy = {
            volumes::nodeNameOfMachine(state(), source.machineId), source.machineId,
            source.item.id};
    }

    const QString start = "Cannot keep the other files of " + claim + ": ";
    QD_CO_TRY(require(
        !kube::kinds::isImageId(copy.id),
        start +
            "this point is an image of a replicated volume. To return to all of its files, run "
            "qdctl trash restore " +
            data.id + " --replace --partial"));
    QD_CO_TRY(require(
        copy.machineId == place.current.machineId,
        start + "this point is on " + copy.node +
            ". First move the volume there with qdctl volume move"));
    const api::PartialCopy probe{(*volume)->key.name, {}, {}};
    auto probing = control::callPeer(
        control::NodeLookup(m_context.agent), copy.machineId, api::kNodeDatabaseMerge, probe,
        control::kPeerDeadlineMs);
    co_return co_await probing;
}

Task<> SavedData::check(Scope scope, deploy::DataPoint data)
{
    QD_CO_TRY(co_await m_backups.sync());
    if (data.kind == deploy::data::kBackup) {
        const auto rows = m_backups.rows();
        if (!rows.contains(data.id))
            co_return fail(code::notFound, "The backup " + data.id + " no longer exists");
        if (operations::predatesNamespace(state(), scope.ns, rows[data.id].manifest.createdMs))
            co_return fail(
                code::denied,
                "The backup is of an earlier namespace; an admin can use qdctl backup restore");
        co_return {};
    }
    if (data.kind == deploy::data::kDisplaced && !scope.isAdmin)
        co_return fail(code::denied, "Only an admin can restore displaced data");
    if (data.kind == deploy::data::kDisplaced && !directoriesOf(scope, data.id).isEmpty())
        QD_CO_TRY(co_await checkPartial(scope, data));
    if (data.kind == deploy::data::kDisplaced && !fencedVolumes(scope, data.id).isEmpty())
        co_return {};

    QD_CO_TRY_ASSIGN(restore, restoreOf(scope, data));
    if (restore->objects.isEmpty() && restore->items.isEmpty())
        co_return {};
    const auto planned = trash::planRestore(state(), m_trash.contents(), *restore);
    if (!planned && planned.error().code != code::conflict) // it can wait for a deletion to end
        co_return fail(planned.error());
    co_return {};
}

Task<deploy::DataCopy> SavedData::restore(Scope scope, deploy::DataPoint data, QString id)
{
    const QString name = trash::kOrderedPrefix + id;
    QD_CO_TRY(co_await m_trash.restores.sync());
    if (m_trash.restores.indexOf(name) == 0) {
        QD_CO_TRY(co_await check(scope, data));
        const control::NodeLookup nodes(m_context.agent);
        const QStringList fenced = fencedVolumes(scope, data.id);
        for (const QString &volume : fenced) { // only the trash can restore a copy
            const api::Name request{volume};
            auto pruning = control::callPeer(
                nodes, nodes.self(), api::kNodeDeploymentPrune, request, control::kNoDeadline);
            const auto pruned = co_await pruning;
            if (!pruned && pruned.error().detail.contains("awaits")) // the step is repeated
                co_return fail(Error(pruned.error()).as(code::unreachable));
            QD_CO_TRY(pruned);
        }
        QD_CO_TRY(co_await m_trash.items.sync());
        auto wanted = restoreOf(scope, data);
        QD_CO_TRY(wanted);
        if (wanted->objects.isEmpty() && wanted->items.isEmpty())
            co_return deploy::DataCopy();
        wanted->replacement = id;
        QD_CO_TRY(co_await m_trash.restores.put(name, *wanted, 0, trash::kRetentionSeconds));
    }

    const std::function<bool()> hasEnded = [this, name] {
        return m_trash.restores.indexOf(name) > 0 &&
               !m_trash.restores.all().value(name).isRunning();
    };
    const QDeadlineTimer deadline(kMaxTrashWait);
    const auto ended = co_await waitUntil<operations::RecordMirror>(
        &m_trash.restores, &operations::RecordMirror::changed, hasEnded, deadline);
    const trash::Restore outcome = m_trash.restores.all().value(name);
    const Error waiting{code::unreachable, "The restore waits: " + outcome.message};
    if (!ended) // copying a volume's other files can take hours
        co_return fail(
            outcome.directories.isEmpty() ? waiting : Error(waiting).with("running", {}));
    if (outcome.step == trash::Restore::Failed)
        co_return fail(deploy::withoutRetry({code::conflict, outcome.message}));
    co_return deploy::DataCopy{data.id, outcome.notes};
}

} // namespace qd::deployments
