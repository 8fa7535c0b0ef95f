// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/field_set.h"

#include "agent/kube/schema/patch.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QSet>

namespace qd::kube::schema {
namespace {

constexpr QStringView kSelf = u".";
constexpr QStringView kFieldStep = u"f:";

/// Visits the keys of both objects in order. A missing value is undefined.
template <class Visit>
void zipObjects(const QJsonObject &a, const QJsonObject &b, const Visit &visit)
{
    const QJsonValue none = QJsonValue::Undefined;
    for (auto x = a.begin(), y = b.begin(); x != a.end() || y != b.end();) {
        const QString left = x != a.end() ? x.key() : QString();
        const QString right = y != b.end() ? y.key() : QString();
        const int order = x == a.end() ? 1 : y == b.end() ? -1 : left.compare(right);
        visit(
            order <= 0 ? left : right, order <= 0 ? QJsonValue(*x) : none,
            order >= 0 ? QJsonValue(*y) : none);
        x += order <= 0 ? 1 : 0;
        y += order >= 0 ? 1 : 0;
    }
}

bool isMember(const QJsonValue &node)
{
    const QJsonObject children = node.toObject();
    return node.isObject() && (children.isEmpty() || children.contains(kSelf));
}

void addNode(FieldSet &parent, const QString &step, bool member, FieldSet children)
{
    if (member && !children.isEmpty())
        children.insert(kSelf, QJsonObject());
    if (member || !children.isEmpty())
        parent.insert(step, children);
}

FieldSet combine(const FieldSet &a, const FieldSet &b, bool (*includes)(bool, bool))
{
    FieldSet result;
    zipObjects(a, b, [&](const QString &step, const QJsonValue &x, const QJsonValue &y) {
        if (step == kSelf)
            return;
        if (x.isObject() && y.isObject()) {
            addNode(
                result, step, includes(isMember(x), isMember(y)),
                combine(x.toObject(), y.toObject(), includes));
        } else if (includes(x.isObject(), y.isObject())) {
            result.insert(step, x.isObject() ? x : y);
        }
    });
    return result;
}

/// A position in the schema: a whole field, or one element of it.
struct Place {
    const Message *message = nullptr;  ///< set for a message whose fields have separate owners
    const Field *collection = nullptr; ///< set for such a list or map

