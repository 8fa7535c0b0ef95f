// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/restore_steps.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/operations/core/confined_caller.h"
#include "agent/operations/saved_objects/recreate.h"
#include "agent/operations/trash/engine/applications.h"
#include "agent/operations/trash/engine/restore_plan.h"
#include "agent/operations/volumes/assignment.h"
#include "agent/operations/volumes/old_copies.h"
#include "agent/operations/volumes/replacements.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/methods/node_deployments.h"
#include "shared/protocol/api/methods/trash.h"

namespace qd::trash {

using namespace kube;

namespace {

/// For the caller to read the outcome.
constexpr qint64 kOutcomeSeconds = 60;
/// After it, a restore reports that it waits for its pods to stop, and lets the others proceed.
constexpr qint64 kSwitchWaitMs = 60'000;
constexpr qsizetype kMaxReported = 1000;

bool needsUser(const Error &error)
{
    return error.code == code::badInput || error.code == code::notFound ||
           error.code == code::corrupt || error.code == code::limit ||
           (error.code.startsWith(u"kube.") && httpCodeOf(error) < 500 &&
            !hasReason(error, "Conflict"));
}

/// The restored namespace keeps the right to its backups, which its revisions name.
void addEarlierLife(QJsonObject &ns, qint64 deletedMs)
{
    constexpr qsizetype maxLives = 16;
    QStringList lives =
        annotationOf(ns, operations::kEarlierLivesAnnotation).split(u',', Qt::SkipEmptyParts);
    lives.prepend(
        QStringLiteral("%1 %2 %3")
            .arg(stringAt(ns, "metadata.name"))
            .arg(parseTime(stringAt(ns, "metadata.creationTimestamp")).value_or(deletedMs))
            .arg(deletedMs));
    setEntry(
        ns, "metadata.annotations", operations::kEarlierLivesAnnotation,
        lives.mid(0, maxLives).join(u','));
}

struct RestoreRun {
    operations::Context context;
    const Catalog &catalog;
    QString id;
    Restore restore;

    const State &state() const { return context.kubernetes.state(); }

    bool keepsLiveClaim(const Item &item) const
    {
        return restore.replacing.contains(item.id) && state().find(claimNamed(item.name));
    }

    Result<ObjectPtr> replacedVolume(const Item &item) const
    {
        return volumes::findVolume(state(), keepsLiveClaim(item) ? item.name : item.volume);
    }

    /// A claim that a pod still uses is only marked. Without the mark, the pod need not restart.
    Task<> keepClaim(Deleted record)
    {
        const ObjectPtr claim = state().find(record.key);
        const ObjectPtr ns = state().find({Kind::Namespace, {}, record.key.ns});
        if (!claim || claim->uid != record.uid || !claim->deleting || !ns || ns->deleting)
            co_return {};
        const Mutation keep = [uid = claim->uid](QJsonObject &json) {
            for (const char *path :
                 {"metadata.deletionTimestamp", "metadata.deletionGracePeriodSeconds",
                  "metadata.ownerReferences"})
                removeAt(json, path);
            setEntry(json, "metadata.annotations", saved_objects::kOriginAnnotation, uid);
            return Result<void>();
        };
        const auto kept = co_await context.kubernetes.api.mutate(claim->key, claim->uid, keep);
        if (!kept && !hasReason(kept.error(), "NotFound"))
            co_return fail(kept.error());
        restore.objects += record.uid;
        co_return {};
    }

    /// The plan then waits until the volume has followed its fenced copies to the trash.
    Task<> releaseVolume(Deleted claim)
    {
        const ObjectPtr volume = restore.replace ? volumeToPrune(state(), claim) : nullptr;
        if (!volume)
            co_return {};
        const control::NodeLookup nodes(context.agent);
        const api::Name request{volume->key.name};
        auto pruning = control::callPeer(
            nodes, nodes.self(), api::kNodeDeploymentPrune, request, control::kNoDeadline);
        QD_CO_TRY(co_await pruning);
        restore.notes += "The fenced copies of the deleted claim " + claim.key.name +
                         " are now in the trash, for 7 days";
        co_return {};
    }

