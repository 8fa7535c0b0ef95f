// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/engine/restore_plan.h"

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "agent/operations/volumes/engine/target_choice.h"
#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"

#include <QSet>

namespace qd::trash {

using namespace kube;

namespace {

/// Between the voters that record two deletions.
constexpr qint64 kClockSkewMs = 5'000;

/// The records, by the UIDs of their owners and by the needs that they meet.
QMultiHash<QString, const Deleted *> indexOf(const Contents &contents)
{
    QMultiHash<QString, const Deleted *> index;
    for (const Deleted &record : contents.objects) {
        index.insert(record.path, &record);
        if (matchesWhole(record.path.section(u'-', -1), "[0-9]+"))
            index.insert(record.path.section(u'-', 0, -2) + "-#", &record);
        for (const QString &owner : record.owners)
            index.insert(owner, &record);
    }
    return index;
}

/// The name of a pod that has the claim and is not stopping, so that a deletion of the claim would
/// not finish. Empty if there is none.
QString lastingUserOf(const State &state, const Object &claim)
{
    const ObjectPtr volume = kinds::boundVolumeOf(state, claim);
    if (!volume)
        return {};
    for (const ObjectPtr &pod : kinds::podsOfVolume(state, *volume)) {
        if (!pod->deleting && !pod->nodeName.isEmpty())
            return pod->key.name;
    }
    return {};
}

/// The way past a new claim that has the name of the one whose `volume` still exists.
QString adviceOnNewClaim(const State &state, const Object &claim, const Object &volume)
{
    const QString start = "A new claim " + claim.key.ns + u'/' + claim.key.name + " exists";
    const QString pod = lastingUserOf(state, claim);
    if (pod.isEmpty())
        return start + "; delete it first";
    if (!kinds::isReclaimable(volume))
        return start + "; first delete it, and then its pod " + pod;
    // Without its fenced copies the volume goes to the trash, from where --replace can take it.
    return start + ", and the deleted one has fenced copies; first run qdctl volume prune " +
           volume.key.name;
}

QString describeDeletion(const State &state, const Object &object)
{
    const QString pod = object.key.kind == kinds::kClaim ? lastingUserOf(state, object) : QString();
    const QString text = saved_objects::describe(object.key) + " is still being deleted";
    return pod.isEmpty() ? text : text + ", until its pod " + pod + " ends or is deleted";
}

/// An earlier removal's objects would run a later one's data with other secrets, and without the
/// restrictions that were added since.
Result<void> checkSameRemoval(const Deleted &claim, const QList<Deleted> &records)
{
    const auto isOfEarlierRemoval = [&claim](const Deleted &each) {
        return each.application == claim.application && !each.removal.isEmpty() &&
               !claim.removal.isEmpty() && each.revisionIndex < claim.revisionIndex &&
               each.needs.contains(claim.path);
    };
    return require(
        std::ranges::none_of(records, isOfEarlierRemoval),
        "The data of " + claim.key.ns + u'/' + claim.key.name + " belongs to a later removal of " +
            claim.application + ". Undelete that one, and then go back with qdctl app revert");
}

Result<void>
planClaim(const State &state, const Contents &contents, const Deleted &claim, Restore &restore)
{
    const QString name = claim.key.ns + u'/' + claim.key.name;
    const ObjectPtr live = state.find(claim.key);
    ObjectPtr volume = state.find({kinds::kVolume, {}, claim.volume});
    if (live && live->uid == claim.uid)
        return {};
    if (volume && stringAt(volume->json, "spec.claimRef.uid") == claim.uid) {
        const QString node = kinds::managingNodeOf(*volume);
        if (claim.isReclaimed && node.isEmpty() &&
            stringAt(volume->json, "spec.persistentVolumeReclaimPolicy") == u"Delete")
            return invalid(
                "A CSI driver is deleting the data of " + name +
                ". To try to keep it, set the reclaim policy of " + claim.volume + " to Retain");
        const bool canPrune = volumeToPrune(state, claim) != nullptr;
        if (canPrune && !restore.replace)
            return invalid(
                "A new claim " + name + " exists. Pass --replace to give it the old data");
        if (!canPrune && !awaitsNode(state, *volume) && !volume->deleting)
            return live ? invalid(adviceOnNewClaim(state, *live, *volume)) : Result<void>();
        if (node.isEmpty() || state.find({Kind::Node, {}, node}))
            return fail(
                code::conflict, "The volume of " + name + " has yet to be released on " + node);
        volume.reset(); // its node is gone for good
    }
    for (const NodeItem &each : contents.items) {
        if (each.item.claimUid == claim.uid && each.item.reason == reason::kDeleted) {
            restore.items.append(each);
            return {};
        }
    }
    if (!claim.isReclaimed || live || volume)
        return {};
    restore.emptyClaims += claim.uid;
    restore.notes += name + " starts empty: its data is not in the trash";
    return require(
        restore.partial || !claim.isUsed,
        "The data of " + name +
            " is not in the trash. Restore it from a backup, or pass --partial "
            "to start with an empty volume");
}

Result<void> planItem(const State &state, const Item &item, Restore &restore)
{
    const ObjectPtr volume = state.find({kinds::kVolume, {}, item.volume});
    if (volume && kinds::VolumePlace::of(volume->json).current.id == item.id)
        return {}; // from an earlier attempt
    // Its claims are marked only after its pods have ended.
    if (const ObjectPtr ns = state.find({Kind::Namespace, {}, claimNamed(item.name).ns});
        ns && ns->deleting)
        return fail(code::conflict, describeDeletion(state, *ns));
    const ObjectPtr claim = state.find(claimNamed(item.name));
    if (claim && claim->deleting)
        return invalid("The claim " + item.name + " is being deleted, and a pod still uses it");
    if (!claim && volume && awaitsNode(state, *volume))
        return fail(code::conflict, "The volume of " + item.name + " has yet to be released");
    // An interrupted restore from a backup has created the volume, but not yet its claim.
    const bool isReserved = volume && kinds::claimKeyOf(*volume) == claimNamed(item.name) &&
                            stringAt(volume->json, "spec.claimRef.uid").isEmpty();
    if (!claim && volume && kinds::isReclaimable(*volume))
        return invalid(
            "The deleted volume of " + item.name +
            " has fenced copies; first run qdctl volume prune " + item.volume);
    if (!claim && !isReserved)
        return require(!volume, "The volume " + item.volume + " still exists");
    const ObjectPtr bound = claim ? kinds::boundVolumeOf(state, *claim) : volume;
    if (!bound || kinds::managingNodeOf(*bound).isEmpty())
        return invalid("A new claim " + item.name + " exists; delete it first");
    restore.replacing += item.id;
    return {};
}

/// Volumes that were displaced together match only each other, so a missing one is not skipped.
Result<void> planUndo(const State &state, const Contents &contents, Restore &restore)
{
    restore.items = contents.items.values();
    restore.items.removeIf(
        [&](const NodeItem &each) { return each.item.replacement != restore.undoes; });
    if (restore.items.isEmpty() || restore.items.size() >= restore.items.first().item.parts)
        return {};
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        for (const kinds::OldCopy &old : kinds::VolumePlace::of(volume->json).old) {
            if (old.replacement != restore.undoes || restore.partial)
                continue;
            if (old.fate == kinds::OldCopy::Fate::Fenced)
                return invalid("A part of it is fenced; first run qdctl volume prune " + key.name);
            return fail(
                code::conflict, "A part of it has yet to reach the trash of " + old.copy.node);
        }
    }
    return require(
        restore.partial, "The trash lacks some of the volumes that this restore replaced. Pass "
                         "--partial to bring back the others");
}

QJsonObject storageObject(Kind kind, const Item &item, const QString &name, const QString &uid)
{
    return {
        {"apiVersion", "v1"},
        {"kind", resourceOf(kind).kindName},
        {"metadata", QJsonObject{{"name", name}, {"uid", uid}}},
        {"spec", QJsonObject{
                     {"accessModes", QJsonArray::fromStringList(item.accessModes)},
                     {"storageClassName", item.storageClass}}}};
}

} // namespace