    bool isAtomic() const { return !message && !collection; }
    bool isList() const { return collection && collection->shape == Shape::List; }
    const Field *list() const { return isList() ? collection : nullptr; }
    const Field *field(const QString &name) const
    {
        return message ? message->find(name) : nullptr;
    }
};

Place elementPlace(const Field *field)
{
    const bool isGranular = field && field->message && !field->message->atomic;
    return {isGranular ? field->message : nullptr};
}

Place fieldPlace(const Field *field)
{
    if (!field || field->atomic)
        return {};
    if (field->shape == Shape::Single)
        return elementPlace(field);
    const bool isGranular = field->shape == Shape::Map || field->set || !field->keys.isEmpty();
    return {nullptr, isGranular ? field : nullptr};
}

/// A key that the item lacks takes its default, as the protocol of a port does.
QString stepOf(const Field &list, const QJsonValue &item)
{
    if (list.set)
        return "v:" + jsonText(item);
    QJsonObject key;
    for (const QString &name : list.keys)
        key.insert(
            name, item[name].isUndefined() ? list.message->find(name)->defaultValue : item[name]);
    return "k:" + QString::fromUtf8(toCompactJson(key));
}

/// The items of a list by their steps. Of items with equal keys, the last one counts.
QJsonObject itemsByStep(const Field &list, const QJsonValue &items)
{
    Entries entries;
    for (const QJsonValue item : items.toArray())
        entries[stepOf(list, item)] = item;
    return fromEntries(entries);
}

/// The value that an absent field is equivalent to, within a message that exists.
QJsonValue valueOrUnset(const Field *field, const QJsonValue &value)
{
    if (!field || !(value.isUndefined() || field->omits(value)))
        return value;
    return field->keep && field->shape == Shape::List ? QJsonArray() : field->unsetValue;
}

Difference compareChildren(const Place &place, const QJsonValue &before, const QJsonValue &after)
{
    Difference result;
    const auto visit = [&](const QString &name, const QJsonValue &x, const QJsonValue &y) {
        const Field *field = place.field(name);
        const QJsonValue from = before.isUndefined() ? x : valueOrUnset(field, x);
        const QJsonValue to = after.isUndefined() || !y.isUndefined() ? y : valueOrUnset(field, y);
        if (from == to || (from.isUndefined() && field && field->omits(to)))
            return;
        const Place child = place.isList() ? elementPlace(place.collection) : fieldPlace(field);
        Difference below = child.isAtomic() ? Difference() : compareChildren(child, from, to);
        const QString step = place.isList() ? name : "f:" + name;
        const bool changed = !to.isUndefined() && (from.isUndefined() || child.isAtomic());
        addNode(result.changed, step, changed, std::move(below.changed));
        addNode(result.removed, step, to.isUndefined(), std::move(below.removed));
    };
    if (place.isList()) {
        const Field &list = *place.collection;
        zipObjects(itemsByStep(list, before), itemsByStep(list, after), visit);
    } else {
        zipObjects(before.toObject(), after.toObject(), visit);
    }
    return result;
}

FieldSet claimChildren(const Place &place, const QJsonValue &value, QString &error)
{
    FieldSet result;
    if (place.isAtomic())
        return result;
    const Field *list = place.list();
    const QJsonObject children = list ? itemsByStep(*list, value) : value.toObject();
    if (list && children.size() != value.toArray().size())
        error = list->name + ": duplicate entries for key [" + list->keys.join(u',') + u']';
    for (auto it = children.begin(); it != children.end(); ++it) {
        const QJsonValue child = *it;
        if (list) {
            if (it.key() == u"k:{}")
                error = list->name + ": an element omits key field " + list->keys.first();
            addNode(result, it.key(), true, claimChildren(elementPlace(list), child, error));
        } else {
            const Place below = fieldPlace(place.field(it.key()));
            const bool member = below.isAtomic() || child == QJsonValue(QJsonObject());
            addNode(result, "f:" + it.key(), member, claimChildren(below, child, error));
        }
    }
    return result;
}

QJsonValue mergeValue(const Place &place, const QJsonValue &live, const QJsonValue &applied);

/// The applied items keep their order. Each other item stays before the applied item that followed
/// it.
QJsonArray mergeItems(const Field &list, const QJsonArray &live, const QJsonArray &applied)
{
    QStringList appliedSteps;
    for (const QJsonValue item : applied)
        appliedSteps.append(stepOf(list, item));
    const QSet<QString> isApplied(appliedSteps.begin(), appliedSteps.end());
    QHash<QString, qsizetype> positions;
    QList<qsizetype> others;
    for (qsizetype i = 0; i < live.size(); ++i) {
        const QString step = stepOf(list, live[i]);
        if (!isApplied.contains(step))
            others.append(i);
        else if (!positions.contains(step))
            positions.insert(step, i);
    }
    // The position in the live list of each applied item, or else of the next one that has one.
    QList<qsizetype> limits(applied.size() + 1, live.size());
    for (qsizetype i = applied.size() - 1; i >= 0; --i)
        limits[i] = positions.value(appliedSteps[i], limits[i + 1]);
    QJsonArray result;
    for (qsizetype i = 0; i <= applied.size(); ++i) {
        while (!others.isEmpty() && others.first() < limits[i])
            result.append(live[others.takeFirst()]);
        if (i < applied.size()) {
            const QJsonValue old = live.at(positions.value(appliedSteps[i], -1));
            result.append(mergeValue(elementPlace(&list), old, applied[i]));
        }
    }
    return result;
}

QJsonValue mergeValue(const Place &place, const QJsonValue &live, const QJsonValue &applied)
{
    if (applied.isUndefined())
        return live;
    if (live.isUndefined() || place.isAtomic())
        return applied;
    if (const Field *list = place.list())
        return mergeItems(*list, live.toArray(), applied.toArray());
    QJsonObject result;
    zipObjects(
        live.toObject(), applied.toObject(),
        [&](const QString &name, const QJsonValue &x, const QJsonValue &y) {
            result.insert(name, mergeValue(fieldPlace(place.field(name)), x, y));
        });
    return result;
}

/// A field stays while anything below it is owned. A list item stays only while it is owned itself.
QJsonValue pruneValue(
    const Place &place, const QJsonValue &value, const FieldSet &previous, const FieldSet &owned)
{
    if (previous.isEmpty() || place.isAtomic())
        return value;
    if (const Field *list = place.list()) {
        QJsonArray items;
        for (const QJsonValue item : value.toArray()) {
            const QString step = stepOf(*list, item);
            if (!isMember(previous[step]) || isMember(owned[step])) {
                items.append(pruneValue(
                    elementPlace(place.collection), item, previous[step].toObject(),
                    owned[step].toObject()));
            }
        }
        return items;
    }
    QJsonObject result;
    const QJsonObject object = value.toObject();
    for (auto it = object.begin(); it != object.end(); ++it) {
        const QString step = "f:" + it.key();
        if (!previous.contains(step) || owned.contains(step)) {
            result.insert(
                it.key(), pruneValue(
                              fieldPlace(place.field(it.key())), *it, previous[step].toObject(),
                              owned[step].toObject()));
        }
    }
    return result;
}

QString describeStep(const QString &step)
{
    if (step.startsWith(kFieldStep))
        return u'.' + step.mid(2);
    if (step.startsWith(u'v'))
        return "[=" + step.mid(2) + u']';
    const QJsonObject key = parseJsonObject(step.mid(2).toUtf8()).value_or(QJsonObject());
    QStringList parts;
    for (auto it = key.begin(); it != key.end(); ++it)
        parts.append(it.key() + u'=' + jsonText(*it));
    return u'[' + parts.join(u',') + u']';
}

} // namespace

FieldSet unite(const FieldSet &a, const FieldSet &b)
{
    return combine(a, b, [](bool x, bool y) { return x || y; });
}

FieldSet intersect(const FieldSet &a, const FieldSet &b)
{
    return combine(a, b, [](bool x, bool y) { return x && y; });
}

FieldSet subtract(const FieldSet &a, const FieldSet &b)
{
    return b.isEmpty() ? a : combine(a, b, [](bool x, bool y) { return x && !y; });
}

bool isWellFormed(const FieldSet &set)
{
    for (auto it = set.begin(); it != set.end(); ++it) {
        const QString step = it.key();
        const bool isStep =
            step.size() >= 2 && step[1] == u':' && QStringView(u"fkv").contains(step[0]);
        if (!(isStep || step == kSelf) || !it->isObject() || !isWellFormed(it->toObject()))
            return false;
    }
    return true;
}

QStringList pathsOf(const FieldSet &set)
{
    QStringList paths;
    for (auto it = set.begin(); it != set.end(); ++it) {
        if (it.key() == kSelf)
            continue;
        const QString step = describeStep(it.key());
        if (isMember(*it))
            paths.append(step);
        for (const QString &below : pathsOf(it->toObject()))
            paths.append(step + below);
    }
    return paths;
}

Difference compare(const Message &message, const QJsonObject &before, const QJsonObject &after)
{
    return compareChildren({&message}, before, after);
}

Result<FieldSet> claimedBy(const Message &message, const QJsonObject &configuration)
{
    QString error;
    const FieldSet set = claimChildren({&message}, configuration, error);
    if (!error.isEmpty())
        return fail(badRequestError("failed to create typed patch object: " + error));
    return set;
}

QJsonObject mergeConfiguration(
    const Message &message, const QJsonObject &live, const QJsonObject &configuration)
{
    return mergeValue({&message}, live, configuration).toObject();
}

QJsonObject prune(
    const Message &message, const QJsonObject &object, const FieldSet &previous,
    const FieldSet &owned)
{
    return pruneValue({&message}, object, previous, owned).toObject();
}

} // namespace qd::kube::schema