    Task<> plan()
    {
        const QList<Deleted> records = objectsToRestore(state(), catalog.contents(), restore);
        for (const Deleted &record : records) {
            if (record.key.kind != kinds::kClaim)
                continue;
            QD_CO_TRY(co_await keepClaim(record));
            QD_CO_TRY(co_await releaseVolume(record));
        }
        const ObjectLoader loader = std::bind_front(&Catalog::load, &catalog);
        QD_CO_TRY_ASSIGN(selected, followRecords(state(), catalog.contents(), restore, loader));
        QD_CO_TRY_ASSIGN(planned, planRestore(state(), catalog.contents(), *selected));
        restore = *planned;
        co_return {};
    }

    Result<saved_objects::Objects> load() const
    {
        saved_objects::Objects objects;
        for (const QString &uid : restore.objects) {
            QD_TRY_ASSIGN(object, catalog.load(uid));
            QJsonObject json = (*object)->json;
            if (restore.emptyClaims.contains(uid))
                removeAt(json, "spec.volumeName");
            if ((*object)->key.kind == Kind::Namespace)
                addEarlierLife(json, catalog.objects.all().value(uid).deletedMs);
            objects.push_back(makeObject((*object)->key.kind, json, 0));
        }
        for (const auto &[machineId, item] : restore.items) {
            if (item.reason == reason::kContainer || keepsLiveClaim(item) ||
                restore.objects.contains(item.claimUid))
                continue;
            objects.push_back(claimFor(item));
        }
        // A namespace has no record if that has expired, or if the store was full.
        QSet<QString> checked{QString()};
        for (const ObjectPtr &object : saved_objects::Objects(objects)) {
            const Key ns{Kind::Namespace, {}, object->key.ns};
            const QJsonObject metadata{{"name", ns.name}, {"uid", "for-" + object->uid}};
            if (!checked.contains(ns.name) && !state().find(ns) &&
                std::ranges::count(objects, ns, &Object::key) == 0)
                objects.push_back(makeObject(Kind::Namespace, {{"metadata", metadata}}, 0));
            checked.insert(ns.name);
        }
        return objects;
    }

    Task<> take(NodeItem source, QString volume, QString copy)
    {
        const QCborMap request = api::toMap(api::TrashItemRequest{source.item.id, volume, copy});
        const auto taken = co_await control::callPeer(
            &context.agent.links, source.machineId, api::kNodeTrashTake.name, request,
            control::kPeerDeadlineMs);
        if (!taken)
            co_return fail(taken.error().during("Cannot get the data of " + source.item.name));
        co_return {};
    }

    /// The volume exists before its directory leaves the trash, so the data is never unlisted.
    Task<> restoreItem(NodeItem source, volumes::Replacement replacement)
    {
        const Item &item = source.item;
        if (item.reason == reason::kContainer) {
            const QString volume = item.name.left(40).replace(u'/', u'-') + u'-' + item.id;
            QD_CO_TRY(co_await take(source, QString(), volume));
            restore.notes += "Its files of " + item.volume + " are the volume " + volume + " on " +
                             catalog.nodeNames().value(source.machineId);
            co_return {};
        }
        const QString node = volumes::nodeNameOfMachine(state(), source.machineId);
        if (node.isEmpty())
            co_return fail(code::notFound, "The node with the data of " + item.name + " is gone");
        if (boolAt(state().find({Kind::Node, {}, node})->json, "spec.unschedulable"))
            restore.notes += item.name + " is on " + node +
                             ", which is cordoned; uncordon it, or run qdctl volume move";
        if (!restore.replacing.contains(item.id)) {
            const saved_objects::Objects volume{volumeFor(source, node)};
            QD_CO_TRY(co_await saved_objects::recreate(context.kubernetes, volume));
            QD_CO_TRY_ASSIGN(live, volumes::findVolume(state(), item.volume));
            if (kinds::VolumePlace::of((*live)->json).current.id == item.id)
                co_return co_await take(source, item.volume, item.id);
            // It may have got the data in an earlier attempt, and moved since.
            co_return require(
                catalog.items.indexOf(Catalog::nameOf(source)) == 0,
                item.name + " has got other data meanwhile. Pass --replace to give it the data "
                            "from the trash");
        }
        const auto part =
            std::ranges::find(replacement.parts, item.id, &volumes::ReplacedVolume::copyId);
        // Later, the copy may already have given way to a conversion.
        if (part == replacement.parts.end() || replacement.stage != volumes::Replacement::Preparing)
            co_return {};
        co_return co_await take(source, part->name, item.id);
    }