bool awaitsNode(const State &state, const Object &volume)
{
    QJsonObject released = volume.json;
    setAt(released, "status.phase", "Released");
    const auto isKept = [&state](const kinds::OldCopy &old) {
        const ObjectPtr node = state.find({Kind::Node, {}, old.copy.node});
        return !old.goesToTrash() && node &&
               stringAt(node->json, "status.nodeInfo.machineID") == old.copy.machineId;
    };
    return kinds::isReclaimable(*makeObject(kinds::kVolume, released, 0)) &&
           std::ranges::none_of(kinds::VolumePlace::of(volume.json).old, isKept);
}

ObjectPtr volumeToPrune(const State &state, const Deleted &claim)
{
    const ObjectPtr live = state.find(claim.key);
    const ObjectPtr volume = state.find({kinds::kVolume, {}, claim.volume});
    if (!live || live->uid == claim.uid || !volume || !kinds::isReclaimable(*volume) ||
        stringAt(volume->json, "spec.claimRef.uid") != claim.uid || awaitsNode(state, *volume))
        return nullptr;
    const auto isReachable = [&state](const kinds::OldCopy &old) {
        return volumes::reachableNode(state, old.copy.node) != nullptr;
    };
    return std::ranges::all_of(kinds::VolumePlace::of(volume->json).old, isReachable) ? volume
                                                                                      : nullptr;
}

