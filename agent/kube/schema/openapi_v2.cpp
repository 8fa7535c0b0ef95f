// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/openapi_v2.h"

#include "shared/base/json_text.h"
#include "shared/formats/kube/json.h"

#include <QtEndian>

namespace qd::kube::schema {
namespace {

enum class KeywordType { Text, Flag, Count, Real };
struct ScalarKeyword {
    int number; ///< in the message Schema
    KeywordType type;
};

std::optional<ScalarKeyword> scalarKeyword(const QString &name, const QJsonValue &value)
{
    using enum KeywordType;
    static const QHash<QString, ScalarKeyword> all{
        {"format", {2, Text}},          {"title", {3, Text}},
        {"description", {4, Text}},     {"multipleOf", {6, Real}},
        {"maximum", {7, Real}},         {"exclusiveMaximum", {8, Flag}},
        {"minimum", {9, Real}},         {"exclusiveMinimum", {10, Flag}},
        {"maxLength", {11, Count}},     {"minLength", {12, Count}},
        {"pattern", {13, Text}},        {"maxItems", {14, Count}},
        {"minItems", {15, Count}},      {"uniqueItems", {16, Flag}},
        {"maxProperties", {17, Count}}, {"minProperties", {18, Count}}};
    const auto found = all.constFind(name);
    if (found == all.cend())
        return std::nullopt;
    const std::array fits{
        value.isString(), value.isBool(), value.toInteger(-1) >= 0, value.isDouble()};
    return fits.at(size_t(found->type)) ? std::optional(*found) : std::nullopt;
}

QByteArray encodedVarint(quint64 value)
{
    QByteArray bytes;
    for (; value >= 0x80; value >>= 7)
        bytes += char(value | 0x80);
    return bytes + char(value);
}

QByteArray numberField(int number, quint64 value)
{
    return encodedVarint(quint64(number) << 3) + encodedVarint(value);
}

QByteArray bytesField(int number, const QByteArray &bytes)
{
    return encodedVarint(quint64(number) << 3 | 2) + encodedVarint(quint64(bytes.size())) + bytes;
}

QByteArray textField(int number, const QJsonValue &text)
{
    return text.isString() ? bytesField(number, text.toString().toUtf8()) : QByteArray();
}

QByteArray textsField(int number, const QJsonValue &texts)
{
    QByteArray bytes;
    for (const QJsonValue text : texts.toArray())
        bytes += textField(number, text);
    return bytes;
}

QByteArray namedField(int number, const QString &name, const QByteArray &value)
{
    return bytesField(number, textField(1, name) + bytesField(2, value));
}

/// The message Any holds YAML, of which JSON is a subset.
QByteArray anyMessage(const QJsonValue &value)
{
    return bytesField(2, compactJson(value));
}

QByteArray extensionFields(int number, const QJsonObject &object)
{
    QByteArray bytes;
    for (auto it = object.begin(); it != object.end(); ++it) {
        if (it.key().startsWith(u"x-"))
            bytes += namedField(number, it.key(), anyMessage(*it));
    }
    return bytes;
}

QByteArray keywordField(ScalarKeyword keyword, const QJsonValue &value)
{
    if (keyword.type == KeywordType::Text)
        return textField(keyword.number, value);
    if (keyword.type != KeywordType::Real)
        return numberField(keyword.number, quint64(value.toInteger(value.toBool() ? 1 : 0)));
    QByteArray bytes(sizeof(double), '\0');
    qToLittleEndian(value.toDouble(), bytes.data());
    return encodedVarint(quint64(keyword.number) << 3 | 1) + bytes;
}

QByteArray schemaMessage(const QJsonObject &schema)
{
    QByteArray bytes = textField(1, schema[u"$ref"]) + textsField(19, schema[u"required"]);
    for (auto it = schema.begin(); it != schema.end(); ++it) {
        if (const auto keyword = scalarKeyword(it.key(), *it))
            bytes += keywordField(*keyword, *it);
    }
    for (const QJsonValue value : arrayAt(schema, "enum"))
        bytes += bytesField(20, anyMessage(value));
    if (const QJsonValue values = schema[u"additionalProperties"]; !values.isUndefined())
        bytes += bytesField(
            21, values.isBool() ? numberField(2, values.toBool() ? 1 : 0)
                                : bytesField(1, schemaMessage(values.toObject())));
    if (schema.contains(u"type"))
        bytes += bytesField(22, textField(1, schema[u"type"]));
    if (schema.contains(u"items"))
        bytes += bytesField(23, bytesField(1, schemaMessage(objectAt(schema, "items"))));
    const QJsonObject properties = objectAt(schema, "properties");
    QByteArray entries;
    for (auto it = properties.begin(); it != properties.end(); ++it)
        entries += protobufDefinition(it.key(), it->toObject());
    if (!entries.isEmpty())
        bytes += bytesField(25, entries);
    return bytes + extensionFields(31, schema);
}

QByteArray parameterFields(int number, const QJsonObject &owner)
{
    QByteArray bytes;
    for (const QJsonObject &each : objectsAt(owner, "parameters")) {
        const QString place = stringAt(each, "in");
        const QByteArray common = textField(2, place) + textField(4, each[u"name"]);
        QByteArray parameter;
        if (place == u"body")
            parameter = bytesField(
                1, textField(2, each[u"name"]) + textField(3, place) + numberField(4, 1) +
                       bytesField(5, schemaMessage(objectAt(each, "schema"))));
        else if (place == u"path")
            parameter = bytesField(
                2, bytesField(4, numberField(1, 1) + common + textField(5, each[u"type"])));
        else
            parameter = bytesField(2, bytesField(3, common + textField(6, each[u"type"])));
        bytes += bytesField(number, bytesField(1, parameter));
    }
    return bytes;
}

QByteArray operationMessage(const QJsonObject &operation)
{
    const QJsonObject responses = objectAt(operation, "responses");
    QByteArray entries;
    for (auto it = responses.begin(); it != responses.end(); ++it) {
        const QJsonObject response = it->toObject();
        QByteArray bytes = textField(1, response[u"description"]);
        if (response.contains(u"schema"))
            bytes += bytesField(2, bytesField(1, schemaMessage(objectAt(response, "schema"))));
        entries += namedField(1, it.key(), bytesField(1, bytes));
    }
    return textsField(7, operation[u"consumes"]) + parameterFields(8, operation) +
           bytesField(9, entries) + extensionFields(13, operation);
}

void addV2Properties(
    QJsonObject &schema, const QJsonObject &structural, const QJsonObject &resourceFields)
{
    const QJsonObject given = objectAt(structural, "properties");
    QJsonObject properties;
    for (auto it = given.begin(); it != given.end(); ++it)
        properties.insert(it.key(), toV2Schema(it->toObject(), resourceFields));
    if (boolAt(structural, "x-kubernetes-embedded-resource")) {
        for (auto it = resourceFields.begin(); it != resourceFields.end(); ++it)
            properties.insert(it.key(), *it);
    }
    if (!properties.isEmpty())
        schema.insert(u"properties", properties);
    const QJsonValue values = structural[u"additionalProperties"];
    if (values.isObject())
        schema.insert(u"additionalProperties", toV2Schema(values.toObject(), resourceFields));
    else if (values.isBool())
        schema.insert(u"additionalProperties", values);
    QStringList required = stringsAt(structural, "required");
    required.removeIf([&](const QString &name) {
        const QJsonObject field = (given.contains(name) ? given[name] : values).toObject();
        return boolAt(field, "nullable") || field.contains(u"default");
    });
    if (!required.isEmpty())
        schema.insert(u"required", QJsonArray::fromStringList(required));
}

} // namespace

QJsonObject toV2Schema(const QJsonObject &structural, const QJsonObject &resourceFields)
{
    QJsonObject schema;
    for (auto it = structural.begin(); it != structural.end(); ++it) {
        const QString key = it.key();
        if (scalarKeyword(key, *it) || (key == u"enum" && it->isArray()) ||
            (key.startsWith(u"x-kubernetes-") && key != u"x-kubernetes-group-version-kind"))
            schema.insert(key, *it);
    }
    static const QStringList types{"array", "boolean", "integer", "number", "object", "string"};
    const QString type = stringAt(structural, "type");
    if (!types.contains(type) || boolAt(structural, "nullable") ||
        boolAt(structural, "x-kubernetes-preserve-unknown-fields"))
        return schema;
    schema.insert(u"type", type);
    if (type == u"array")
        schema.insert(u"items", toV2Schema(objectAt(structural, "items"), resourceFields));
    else if (type == u"object")
        addV2Properties(schema, structural, resourceFields);
    return schema;
}

QByteArray protobufPath(const QString &path, const QJsonObject &item)
{
    constexpr std::pair<const char *, int> methods[] = {
        {"get", 2}, {"put", 3}, {"post", 4}, {"delete", 5}, {"patch", 8}};
    QByteArray bytes;
    for (const auto &[method, number] : methods) {
        if (const QJsonObject operation = objectAt(item, method); !operation.isEmpty())
            bytes += bytesField(number, operationMessage(operation));
    }
    return namedField(2, path, bytes + parameterFields(9, item));
}

QByteArray protobufDefinition(const QString &name, const QJsonObject &schema)
{
    return namedField(1, name, schemaMessage(schema));
}

QByteArray
protobufDocument(const QJsonObject &info, const QByteArray &paths, const QByteArray &definitions)
{
    return textField(1, "2.0") +
           bytesField(2, textField(1, info[u"title"]) + textField(2, info[u"version"])) +
           bytesField(8, paths) + bytesField(9, definitions);
}

} // namespace qd::kube::schema
