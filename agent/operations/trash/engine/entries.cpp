// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/engine/entries.h"

#include "agent/kube/kinds/storage.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "agent/operations/trash/engine/restore_plan.h"

#include <QSet>

namespace qd::trash {

using namespace kube;

namespace {

constexpr qsizetype kMaxListed = 20;

bool isClaimRecord(const Deleted &record)
{
    return record.key.kind == kinds::kClaim;
}

QString qualifiedNameOf(const Key &key)
{
    return key.ns.isEmpty() ? key.name : key.ns + u'/' + key.name;
}

Entry entryOf(const QList<Deleted> &records)
{
    const Deleted &first = records.first();
    Entry entry{
        entryIdOf(first.uid), "objects", qualifiedNameOf(first.key), first.deletedMs, records};
    const auto workload = std::ranges::find_if(records, [](const Deleted &each) {
        return saved_objects::phaseOf(each.key.kind) == saved_objects::Phase::Workloads;
    });
    const auto claim = std::ranges::find_if(records, isClaimRecord);
    if (!first.namespaceUid.isEmpty()) {
        entry.namespaceUid = first.namespaceUid;
        entry.id = entryIdOf(first.namespaceUid);
        entry.kind = "namespace";
        entry.name = first.key.ns.isEmpty() ? first.key.name : first.key.ns;
    } else if (workload != records.end()) {
        entry.kind = "application";
        entry.name =
            first.application.isEmpty() ? qualifiedNameOf(workload->key) : first.application;
    } else if (claim != records.end()) {
        entry.kind = "claim";
        entry.name = qualifiedNameOf(claim->key);
    }
    return entry;
}

/// Collects records from the newest to the oldest.
struct Group {
    QList<Deleted> records;
    QSet<QString> paths;
    qint64 earliestMs = 0;
    qint64 createdMs = 0; ///< when the newest of an application's objects was created
    bool isRemoval = false;