QList<Deleted>
objectsToRestore(const State &state, const Contents &contents, const Restore &restore)
{
    std::deque<Deleted> chosen; // it grows while its elements are in use
    QSet<QString> paths;
    const QSet<QString> skipped(restore.skipped.begin(), restore.skipped.end());
    const auto add = [&](const Deleted &record) {
        if (skipped.contains(record.uid))
            return;
        if (!paths.contains(record.path))
            chosen.push_back(record);
        paths.insert(record.path);
    };
    const QSet<QString> requested(restore.objects.begin(), restore.objects.end());
    for (const Deleted &record : contents.objects) {
        if (requested.contains(record.uid) ||
            (!restore.namespaceUid.isEmpty() && record.namespaceUid == restore.namespaceUid))
            add(record);
    }
    const auto index = indexOf(contents);
    for (size_t i = 0; i < chosen.size(); ++i) {
        const Deleted &user = chosen.at(i);
        QList<const Deleted *> related = index.values(user.uid);
        // What an owner has deleted during its life stays deleted.
        related.removeIf(
            [&](const Deleted *each) { return each->deletedMs < user.deletedMs - kClockSkewMs; });
        for (const QString &need : user.needs)
            related += index.values(need);
        // Of several with one name, it used the first to be deleted after it, or else the last.
        std::ranges::sort(related, {}, [&user](const Deleted *each) {
            const qint64 laterMs = each->deletedMs - user.deletedMs;
            return std::pair(laterMs < -kClockSkewMs, std::abs(laterMs));
        });
        for (const Deleted *each : std::as_const(related)) {
            const ObjectPtr live = state.find(each->key);
            if (!live || (live->deleting && live->uid == each->uid))
                add(*each);
        }
    }
    return {chosen.begin(), chosen.end()};
}

Result<Restore> planRestore(const State &state, const Contents &contents, Restore restore)
{
    Q_ASSERT(restore.step == Restore::Plan);
    if (!restore.undoes.isEmpty())
        QD_TRY(planUndo(state, contents, restore));
    const QList<Deleted> records = objectsToRestore(state, contents, restore);
    if (records.isEmpty() && restore.items.isEmpty())
        return fail(code::notFound, restore.name + " is no longer in the trash");
    restore.objects.clear();
    for (const Deleted &record : records) {
        if (const ObjectPtr live = state.find(record.key); live && live->deleting)
            return fail(code::conflict, describeDeletion(state, *live));
        restore.objects += record.uid;
    }
    for (const Deleted &record : records) {
        if (record.key.kind != kinds::kClaim)
            continue;
        QD_TRY(checkSameRemoval(record, records));
        QD_TRY(planClaim(state, contents, record, restore));
    }
    QStringList replaced;
    for (const NodeItem &each : std::as_const(restore.items)) {
        if (each.item.reason != reason::kContainer)
            QD_TRY(planItem(state, each.item, restore));
        if (restore.replacing.contains(each.item.id))
            replaced += each.item.name;
        if (each.item.parts > 1 && restore.undoes.isEmpty())
            restore.notes += each.item.name +
                             " was replaced together with other volumes. To bring "
                             "those back too, restore " +
                             each.item.replacement + " with --partial";
    }
    if (!replaced.isEmpty() && !restore.replace)
        return invalid(
            "These claims exist, with other data: " + replaced.join(u", ") +
            ". Pass --replace to give them the data from the trash; their present data is kept as "
            "fenced copies");
    restore.hasBegun = true;
    return restore;
}

ObjectPtr volumeFor(const NodeItem &source, const QString &nodeName)
{
    const Item &item = source.item;
    const Key claim = claimNamed(item.name);
    QJsonObject json = storageObject(kinds::kVolume, item, item.volume, item.id);
    setAt(json, "spec.capacity.storage", item.capacity);
    setAt(json, "spec.persistentVolumeReclaimPolicy", "Delete");
    setAt(json, "spec.claimRef", QJsonObject{{"namespace", claim.ns}, {"name", claim.name}});
    setAt(json, "spec.csi.driver", kinds::kLocalDriver);
    setAt(json, "spec.csi.volumeHandle", item.volume);
    kinds::VolumePlace{.current = {nodeName, source.machineId, item.id}}.storeIn(json);
    return makeObject(kinds::kVolume, json, 0);
}

ObjectPtr claimFor(const Item &item)
{
    const Key key = claimNamed(item.name);
    QJsonObject json = storageObject(kinds::kClaim, item, key.name, item.claimUid);
    setAt(json, "metadata.namespace", key.ns);
    setAt(json, "spec.resources.requests.storage", item.capacity);
    setAt(json, "spec.volumeName", item.volume);
    return makeObject(kinds::kClaim, json, 0);
}

} // namespace qd::trash