    /// A restore that release 0.3 has stored has no ID.
    QString replacementId() const
    {
        return restore.replacement.isEmpty() ? restore.replacing.value(0) : restore.replacement;
    }

    /// It lists the copies before they leave the trash, so that they are fenced if the restore
    /// fails.
    Task<volumes::Replacement> beginReplacement()
    {
        if (restore.replacing.isEmpty())
            co_return volumes::Replacement();
        if (auto stored = volumes::findReplacement(context, replacementId());
            stored || stored.error().code != code::keyNotFound)
            co_return stored;
        volumes::Replacement record{
            .subject = restore.name,
            .fences = true,
            .isUnique = true,
            .guardKey = catalog.restores.keyOf(id)};
        for (const NodeItem &each : std::as_const(restore.items)) {
            const Item &item = each.item;
            if (!restore.replacing.contains(item.id))
                continue;
            QD_CO_TRY_ASSIGN(volume, replacedVolume(item));
            // The peer's image gets the volume's size, and DRBD refuses a smaller one.
            const Mutation enlarge = [item](QJsonObject &json) {
                if (unitsOf(item.capacity) > unitsOf(valueAt(json, "spec.capacity.storage")))
                    setAt(json, "spec.capacity.storage", item.capacity);
                return Result<void>();
            };
            if (kinds::isImageId(item.id))
                QD_CO_TRY(co_await context.kubernetes.api.mutate(
                    (*volume)->key, (*volume)->uid, enlarge));
            const QString node = volumes::nodeNameOfMachine(state(), each.machineId);
            auto part = volumes::partFor(**volume, {node, each.machineId, item.id});
            part.directories = restore.directories;
            if (!part.directories.isEmpty())
                part.point = item.replacement;
            record.parts.append(part);
        }
        QD_CO_TRY(co_await volumes::storeReplacement(context, replacementId(), record));
        co_return record;
    }

    Task<> finishReplacement()
    {
        const Result<void> prepared;
        QD_CO_TRY(co_await volumes::endPreparation(context, replacementId(), prepared));
        const auto switched =
            co_await volumes::awaitReplacement(context, replacementId(), kSwitchWaitMs);
        if (!switched && needsUser(switched.error()))
            co_return invalid(
                switched.error().message + ". The data is fenced, or back in the trash");
        QD_CO_TRY(switched);
        const QString what =
            restore.directories.isEmpty() ? "the data" : "only the database's data";
        for (const NodeItem &each : std::as_const(restore.items)) {
            if (restore.replacing.contains(each.item.id))
                restore.notes += each.item.name + " has " + what +
                                 " from the trash; its previous data is fenced";
        }
        co_return {};
    }

    /// A volume that has outlived its claim is reserved for the next one of that name.
    Task<> reserveVolume(ObjectPtr claim)
    {
        const ObjectPtr volume = kinds::boundVolumeOf(state(), *claim);
        if (!volume || state().find(claim->key))
            co_return {};
        const Mutation reserve = [](QJsonObject &json) {
            removeAt(json, "spec.claimRef.uid");
            setAt(json, "status.phase", "Available");
            return Result<void>();
        };
        QD_CO_TRY(co_await context.kubernetes.api.mutate(volume->key, volume->uid, reserve));
        co_return {};
    }

