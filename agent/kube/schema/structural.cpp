// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/structural.h"

#include "shared/base/json_text.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::schema {
namespace {

struct DefaultBudget {
    qsizetype bytes = kMaxDefaultBytes;
    /// Pruning has bounded the steps for the object's own values, but not those for the defaults.
    qsizetype steps = 2 * kMaxSchemaSteps;
};

QJsonValue defaultedValue(const QJsonObject &schema, const QJsonValue &value, DefaultBudget &left)
{
    if (value.isArray() && schema.contains(u"items")) {
        QJsonArray items;
        for (const QJsonValue item : value.toArray())
            items.append(defaultedValue(objectAt(schema, "items"), item, left));
        return items;
    }
    if (!value.isObject() || schema.isEmpty())
        return value;
    QJsonObject object = value.toObject();
    const QJsonObject properties = objectAt(schema, "properties");
    for (auto it = properties.begin(); it != properties.end() && left.bytes > 0 && --left.steps > 0;
         ++it) {
        const QJsonValue fallback = it->toObject().value(u"default");
        if (!fallback.isUndefined() && !fallback.isNull() && !object.contains(it.key())) {
            object.insert(it.key(), fallback);
            left.bytes -= it.key().size() + compactJson(fallback).size();
        }
    }
    for (auto it = object.begin(); it != object.end() && --left.steps > 0; ++it) {
        if (it->isObject() || it->isArray())
            *it = defaultedValue(propertySchema(schema, it.key()), *it, left);
    }
    return object;
}

} // namespace

QJsonObject propertySchema(const QJsonObject &schema, const QString &name)
{
    const QJsonValue property = schema.value(u"properties").toObject().value(name);
    return (property.isObject() ? property : schema.value(u"additionalProperties")).toObject();
}

QJsonValue itemIdentity(const QJsonObject &listSchema, const QJsonValue &item)
{
    if (stringAt(listSchema, "x-kubernetes-list-type") != u"map")
        return item;
    QJsonObject key;
    for (const QString &name : stringsAt(listSchema, "x-kubernetes-list-map-keys"))
        key.insert(
            name, item[name].isUndefined()
                      ? propertySchema(objectAt(listSchema, "items"), name).value(u"default")
                      : item[name]);
    return key;
}

QJsonObject withCustomDefaults(const QJsonObject &schema, const QJsonObject &object)
{
    DefaultBudget budget;
    QJsonObject result = defaultedValue(schema, object, budget).toObject();
    result.insert(u"metadata", object.value(u"metadata"));
    return result;
}

} // namespace qd::kube::schema