    bool accepts(const Deleted &record) const
    {
        if (isRemoval && !record.removal.isEmpty()) // another one
            return false;
        // What was deleted before that existed belongs to an earlier removal.
        return earliestMs - record.deletedMs <= kMaxGapMs && !paths.contains(record.path) &&
               (record.application.isEmpty() || record.deletedMs >= createdMs);
    }
};

std::deque<Group> groupsOf(QList<Deleted> records)
{
    std::ranges::stable_sort(records, std::greater(), &Deleted::deletedMs);
    std::deque<Group> groups;
    QHash<QString, Group *> open;       // by namespace UID, application or namespace
    QHash<QString, Group *> namespaces; // by name
    QHash<QString, Group *> removals;
    for (const Deleted &record : std::as_const(records)) {
        // `kubectl delete -f` may reach a namespace after its contents.
        if (Group *const whole = namespaces.value(record.key.ns);
            whole && record.namespaceUid.isEmpty() && whole->accepts(record)) {
            whole->records.append(record);
            whole->paths.insert(record.path);
            continue;
        }
        Group *&group = open
            [!record.namespaceUid.isEmpty()  ? record.namespaceUid
             : !record.application.isEmpty() ? record.application
                                             : record.key.ns + u'/'];
        if (Group *const own = removals.value(record.removal);
            own && !own->paths.contains(record.path))
            group = own;
        else if (!group || (record.namespaceUid.isEmpty() && !group->accepts(record)))
            group = &groups.emplace_back();
        if (!record.removal.isEmpty() && !removals.contains(record.removal)) {
            removals.insert(record.removal, group);
            group->isRemoval = true;
        }
        group->records.prepend(record);
        group->paths.insert(record.path);
        group->earliestMs = record.deletedMs;
        if (!record.application.isEmpty() && record.namespaceUid.isEmpty())
            group->createdMs = std::max(group->createdMs, record.createdMs);
        if (record.key.kind == Kind::Namespace)
            namespaces.insert(record.key.name, group);
    }
    return groups;
}

void addItems(QList<Entry> &entries, const Contents &contents)
{
    QHash<QString, qsizetype> byUid;
    for (qsizetype i = 0; i < entries.size(); ++i) {
        for (const Deleted &record : entries.at(i).objects)
            byUid.insert(record.uid, i);
    }
    for (const NodeItem &each : contents.items) {
        const Item &item = each.item;
        const QString kind = item.reason == reason::kDeleted     ? "claim"
                             : item.reason == reason::kContainer ? "container"
                                                                 : "copy";
        if (item.reason == reason::kDeleted && byUid.contains(item.claimUid))
            entries[byUid.value(item.claimUid)].items.append(each);
        else
            entries.append({item.id, kind, item.name, item.deletedMs, {}, {each}});
    }
}

/// 0 if its application had no revision, or an earlier release has deleted it.
qint64 revisionIndexOf(const Entry &entry)
{
    qint64 index = 0;
    for (const Deleted &record : entry.objects)
        index = std::max(index, record.revisionIndex);
    return index;
}

/// Newest first. `app undelete` takes an application's first entry, so those of one application go
/// by the store's order, which no clock can change. They share the places that their times give.
void sortEntries(QList<Entry> &entries)
{
    std::ranges::stable_sort(entries, std::greater(), &Entry::deletedMs);

    QHash<QString, QList<Entry>> byApplication;
    for (const Entry &entry : std::as_const(entries)) {
        if (revisionIndexOf(entry) > 0)
            byApplication[entry.objects.first().application] += entry;
    }
    for (QList<Entry> &own : byApplication)
        std::ranges::stable_sort(own, std::greater(), revisionIndexOf);
    for (Entry &entry : entries) {
        if (revisionIndexOf(entry) > 0)
            entry = byApplication[entry.objects.first().application].takeFirst();
    }
}

/// 0 if the word does not name the entry. An old copy, or objects without a workload, are meant
/// only if nothing else has the name.
int matchOf(const Entry &entry, const QString &word)
{
    const bool hasClaim = std::ranges::any_of(entry.objects, [&](const Deleted &record) {
        return isClaimRecord(record) && qualifiedNameOf(record.key) == word;
    });
    if (entry.id == word)
        return 3;
    if (entry.name != word && !hasClaim)
        return 0;
    return entry.kind == u"copy" || entry.kind == u"objects" ? 1 : 2;
}

/// A claim's name means only that claim, not the namespace or application that it was deleted with.
Entry partNamed(Entry entry, const QString &word)
{
    if (entry.id == word || (entry.name == word && entry.kind != u"claim"))
        return entry;
    const auto isOther = [&word](const Deleted &record) {
        return !isClaimRecord(record) || qualifiedNameOf(record.key) != word;
    };
    if (entry.objects.removeIf(isOther) == 0)
        return entry;
    Q_ASSERT(!entry.objects.isEmpty());
    const Deleted &claim = entry.objects.first();
    entry.items.removeIf(
        [&claim](const NodeItem &each) { return each.item.claimUid != claim.uid; });
    return {entryIdOf(claim.uid), "claim", word, claim.deletedMs, entry.objects, entry.items};
}

QString originOf(const Item &copy)
{
    if (copy.parts > 1)
        return QStringLiteral("one of %1 volumes replaced by the restore %2")
            .arg(QString::number(copy.parts), copy.replacement);
    if (copy.reason == reason::kReplaced)
        return "replaced by a restore";
    if (copy.reason != reason::kMoved)
        return "a fenced copy";
    return copy.lineage.isEmpty() ? "left by a move or a restore" : "left by a move";
}

/// Its share of the limits, as bytes.
qsizetype costOf(const Entry &entry)
{
    qsizetype cost = 0;
    for (const Deleted &record : entry.objects)
        cost += std::max(record.bytes, kMaxStoredBytes / kMaxStoredObjects);
    return cost;
}

} // namespace

QString entryIdOf(const QString &uid)
{
    return uid.right(12);
}

QList<Entry> entriesOf(const State &state, const Contents &contents)
{
    QList<Deleted> records;
    for (const Deleted &record : contents.objects) {
        const ObjectPtr live = state.find(record.key);
        if (!live || live->uid != record.uid || live->deleting) // or the deletion has failed
            records.append(record);
    }
    QList<Entry> entries;
    for (const Group &group : groupsOf(records)) {
        const Entry entry = entryOf(group.records);
        if (entry.kind == u"claim" && std::ranges::all_of(group.records, isClaimRecord)) {
            for (const Deleted &record : group.records)
                entries.append(entryOf({record}));
        } else {
            entries.append(entry);
        }
    }
    addItems(entries, contents);
    sortEntries(entries);
    return entries;
}

TrashEntry rowOf(const State &state, const Entry &entry, const NodeNames &nodes)
{
    const auto deleted = QDateTime::fromMSecsSinceEpoch(entry.deletedMs, Qt::UTC);
    TrashEntry row{
        .id = entry.id,
        .kind = entry.kind,
        .name = entry.name,
        .state = "ready",
        .deleted = deleted,
        .expires = deleted.addSecs(kRetentionSeconds),
        .objectCount = int(entry.objects.size())};
    QSet<QString> withData;
    for (const auto &[machineId, item] : entry.items) {
        withData.insert(item.claimUid);
        row.bytes += std::max<qint64>(item.bytes, 0);
        if (row.directories.size() < kMaxListed)
            row.directories += nodes.value(machineId) + u':' + locationOf(item);
        if (entry.kind == u"copy")
            row.message = originOf(item);
        else if (entry.kind == u"container")
            row.message = "the files of " + item.volume;
    }
    for (const Deleted &record : entry.objects) {
        if (row.objects.size() < kMaxListed)
            row.objects += saved_objects::describe(record.key);
        const ObjectPtr live = state.find(record.key);
        const bool lacksData =
            record.isReclaimed && record.isUsed && !withData.contains(record.uid);
        const ObjectPtr volume = state.find({kinds::kVolume, {}, record.volume});
        const bool isLive = live && live->uid == record.uid;
        if (lacksData && !isLive && volume && !awaitsNode(state, *volume)) {
            row.message = "its volume stays until you run qdctl volume prune " + record.volume;
        } else if (
            lacksData && (!volume || stringAt(volume->json, "spec.claimRef.uid") != record.uid)) {
            row.state = "incomplete";
            row.message = "the data of " + record.key.name + " is not in the trash";
        } else if (row.state == u"ready" && (lacksData || isLive)) {
            row.state = "deleting";
        }
    }
    return row;
}

QList<Item> unnoticedLosses(const State &state, const Contents &contents)
{
    QList<Item> lost;
    for (const auto &[machineId, item] : contents.items) {
        const ObjectPtr successor = state.find(claimNamed(item.name));
        if (item.reason != reason::kDeleted || !successor ||
            !annotationOf(successor->json, saved_objects::kOriginAnnotation).isEmpty())
            continue;
        const qint64 requestedMs = contents.objects.value(item.claimUid).deletedMs; // 0: expired
        const auto createdMs = parseTime(stringAt(successor->json, "metadata.creationTimestamp"));
        if (item.deletedMs - requestedMs > 2 * kMaxGapMs &&
            createdMs.value_or(0) - item.deletedMs < kMaxGapMs)
            lost.append(item);
    }
    return lost;
}

Result<Entry> findEntry(const QList<Entry> &entries, const QString &word)
{
    std::map<int, QList<Entry>> matches;
    Entry displaced{.id = word, .kind = "copy", .undoes = word};
    for (const Entry &entry : entries) {
        if (entry.kind == u"copy" && entry.items.first().item.replacement == word) {
            displaced.name += (displaced.items.isEmpty() ? "" : ", ") + entry.name;
            displaced.deletedMs = entry.deletedMs;
            displaced.items += entry.items;
        }
        if (const int match = matchOf(entry, word); match > 0)
            matches[match].append(entry);
    }
    if (!word.isEmpty() && !displaced.items.isEmpty())
        return displaced;
    if (matches.empty())
        return fail(code::notFound, "The trash has no \"" + word + "\"; see qdctl trash list");
    const QList<Entry> &best = matches.rbegin()->second;
    if (best.size() == 1)
        return partNamed(best.first(), word);
    QStringList choices;
    for (const Entry &entry : best.mid(0, kMaxListed))
        choices += entry.id + " (deleted " + formatTime(entry.deletedMs) + u')';
    return fail(
        code::conflict,
        "The trash has " + word + " several times; name one by its ID: " + choices.join(u", "));
}

QList<Entry> surplusEntries(const QList<Entry> &entries)
{
    struct Share {
        qsizetype cost = 0;
        QList<Entry> entries; ///< the last goes first
    };
    std::map<QString, Share> shares;
    qsizetype total = 0;
    for (const bool hasVolumes : {true, false}) {
        for (const Entry &entry : entries) {
            if (entry.objects.isEmpty() ||
                hasVolumes != std::ranges::any_of(entry.objects, isClaimRecord))
                continue;
            // Those who may delete namespaces share one part, or a churn of them would displace
            // all.
            const bool isShared = entry.kind == u"namespace" && !hasVolumes;
            Share &share = shares[isShared ? QString() : entry.objects.last().key.ns];
            share.entries.append(entry);
            share.cost += costOf(entry);
            total += costOf(entry);
        }
    }
    QList<Entry> surplus;
    while (total > kMaxStoredBytes) {
        const auto cost = [](const auto &each) { return each.second.cost; };
        Share &largest = std::ranges::max_element(shares, {}, cost)->second;
        Q_ASSERT(!largest.entries.isEmpty());
        surplus.append(largest.entries.takeLast());
        largest.cost -= costOf(surplus.last());
        total -= costOf(surplus.last());
    }
    return surplus;
}

} // namespace qd::trash
