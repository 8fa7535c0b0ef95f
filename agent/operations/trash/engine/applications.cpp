// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/trash/engine/applications.h"

#include "agent/kube/core/application_records.h"
#include "agent/operations/saved_objects/engine/manifests.h"
#include "agent/operations/trash/engine/restore_plan.h"

namespace qd::trash {
namespace {

bool isWorkloadRecord(const Deleted &record)
{
    return saved_objects::phaseOf(record.key.kind) == saved_objects::Phase::Workloads;
}

/// `users` has applications by their workloads' UIDs, names and needs.
QStringList applicationsUsing(const Deleted &record, const QMultiHash<QString, QString> &users)
{
    if (!record.application.isEmpty())
        return {record.application};
    if (isWorkloadRecord(record))
        return users.values(record.uid);
    QStringList found;
    const QString anyOrdinal = record.path.section(u'-', 0, -2) + "-#";
    for (const QString &key : record.owners + QStringList{record.path, anyOrdinal})
        found += users.values(key);
    // A Service or an Ingress is usually named after its workload.
    return found.isEmpty() && !record.key.ns.isEmpty() ? users.values(record.key.name) : found;
}

/// The record of one application, and what it says about its deleted objects.
struct Selection {
    const kube::State &state;
    const ObjectLoader &load;
    QString application;
    deploy::Revision last = {};
    bool isDeployed = false;
    bool isReinstalled = false; ///< the trash has the history of an earlier installation

    bool defines(const kube::Key &key) const
    {
        const auto &objects = last.application.objects;
        return std::ranges::count(objects, saved_objects::describe(key), deploy::nameOf) > 0;
    }

