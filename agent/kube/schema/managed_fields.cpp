// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/field_set.h"
#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <algorithm>

namespace qd::kube::schema {
namespace {

constexpr std::string_view kManagedFields = "metadata.managedFields";
constexpr QStringView kLastApplied = u"kubectl.kubernetes.io/last-applied-configuration";
constexpr qsizetype kMaxLastAppliedBytes = 256 << 10;
constexpr qsizetype kMaxReportedConflicts = 100;

/// One entry of metadata.managedFields.
struct Owner {
    QString manager;
    bool applies = false;
    QString subresource;
    QString time;
    FieldSet fields;
};
using Owners = std::vector<Owner>;

Owners readOwners(const QJsonArray &entries)
{
    Owners owners;
    for (const QJsonValue entry : entries) {
        owners.push_back(
            {entry[u"manager"].toString(), entry[u"operation"] == "Apply",
             entry[u"subresource"].toString(), entry[u"time"].toString(),
             entry[u"fieldsV1"].toObject()});
    }
    return owners;
}

bool isValidEntry(const QJsonValue &entry)
{
    return (entry[u"operation"] == "Apply" || entry[u"operation"] == "Update") &&
           entry[u"fieldsType"] == "FieldsV1" && isWellFormed(entry[u"fieldsV1"].toObject());
}

/// Appends the owner if it is new.
Owner &ownerOf(
    Owners &owners, const QString &manager, bool applies, bool status, const QString &other = {})
{
    const QString subresource = status && other.isEmpty() ? QStringLiteral("status") : other;
    const auto found = std::ranges::find_if(owners, [&](const Owner &owner) {
        return owner.manager == manager && owner.applies == applies &&
               owner.subresource == subresource;
    });
    return found != owners.end() ? *found
                                 : owners.emplace_back(Owner{manager, applies, subresource});
}

void sortOwners(Owners &owners)
{
    std::erase_if(owners, [](const Owner &owner) { return owner.fields.isEmpty(); });
    std::ranges::sort(owners, [](const Owner &a, const Owner &b) {
        return std::tie(b.applies, a.time, a.manager, a.subresource) <
               std::tie(a.applies, b.time, b.manager, b.subresource);
    });
}

void mergeOldestUpdates(Owners &owners)
{
    qsizetype excess = std::ranges::count(owners, false, &Owner::applies) - kMaxUpdateManagers;
    if (excess <= 0)
        return;
    Owner merged{QStringLiteral("ancient-changes")};
    for (Owner &owner : owners) {
        if (!owner.applies && (excess-- >= 0 || owner.manager == merged.manager)) {
            merged.fields = unite(merged.fields, std::exchange(owner.fields, {}));
            merged.time = owner.time;
        }
    }
    owners.push_back(merged);
    sortOwners(owners);
}

void writeOwners(const TypeInfo &type, QJsonObject &object, Owners owners)
{
    sortOwners(owners);
    mergeOldestUpdates(owners);
    QJsonArray entries;
    for (const Owner &owner : owners) {
        QJsonObject entry;
        const auto add = [&entry](QStringView name, const QString &value) {
            if (!value.isEmpty())
                entry.insert(name, value);
        };
        add(u"apiVersion", type.apiVersion);
        add(u"fieldsType", QStringLiteral("FieldsV1"));
        entry.insert(u"fieldsV1", owner.fields);
        add(u"manager", owner.manager);
        add(u"operation", owner.applies ? QStringLiteral("Apply") : QStringLiteral("Update"));
        add(u"subresource", owner.subresource);
        add(u"time", owner.time);
        entries.append(entry);
    }
    setAt(object, kManagedFields, entries.isEmpty() ? QJsonValue::Undefined : QJsonValue(entries));
}

/// Removes the part that a write to this endpoint cannot change.
QJsonObject writablePart(const TypeInfo &type, QJsonObject object, bool status)
{
    if (type.hasStatus)
        object.remove(status ? u"spec" : u"status");
    return object;
}

/// Also removes the fields that identify the object or that the server sets; they have no owner.
QJsonObject ownablePart(const TypeInfo &type, const QJsonObject &object, bool status)
{
    QJsonObject result = writablePart(type, object, status);
    result.remove(u"apiVersion");
    result.remove(u"kind");
    const QJsonObject given = result.take(u"metadata").toObject();
    QJsonObject metadata;
    for (const QStringView name :
         {u"annotations", u"finalizers", u"generateName", u"labels", u"ownerReferences"}) {
        if (const QJsonValue value = given.value(name); !value.isUndefined())
            metadata.insert(name, value);
    }
    if (!metadata.isEmpty())
        result.insert(u"metadata", metadata);
    return result;
}

Difference
ownableDifference(const TypeInfo &type, const QJsonObject &a, const QJsonObject &b, bool status)
{
    return compare(type, ownablePart(type, a, status), ownablePart(type, b, status));
}

Error applyConflictError(const TypeInfo &type, const Owners &conflicts)
{
    QJsonArray causes;
    QStringList lines;
    qsizetype count = 0;
    for (const Owner &owner : conflicts) {
        QString manager = u'"' + owner.manager + u'"';
        if (!owner.subresource.isEmpty())
            manager += " with subresource \"" + owner.subresource + u'"';
        if (!owner.applies)
            manager += " using " + type.apiVersion;
        lines.append("conflicts with " + manager + u':');
        for (const QString &path : pathsOf(owner.fields)) {
            if (++count > kMaxReportedConflicts)
                continue;
            lines.append("- " + path);
            causes.append(QJsonObject{
                {"reason", "FieldManagerConflict"},
                {"message", "conflict with " + manager},
                {"field", path}});
        }
    }
    const QJsonObject first = causes.first().toObject();
    const QString message =
        count == 1 ? "1 conflict: " + stringAt(first, "message") + ": " + stringAt(first, "field")
                   : QString::number(count) + " conflicts: " + lines.join(u'\n');
    return statusError(409, "Conflict", "Apply failed with " + message, {{"causes", causes}});
}

QJsonValue lastAppliedOf(const QJsonObject &object)
{
    return objectAt(object, "metadata.annotations").value(kLastApplied);
}

/// The fields that still have the value of the last client-side `kubectl apply`. A server-side
/// apply by kubectl takes them over without a conflict.
FieldSet clientSideFields(const TypeInfo &type, const QJsonObject &current)
{
    const auto last = parseJsonObject(lastAppliedOf(current).toString().toUtf8())
                          .and_then([&type](const QJsonObject &object) {
                              return conformConfiguration(type, object);
                          });
    if (!last)
        return {};
    const Difference drift = compare(type, *last, current);
    const FieldSet claimed = claimedBy(type, *last).value_or(FieldSet());
    return subtract(claimed, unite(drift.changed, drift.removed));
}

/// Keeps the annotation current, so that a later client-side apply computes the right patch.
void updateLastApplied(QJsonObject &object, QJsonObject configuration)
{
    const QString key = kLastApplied.toString();
    if (!lastAppliedOf(configuration).isUndefined())
        setEntry(configuration, "metadata.annotations", key, QJsonValue::Undefined);
    const QByteArray text = toCompactJson(configuration) + '\n';
    setEntry(
        object, "metadata.annotations", key,
        text.size() < kMaxLastAppliedBytes ? QJsonValue(QString::fromUtf8(text))
                                           : QJsonValue::Undefined);
}

/// Takes the changed and removed fields away from the other owners, and returns what each of them
/// lost through a change, except for the fields in `tolerated`.
Owners takeOver(
    Owners &owners, const Owner &applier, const Difference &difference, const FieldSet &tolerated)
{
    const FieldSet contested = subtract(difference.changed, tolerated);
    Owners conflicts;
    for (Owner &owner : owners) {
        if (&owner == &applier)
            continue;
        Owner conflict = owner;
        conflict.fields = intersect(owner.fields, contested);
        if (!conflict.fields.isEmpty())
            conflicts.push_back(conflict);
        owner.fields = subtract(subtract(owner.fields, difference.changed), difference.removed);
    }
    std::ranges::stable_sort(conflicts, {}, &Owner::manager);
    return conflicts;
}

} // namespace

Result<QJsonObject> serverSideApply(
    const TypeInfo &type, const QJsonObject &current, const QJsonObject &configuration,
    const FieldManager &manager, bool force)
{
    if (!arrayAt(configuration, kManagedFields).isEmpty())
        return fail(badRequestError("metadata.managedFields must be nil"));
    QD_TRY_ASSIGN(
        applied, conformConfiguration(type, writablePart(type, configuration, manager.status)));
    QD_TRY_ASSIGN(claimed, claimedBy(type, ownablePart(type, *applied, manager.status)));

    Owners owners = readOwners(arrayAt(current, kManagedFields));
    if (owners.empty() && !current.isEmpty()) {
        ownerOf(owners, "before-first-apply", false, false).fields =
            ownableDifference(type, {}, current, false).changed;
    }
    Owner &applier = ownerOf(owners, manager.name, true, manager.status);
    const FieldSet previous = std::exchange(applier.fields, *claimed);
    FieldSet owned{{"f:metadata", QJsonObject()}};
    for (const Owner &owner : owners)
        owned = unite(owned, owner.fields);
    const QJsonObject merged =
        prune(type, mergeConfiguration(type, current, *applied), previous, owned);

    const bool migrates = manager.name == u"kubectl" && lastAppliedOf(current).isString();
    const Owners conflicts = takeOver(
        owners, applier, ownableDifference(type, current, merged, manager.status),
        migrates ? clientSideFields(type, current) : FieldSet());
    if (!conflicts.empty() && !force)
        return fail(applyConflictError(type, conflicts));

    QD_TRY_ASSIGN(conformed, conform(type, merged));
    QJsonObject result = conformed->object;
    applyDefaults(type, result);
    if (migrates && !manager.status && lastAppliedOf(result).isString())
        updateLastApplied(result, configuration);
    if (result == current && previous == *claimed)
        return current;
    applier.time = manager.time;
    writeOwners(type, result, std::move(owners));
    return result;
}

void recordUpdate(
    const TypeInfo &type, const QJsonObject &before, QJsonObject &after,
    const FieldManager &manager)
{
    // A client may rewrite the entries, or clear them by sending one empty entry.
    QJsonArray entries = arrayAt(before, kManagedFields);
    const QJsonArray sent = arrayAt(after, kManagedFields);
    bool rewrite = sent != entries;
    if (rewrite && !manager.status && !sent.isEmpty() && sent.size() <= kMaxSentManagers) {
        if (sent.size() == 1 && sent.first().toObject().isEmpty())
            entries = {};
        else if (std::all_of(sent.begin(), sent.end(), isValidEntry))
            entries = sent;
    }
    Owners owners = readOwners(entries);
    // An existing object without entries is not tracked until its first apply.
    if (before.isEmpty() || !owners.empty()) {
        const Difference difference = ownableDifference(type, before, after, manager.status);
        const FieldSet touched = unite(difference.changed, difference.removed);
        rewrite |= !touched.isEmpty();
        for (Owner &owner : owners)
            owner.fields = subtract(owner.fields, touched);
        if (!difference.changed.isEmpty()) {
            Owner &updater =
                ownerOf(owners, manager.name, false, manager.status, manager.subresource);
            updater.fields = unite(updater.fields, difference.changed);
            updater.time = manager.time;
        }
    }
    if (rewrite)
        writeOwners(type, after, std::move(owners));
}

} // namespace qd::kube::schema