    /// Old data needs its old passwords. The displaced object goes to the trash in turn.
    Task<> replaceSettings(ObjectPtr saved)
    {
        const ObjectPtr live = state().find(saved->key);
        if (!live || saved_objects::isRevision(*saved) ||
            annotationOf(live->json, saved_objects::kOriginAnnotation) == saved->uid ||
            valueAt(live->json, "data") == valueAt(saved->json, "data"))
            co_return {};
        const DeleteOptions options{.uid = live->uid};
        QD_CO_TRY(co_await context.kubernetes.api.remove(live->key, options));
        restore.notes +=
            saved_objects::describe(live->key) + " is replaced; restart the pods that have read it";
        const saved_objects::Objects replacement{saved};
        QD_CO_TRY(co_await saved_objects::recreate(context.kubernetes, replacement));
        co_return {};
    }

    Task<> restoreVolumes()
    {
        QD_CO_TRY_ASSIGN(objects, load());
        // A running application stays as it is until all nodes have provided their data.
        QD_CO_TRY_ASSIGN(replacement, co_await beginReplacement());
        for (const NodeItem &item : std::as_const(restore.items))
            QD_CO_TRY(co_await restoreItem(item, *replacement));
        for (const ObjectPtr &object : *objects) {
            const Kind kind = object->key.kind;
            if (kind == kinds::kClaim)
                QD_CO_TRY(co_await reserveVolume(object));
            else if (restore.replace && (kind == Kind::Secret || kind == Kind::ConfigMap))
                QD_CO_TRY(co_await replaceSettings(object));
        }
        if (!restore.replacing.isEmpty())
            QD_CO_TRY(co_await finishReplacement());
        co_return {};
    }

    Task<> restoreObjects()
    {
        auto objects = load();
        QD_CO_TRY(objects);
        for (const NodeItem &each : std::as_const(restore.items)) {
            if (!keepsLiveClaim(each.item))
                continue;
            std::erase_if(*objects, [&each](const ObjectPtr &object) {
                return object->uid == each.item.claimUid;
            });
        }
        QD_CO_TRY_ASSIGN(outcome, co_await saved_objects::recreate(context.kubernetes, *objects));
        restore.restored = outcome->restored.mid(0, kMaxReported);
        restore.notes += outcome->notes.mid(0, kMaxReported);
        for (const QString &uid : outcome->keptUids) // they stay in the trash
            restore.objects.removeOne(uid);
        co_return {};
    }

    Task<> perform()
    {
        switch (restore.step) {
        case Restore::Plan:
            return plan();
        case Restore::Volumes:
            return restoreVolumes();
        case Restore::Objects:
            return restoreObjects();
        default:
            return forgetObjects(&catalog, restore.objects);
        }
    }
};

} // namespace

Task<> advanceRestore(operations::Context context, const Catalog *catalog, QString id)
{
    const quint64 index = catalog->restores.indexOf(id);
    QD_CO_TRY_ASSIGN(before, catalog->restores.get(id));
    if (index == 0 || !before->isRunning())
        co_return {};
    RestoreRun run{context, *catalog, id, *before};
    const auto performed = co_await run.perform();
    Restore &after = run.restore;
    after.message = performed ? QString() : performed.error().text();
    after.notes.removeDuplicates();
    if (performed)
        ++after.step;
    else if (needsUser(performed.error()))
        after.step = Restore::Failed;
    else if (after.message == before->message)
        co_return {};
    if (after.step == Restore::Failed && !after.replacing.isEmpty()) {
        // This node's replica may still lack the record that this step has stored.
        const auto ended =
            co_await volumes::endPreparation(context, run.replacementId(), performed);
        if (!ended && ended.error().code != code::keyNotFound)
            co_return ended;
    }
    // The next leader must find that a deployment's step is done, however late it takes over.
    const bool isBrief = after.step == Restore::Done && !id.startsWith(kOrderedPrefix);
    const qint64 ttl = isBrief ? kOutcomeSeconds : kRetentionSeconds;
    QD_CO_TRY(co_await catalog->restores.put(id, after, index, ttl));
    if (after.step == Restore::Done)
        context.agent.events.record(
            {.kind = "trash.restored",
             .subject = after.name,
             .message = "Restored " + after.name + " from the trash"});
    co_return {};
}

Task<> forgetObjects(const Catalog *catalog, QStringList uids)
{
    for (const QString &uid : std::as_const(uids))
        QD_CO_TRY(co_await catalog->objects.remove(uid));
    co_return {};
}

} // namespace qd::trash