    Result<bool> skips(const Deleted &record) const
    {
        if (revisionNumberOf(record) > 0)
            return isReinstalled;
        const auto phase = saved_objects::phaseOf(record.key.kind);
        if (phase == saved_objects::Phase::Storage || phase == saved_objects::Phase::Scope ||
            defines(record.key))
            return false;
        QD_TRY_ASSIGN(object, load(record.uid));
        const QJsonObject &json = (*object)->json;
        if (kube::annotationOf(json, deploy::kSourceAnnotation).isEmpty()) // no revision had it
            return false;
        return !isDeployed || isReinstalled || kube::stringAt(json, "kind") == u"Ingress" ||
               std::ranges::any_of(
                   last.application.objects, std::bind_front(deploy::sharesWrittenData, json));
    }
};

/// None if the application has no readable record, as a Helm release.
Result<std::optional<Selection>>
selectionFor(Selection selection, const Contents &contents, const QList<Deleted> &records)
{
    const QString &key = selection.application;
    const auto live =
        kube::revisionSecretsOf(selection.state, key.section(u'/', 0, 0), key.section(u'/', 1));
    const auto deleted = lastRevisionOf(selection.state, contents, records, key);
    kube::ObjectPtr governing = live.value(0);
    selection.isDeployed = bool(governing);
    if (deleted) {
        QD_TRY_ASSIGN(saved, selection.load(deleted->uid));
        const auto timeOf = [](const kube::ObjectPtr &secret) {
            return deploy::revisionIn(secret->json, {}, {}).time;
        };
        selection.isReinstalled = governing && timeOf(live.last()) > timeOf(*saved);
        if (!governing || timeOf(*saved) > timeOf(governing)) { // or an earlier attempt has begun
            governing = *saved;
            selection.isDeployed = false;
        }
    }
    const auto last =
        governing ? deploy::decodeRevision(governing->json) : fail(code::notFound, {});
    if (!last)
        return std::nullopt;
    selection.last = *last;
    return selection;
}

/// Notes on what the revision defines and the restore cannot bring back, as after an interrupted
/// `trash empty`. A Job or a bare pod never returns.
QStringList notesOnLostObjects(const Selection &selection, const QList<Deleted> &returning)
{
    QStringList notes;
    for (const QJsonObject &object : selection.last.application.objects) {
        const kube::Resource *type = kube::findResource(kube::stringAt(object, "kind"));
        if (!type || type->apiVersion() != kube::stringAt(object, "apiVersion") ||
            type->kind == kube::Kind::Job || type->kind == kube::Kind::Pod)
            continue;
        kube::Key key = kube::keyOf(type->kind, object);
        if (type->has(kube::Resource::Namespaced) && key.ns.isEmpty())
            key.ns = selection.last.application.ns;
        if (!selection.state.find(key) && std::ranges::count(returning, key, &Deleted::key) == 0)
            notes += saved_objects::describe(key) + " is not in the trash; deploy " +
                     selection.application + " again to create it";
    }
    return notes;
}

} // namespace

int revisionNumberOf(const Deleted &record)
{
    const QString start = "quarterdeck." + record.application.section(u'/', 1) + ".v";
    return record.key.kind == kube::Kind::Secret && record.key.name.startsWith(start)
               ? record.key.name.mid(start.size()).toInt()
               : 0;
}

std::optional<Deleted> lastRevisionOf(
    const kube::State &state, const Contents &contents, const QList<Deleted> &records,
    const QString &application)
{
    std::optional<Deleted> last;
    for (const Deleted &record : records) {
        if (record.application == application &&
            revisionNumberOf(record) > (last ? revisionNumberOf(*last) : 0))
            last = record;
    }
    if (!last || last->removal == last->uid)
        return last;

    // It was pruned if a higher one existed when it was deleted.
    const int number = revisionNumberOf(*last);
    for (const kube::ObjectPtr &live :
         kube::revisionSecretsOf(state, last->key.ns, application.section(u'/', 1))) {
        const auto revision = deploy::revisionIn(live->json, live->labels.value("version"), {});
        if (revision.number > number && revision.time.toMSecsSinceEpoch() <= last->deletedMs)
            return std::nullopt;
    }
    for (const Deleted &other : contents.objects) {
        if (other.application == application && revisionNumberOf(other) > number &&
            other.createdMs > 0 && other.createdMs <= last->deletedMs &&
            other.deletedMs > last->deletedMs)
            return std::nullopt;
    }
    return last;
}

Result<Restore> followRecords(
    const kube::State &state, const Contents &contents, Restore restore, const ObjectLoader &load)
{
    QMap<QString, QList<Deleted>> byApplication;
    for (const Deleted &record : objectsToRestore(state, contents, restore))
        byApplication[record.application] += record;
    byApplication.remove(QString());

    for (const auto &[application, records] : byApplication.asKeyValueRange()) {
        QD_TRY_ASSIGN(found, selectionFor({state, load, application}, contents, records));
        if (!*found)
            continue;
        const Selection &selection = **found;
        QSet<QString> paths;
        for (const Deleted &record : std::as_const(records)) {
            paths += record.path;
            QD_TRY_ASSIGN(isSkipped, selection.skips(record));
            if (*isSkipped)
                restore.skipped += record.uid;
            if (*isSkipped && revisionNumberOf(record) == 0 &&
                record.key.kind != kube::Kind::Secret)
                restore.notes += saved_objects::describe(record.key) +
                                 " is skipped: the last revision of " + application + " lacks it";
        }

        QMap<QString, Deleted> stoppedEarly; // the last of each name
        for (const Deleted &each : contents.objects) {
            if (!selection.isDeployed && each.application == application &&
                isWorkloadRecord(each) && selection.defines(each.key) &&
                !paths.contains(each.path) &&
                each.deletedMs >= selection.last.time.toMSecsSinceEpoch() &&
                each.deletedMs <= records.first().deletedMs &&
                each.deletedMs >= stoppedEarly.value(each.path).deletedMs)
                stoppedEarly.insert(each.path, each);
        }
        for (const Deleted &each : std::as_const(stoppedEarly))
            restore.objects += each.uid;
        if (!selection.isDeployed)
            restore.notes +=
                notesOnLostObjects(selection, objectsToRestore(state, contents, restore));
    }
    return restore;
}

QList<Entry> applicationsOf(const Entry &entry, const WorkloadNamer &nameOf)
{
    QMap<QString, Entry> parts;
    QMultiHash<QString, QString> users;
    for (const Deleted &record : entry.objects) {
        if (!isWorkloadRecord(record))
            continue;
        const QString name = record.application.isEmpty() ? nameOf(record) : record.application;
        if (!parts.contains(name))
            parts.insert(name, {entryIdOf(record.uid), "application", name, entry.deletedMs});
        for (const QString &key : record.needs + QStringList{record.uid, record.key.name})
            users.insert(key, name);
    }
    if (parts.size() == 1 && entry.kind == u"application") {
        Entry whole = entry;
        whole.name = parts.firstKey();
        return {whole};
    }
    for (const Deleted &record : entry.objects) {
        const QStringList names = applicationsUsing(record, users);
        for (Entry &part : parts) {
            if (!names.isEmpty() && !names.contains(part.name))
                continue;
            part.objects += record;
            std::ranges::copy_if(
                entry.items, std::back_inserter(part.items),
                [&record](const NodeItem &each) { return each.item.claimUid == record.uid; });
        }
    }
    return parts.values();
}

} // namespace qd::trash
