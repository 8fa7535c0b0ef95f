// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/patch.h"

#include "agent/kube/schema/schema.h"
#include "shared/base/json_text.h"
#include "shared/formats/kube/status.h"

#include <QSet>
#include <algorithm>

namespace qd::kube::schema {
namespace {

constexpr QStringView kPatchDirective = u"$patch";
constexpr QStringView kRetainKeys = u"$retainKeys";
constexpr QStringView kDeleteFromList = u"$deleteFromPrimitiveList/";
constexpr QStringView kSetElementOrder = u"$setElementOrder/";

/// RFC 7386.
QJsonValue mergePatch(const QJsonValue &current, const QJsonValue &patch)
{
    if (!patch.isObject())
        return patch.isNull() ? QJsonValue::Undefined : patch;
    Entries entries = toEntries(current.toObject());
    const QJsonObject changes = patch.toObject();
    for (auto it = changes.begin(); it != changes.end(); ++it) {
        QJsonValue &entry = entries[it.key()];
        entry = mergePatch(entry, *it);
    }
    return fromEntries(entries);
}

QString mergeKeyOf(const QJsonValue &item, const QString &mergeKey)
{
    return jsonText(mergeKey.isEmpty() ? item : item[mergeKey]);
}

QHash<QString, qsizetype> firstPositions(const QJsonArray &items, const QString &mergeKey)
{
    QHash<QString, qsizetype> positions;
    for (qsizetype i = items.size() - 1; i >= 0; --i)
        positions.insert(mergeKeyOf(items[i], mergeKey), i);
    return positions;
}

/// Sorts the items that `order` names. Each other item goes before the first of them that followed
/// it in `original`.
QJsonArray reorder(
    const QJsonArray &items, const QJsonArray &order, const QJsonArray &original,
    const QString &mergeKey)
{
    struct Item {
        QJsonValue value;
        qsizetype rank;
        qsizetype originalPosition;
    };
    const auto ranks = firstPositions(order, mergeKey);
    const auto positions = firstPositions(original, mergeKey);
    std::vector<Item> named;
    std::vector<Item> others;
    for (const auto &value : items) {
        const QString key = mergeKeyOf(value, mergeKey);
        (ranks.contains(key) ? named : others)
            .push_back({value, ranks.value(key), positions.value(key, -1)});
    }
    std::ranges::stable_sort(named, {}, &Item::rank);
    QJsonArray result;
    auto other = others.begin();
    for (const Item &item : named) {
        for (; other != others.end() && other->originalPosition < item.originalPosition; ++other)
            result.append(other->value);
        result.append(item.value);
    }
    for (; other != others.end(); ++other)
        result.append(other->value);
    return result;
}

QJsonArray withoutItems(const QJsonArray &items, const QJsonArray &removed, const QString &mergeKey)
{
    const auto keys = firstPositions(removed, mergeKey);
    QJsonArray result;
    for (const auto &item : items) {
        if (!keys.contains(mergeKeyOf(item, mergeKey)))
            result.append(item);
    }
    return result;
}

class StrategicMerger {
public:
    const QString &error() const { return m_error; }

    /// `message` is null for a map and for an unknown field.
    QJsonObject object(const Message *message, const QJsonObject &current, QJsonObject patch)
    {
        if (const QJsonValue directive = patch.take(kPatchDirective); !directive.isUndefined()) {
            if (directive == "replace")
                return object(message, {}, patch);
            if (directive != "delete")
                m_error = "unknown patch type: " + jsonText(directive);
            return {};
        }
        if (!spend(current.size() + patch.size()))
            return {};
        Entries entries = toEntries(current);
        if (const QJsonValue keys = patch.take(kRetainKeys); !keys.isUndefined())
            retain(entries, keys, patch);
        for (auto it = patch.constBegin(); it != patch.constEnd(); ++it) {
            const QString name = it.key();
            if (!name.startsWith(kDeleteFromList) && !name.startsWith(kSetElementOrder))
                entries[name] = value(message ? message->find(name) : nullptr, entries[name], *it);
        }
        for (auto it = patch.constBegin(); it != patch.constEnd(); ++it) {
            const bool deletes = it.key().startsWith(kDeleteFromList);
            if (!deletes && !it.key().startsWith(kSetElementOrder))
                continue;
            const QString name = it.key().section(u'/', 1);
            const Field *field = message ? message->find(name) : nullptr;
            const auto entry = entries.find(name);
            if (!it->isArray())
                m_error = "invalid patch format of " + it.key();
            if (!field || entry == entries.end() || !entry->second.isArray())
                continue;
            const QJsonArray items = entry->second.toArray();
            spend(items.size());
            entry->second =
                deletes ? withoutItems(items, it->toArray(), {})
                        : reorder(items, it->toArray(), current[name].toArray(), field->mergeKey);
        }
        return fromEntries(entries);
    }

private:
    /// A patch that names one list item many times could otherwise take quadratic time.
    bool spend(qsizetype values)
    {
        m_visited += values;
        if (m_visited > kMaxStrategicMergeValues)
            m_error = QStringLiteral("the patch merges more than %1 values")
                          .arg(kMaxStrategicMergeValues);
        return m_error.isEmpty();
    }

