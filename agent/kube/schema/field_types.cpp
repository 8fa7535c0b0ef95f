// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/field_types.h"

#include "agent/kube/schema/table.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::schema {
namespace {

QJsonObject withFieldTypes(QJsonObject schema, const Message &message)
{
    QJsonObject properties = objectAt(schema, "properties");
    for (const Field *field : message.fields) {
        QJsonObject item;
        if (field->message)
            item = withFieldTypes({}, *field->message);
        else if (field->type < Type::Quantity)
            item.insert(
                u"type", field->type == Type::Bool    ? "boolean"
                         : field->type <= Type::Int64 ? "integer"
                                                      : "string");
        if (field->shape == Shape::List)
            item = {{"type", "array"}, {"items", item}};
        else if (field->shape == Shape::Map)
            item = {{"type", "object"}, {"additionalProperties", item}};
        properties.insert(field->name, item);
    }
    schema.insert(u"type", "object");
    schema.insert(u"properties", properties);
    return schema;
}

} // namespace

QJsonObject fieldTypesOf(const TypeInfo &type)
{
    return withFieldTypes(type.custom.value_or(QJsonObject()), messageOf(type.kind));
}

} // namespace qd::kube::schema
