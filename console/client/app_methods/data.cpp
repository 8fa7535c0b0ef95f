// SPDX-License-Identifier: GPL-3.0-or-later
// Backups, removal and the trash.
#include "console/client/api/snapshot.h"
#include "console/client/app_methods/target.h"
#include "console/client/app_sources/lost_volumes.h"
#include "console/client/app_sources/pipeline.h"
#include "console/client/app_transfers/one_off.h"
#include "console/client/compose/compose.h"
#include "shared/formats/codec/codec.h"
#include "shared/formats/kube/compose_pod.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/protocol/api/methods/backup.h"

namespace qd::applications {

using namespace kube;

QStringList boundClaimsOf(const Target &target)
{
    QStringList names;
    for (const QJsonObject &claim : target.objectsOf(u"PersistentVolumeClaim")) {
        if (!stringAt(claim, "spec.volumeName").isEmpty())
            names += stringAt(claim, "metadata.name");
    }
    return names;
}

QStringList unsavedDataWarnings(const Target &target)
{
    QStringList warnings;
    for (const QJsonObject &claim : target.objectsOf(u"PersistentVolumeClaim")) {
        if (const QString holder = sharing::holderOf(claim); !holder.isEmpty())
            warnings +=
                "The shared volume " + holder + " is only in the backups of its own project";
    }
    for (const QJsonObject &object : target.group.objects) {
        for (const QJsonObject &volume : writtenVolumesOf(object)) {
            const QString path = stringAt(volume, "hostPath.path");
            if (!path.isEmpty() && !composepod::isSystemPath(path))
                warnings += "The node's path " + path + " is in no backup";
        }
    }
    warnings.removeDuplicates();
    return warnings;
}

namespace {

/// Newest first.
Task<QList<TrashEntry>> readDeleted(Target *target)
{
    QD_CO_TRY(co_await readGroups(target));
    QList<TrashEntry> found;
    const QStringList namespaces = target->namespaces();
    for (const QString &ns : namespaces) {
        const api::AppName scope{ns};
        QD_CO_TRY_ASSIGN(entries, co_await target->call(api::kAppDeleted, scope));
        found += entries->items;
    }
    found.removeIf([](const TrashEntry &entry) { return entry.kind != u"application"; });
    co_return found;
}

bool isDeployed(const Target &target, const TrashEntry &entry)
{
    return !podTemplateOf(target.grouping.groups.value(entry.name).objects.value(0)).isEmpty();
}

/// Objects without data, of an application that runs: an update that drops a service leaves these.
bool isLeftover(const Target &target, const TrashEntry &entry)
{
    // A volume with fenced copies has no directory in the trash yet.
    const bool hasData =
        !entry.directories.isEmpty() || !entry.objects.filter("PersistentVolumeClaim/").isEmpty();
    return entry.state == u"ready" && !hasData && isDeployed(target, entry);
}

/// By their IDs or names. Failing that, by a workload, after which `qdctl trash list` names them.
QList<TrashEntry> entriesNamed(const QList<TrashEntry> &entries, const QString &word)
{
    QList<TrashEntry> named;
    QList<TrashEntry> containing;
    for (const TrashEntry &entry : entries) {
        const auto isWorkload = [&word](const QString &object) {
            return object.section(u'/', 1) == word &&
                   matchesWhole(
                       object, "(Deployment|\\w+Set|\\w*Job|Pod|ReplicationController)/.*");
        };
        if (entry.id == word || entry.name.section(u'/', 1) == word)
            named += entry;
        else if (std::ranges::any_of(entry.objects, isWorkload))
            containing += entry;
    }
    return named.isEmpty() ? containing : named;
}

Task<> awaitRestored(Target *target, QString key)
{
    target->ns = key.section(u'/', 0, 0);
    target->name = key.section(u'/', 1);
    const auto found = co_await findApplication(target);
    if (!found && found.error().code == code::notFound) // it has no workloads
        co_return {};
    QD_CO_TRY(found);
    co_return co_await awaitHealthy(target, target->services().value_or(Objects()));
}

} // namespace

/// Oldest first. Unlike the method, the collection needs no quorum.
static Task<api::Items<Backup>> allBackups(const Target *target)
{
    if (!target->readsStale)
        co_return co_await target->call(api::kBackupList);
    const auto reading = session::snapshot(target->session, api::kBackups.name);
    const auto rows = co_await fromFuture(reading);
    QD_CO_TRY_ASSIGN(all, session::decodeSnapshot<Backup>(rows));
    api::Items<Backup> sorted{all->items};
    std::ranges::sort(sorted.items, {}, &Backup::id);
    co_return sorted;
}

Task<QList<Backup>> readBackups(const Target *target)
{
    QD_CO_TRY_ASSIGN(all, co_await allBackups(target));
    const QStringList claims = boundClaimsOf(*target);
    QList<Backup> found;
    for (Backup each : all->items) {
        const QStringList saved = std::exchange(each.volumes, claims);
        each.volumes.removeIf(
            [&](const QString &name) { return !saved.contains(target->ns + u'/' + name); });
        const QStringList flawed = std::exchange(each.inconsistentVolumes, each.volumes);
        each.inconsistentVolumes.removeIf(
            [&](const QString &name) { return !flawed.contains(target->ns + u'/' + name); });
        if (!each.volumes.isEmpty())
            found.prepend(each);
    }
    co_return found;
}

Response backups(Target *target, NamedRequest)
{
    QD_CO_TRY_ASSIGN(found, co_await readBackups(target));
    QJsonArray items;
    for (const Backup &each : *found)
        items += codec::toJson(each);
    co_return QJsonObject{{"items", items}};
}

Response backUp(Target *target, NamedRequest)
{
    const api::AppVolumes request{target->ns, boundClaimsOf(*target)};
    const QStringList unsaved = unsavedDataWarnings(*target);
    QD_CO_TRY(require(
        !request.claims.isEmpty(),
        (QStringList(target->key() + " has no volumes") + unsaved).join(". ")));
    target->warnings += unsaved;
    QD_CO_TRY_ASSIGN(backup, co_await target->call(api::kAppBackup, request, Target::kTransferMs));
    for (const QString &claim : request.claims) {
        if (!backup->volumes.contains(request.ns + u'/' + claim))
            target->warnings += "Backups exclude the volume " + claim;
    }
    co_return QJsonObject{
        {"id", backup->id}, {"message", QObject::tr("Created the backup %1").arg(backup->id)}};
}

Response removeApplication(Target *target, RemoveRequest request)
{
    const QString data = request.data;
    QD_CO_TRY(require(
        matchesWhole(data, "keep|volumes|all"), "Invalid data; expected keep, volumes or all"));
    const deploy::Application app{
        target->ns, target->name, target->group.source, target->group.objects};
    deploy::Removal removal{data != u"keep"};
    if (app.source == u"compose" && data != u"all")
        removal.keptClaims += compose::kProjectClaim;
    QD_CO_TRY_ASSIGN(plan, co_await definition::planRemoval(target->client, app, removal, false));
    QD_CO_TRY_ASSIGN(losses, co_await definition::lossesOfRemoval(target->client, *plan));
    QD_CO_TRY(target->requireConsent(*losses, request.yes));

    target->warnings += plan->warnings;
    if (app.source == u"helm")
        target->warnings += QStringLiteral("The chart's hooks were not run");
    QStringList kept;
    for (const deploy::Change &change : plan->changes) {
        if (change.action == deploy::Change::Keep)
            kept += deploy::nameOf(change.object);
    }
    if (app.source == u"compose")
        QD_CO_TRY(co_await project::removeOneOffs(target->client, target->ns, target->name));
    auto removing = deploy::runRemoval(
        target->client, *plan, target->progress, target->timeoutSeconds(), target->waits());
    QD_CO_TRY_ASSIGN(notes, co_await removing);
    target->warnings += *notes;
    co_return messageOf(
        kept.isEmpty()
            ? QObject::tr("Removed %1").arg(target->key())
            : QObject::tr("Removed %1, and kept %2").arg(target->key(), kept.join(", ")));
}

Response deleted(Target *target, NamespaceRequest)
{
    QD_CO_TRY_ASSIGN(entries, co_await readDeleted(target));
    QJsonArray items;
    for (const TrashEntry &entry : *entries) {
        QJsonObject item = codec::toJson(entry);
        item.insert("isDeployed", isDeployed(*target, entry));
        if (!isLeftover(*target, entry))
            items += item;
    }
    co_return QJsonObject{{"items", items}};
}

Response undelete(Target *target, UndeleteRequest request)
{
    QD_CO_TRY_ASSIGN(all, co_await readDeleted(target));
    QList<TrashEntry> matches = entriesNamed(*all, target->name);
    if (matches.isEmpty())
        co_return fail(
            code::notFound, "The trash has no application \"" + target->givenName() + u'"');
    QStringList names;
    std::ranges::transform(matches, std::back_inserter(names), &TrashEntry::name);
    names.removeDuplicates();
    QD_CO_TRY(
        require(names.size() == 1, "Several applications had this name: " + names.join(", ")));
    std::ranges::stable_sort(matches, {}, std::bind_front(isLeftover, std::cref(*target)));
    const TrashEntry entry = matches.first();
    const api::AppUndelete wish{entry.name.section(u'/', 0, 0), entry.id, request.replace};
    QD_CO_TRY(require(
        !isLeftover(*target, entry) || entry.id == target->name || request.replace,
        entry.name +
            " is deployed, and the trash has none of its volumes. To restore its deleted " +
            "objects, run qdctl app undelete " + entry.id));
    QD_CO_TRY_ASSIGN(restored, co_await target->call(api::kAppUndelete, wish, Target::kTransferMs));
    target->warnings += restored->notes;
    if (const auto healthy = co_await awaitRestored(target, entry.name); !healthy) {
        const QStringList facts =
            target->warnings + QStringList(entry.name + " is restored, but does not run");
        co_return fail(healthy.error().during(facts.join(". ")));
    }
    co_return messageOf(QObject::tr("Restored %1").arg(restored->name));
}

} // namespace qd::applications