    void retain(Entries &entries, const QJsonValue &keys, const QJsonObject &patch)
    {
        QSet<QString> retained;
        for (const auto &key : keys.toArray())
            retained.insert(key.toString());
        bool isValid = keys.isArray();
        for (auto it = patch.begin(); it != patch.end(); ++it)
            isValid &= it->isNull() || it.key().startsWith(u'$') || retained.contains(it.key());
        if (!isValid)
            m_error = "invalid patch format of retainKeys";
        std::erase_if(entries, [&](const auto &entry) { return !retained.contains(entry.first); });
    }

    QJsonValue value(const Field *field, const QJsonValue &current, const QJsonValue &patch)
    {
        if (patch.isNull() || (!current.isObject() && patch[kPatchDirective] == "delete"))
            return QJsonValue::Undefined;
        if (patch.isObject())
            return object(field ? field->message : nullptr, current.toObject(), patch.toObject());
        if (patch.isArray() && field && field->merge)
            return list(*field, current.toArray(), patch.toArray());
        return patch;
    }

    QJsonArray list(const Field &field, const QJsonArray &current, const QJsonArray &patch)
    {
        if (!spend(current.size() + patch.size()))
            return {};
        QJsonArray changes;
        QJsonArray deletions;
        bool replaces = false;
        for (const QJsonValue item : patch) {
            const QJsonValue directive = item[kPatchDirective];
            if (directive == "replace") {
                replaces = true;
            } else if (!field.mergeKey.isEmpty() && item[field.mergeKey].isUndefined()) {
                m_error = "an item of " + field.name +
                          " does not contain declared merge key: " + field.mergeKey;
            } else {
                (directive == "delete" ? deletions : changes).append(item);
            }
        }
        if (replaces)
            return changes;
        QJsonArray items = withoutItems(current, deletions, field.mergeKey);
        const QJsonArray kept = items;
        auto positions = firstPositions(items, field.mergeKey);
        for (const QJsonValue item : std::as_const(changes)) {
            const QString key = mergeKeyOf(item, field.mergeKey);
            // In a new list, items with equal keys stay apart: one port can be TCP and UDP.
            if (const qsizetype at = positions.value(key, -1); at >= 0) {
                items.replace(at, element(field, items.at(at), item));
            } else {
                if (field.mergeKey.isEmpty() || !current.isEmpty())
                    positions.insert(key, items.size());
                items.append(element(field, {}, item));
            }
        }
        return current.isEmpty() ? items : reorder(items, changes, kept, field.mergeKey);
    }

    QJsonValue element(const Field &field, const QJsonValue &current, const QJsonValue &patch)
    {
        return patch.isObject() ? object(field.message, current.toObject(), patch.toObject())
                                : patch;
    }

    QString m_error;
    qsizetype m_visited = 0;
};

} // namespace

Result<QJsonValue> parseJsonValue(const QByteArray &text)
{
    QD_TRY_ASSIGN(wrapper, parseJsonObject(R"({"":)" + text + '}'));
    if (wrapper->size() != 1)
        return fail(code::badInput, "expected one JSON value");
    return wrapper->value(u"");
}

QString jsonText(const QJsonValue &value)
{
    return QString::fromUtf8(compactJson(value));
}

Entries toEntries(const QJsonObject &object)
{
    Entries entries;
    for (auto it = object.begin(); it != object.end(); ++it)
        entries.emplace_hint(entries.end(), it.key(), *it);
    return entries;
}

QJsonObject fromEntries(const Entries &entries)
{
    QJsonObject object;
    for (const auto &[key, value] : entries) {
        if (!value.isUndefined())
            object.insert(key, value);
    }
    return object;
}

Result<QJsonObject>
applyPatch(Kind kind, PatchType type, const QJsonObject &current, const QJsonValue &patch)
{
    if (type == PatchType::Json) {
        if (!patch.isArray())
            return fail(badRequestError("a JSON patch must be an array of operations"));
        return applyJsonPatch(current, patch.toArray());
    }
    if (!patch.isObject())
        return fail(badRequestError("a merge patch must be an object"));
    if (type == PatchType::Merge)
        return mergePatch(current, patch).toObject();
    if (resourceOf(kind).has(Resource::Custom))
        return fail(statusError(
            415, "UnsupportedMediaType",
            "a custom resource accepts a JSON patch, a merge patch or an apply, but no strategic "
            "merge patch"));
    StrategicMerger merger;
    const QJsonObject result = merger.object(&messageOf(kind), current, patch.toObject());
    if (!merger.error().isEmpty())
        return fail(badRequestError(merger.error().left(300)));
    return result;
}

} // namespace qd::kube::schema
