// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/cel/type.h"

#include "agent/kube/cel/library.h"
#include "shared/formats/kube/json.h"

namespace qd::kube::cel {
namespace {

constexpr qint64 kEstimatedRequestBytes = 3 << 20;

Tag tagOfSchema(const QJsonObject &schema)
{
    const QString type = stringAt(schema, "type");
    if (type.isEmpty() || boolAt(schema, "x-kubernetes-int-or-string"))
        return Tag::Dyn;
    if (type == u"object")
        return schema.value(u"additionalProperties").isObject() ? Tag::Map : Tag::Object;
    if (type == u"string") {
        const QString format = stringAt(schema, "format");
        if (format == u"date" || format == u"date-time")
            return Tag::Timestamp;
        return format == u"byte" ? Tag::Bytes : format == u"duration" ? Tag::Duration : Tag::String;
    }
    if (type == u"array")
        return Tag::List;
    return type == u"boolean" ? Tag::Bool : type == u"integer" ? Tag::Int : Tag::Double;
}

Type nestedTypeOf(const QJsonObject &schema, int size)
{
    Type type{size + 2 < kMaxTypeSize ? tagOfSchema(schema) : Tag::Dyn, {}, schema};
    if (type.tag == Tag::Map) {
        type.parameters.push_back({Tag::String});
        type.parameters.push_back(nestedTypeOf(objectAt(schema, "additionalProperties"), size + 2));
    } else if (type.tag == Tag::List) {
        type.parameters.push_back(nestedTypeOf(objectAt(schema, "items"), size + 1));
    }
    return type;
}

qint64 minJsonBytes(const QJsonObject &schema, Budget &budget)
{
    const Tag tag = tagOfSchema(schema);
    qint64 bytes = tag == Tag::Timestamp ? 21 : tag == Tag::Bool || tag == Tag::Duration ? 4 : 2;
    for (const QJsonValue name : arrayAt(schema, "required")) {
        if (!budget.spend(4 * kStepsPerItem))
            break;
        const QJsonObject property =
            objectAt(schema, "properties").value(name.toString()).toObject();
        if (!property.contains(u"default"))
            bytes += name.toString().size() + 4 + minJsonBytes(property, budget);
    }
    return bytes;
}

Value stringFromJson(const QString &text, Tag tag, Budget &budget)
{
    if (tag == Tag::Bytes)
        return makeText(tag, QString::fromLatin1(QByteArray::fromBase64(text.toLatin1())));
    if (tag != Tag::Duration && tag != Tag::Timestamp)
        return makeString(text);
    budget.spend(kParsingSteps + text.size());
    if (tag == Tag::Duration)
        return parseDuration(text, true);
    return parseTimestamp(text.size() == 10 ? QString(text + "T00:00:00Z") : text);
}

Value listFromJson(const QJsonArray &array, const QJsonObject &schema, Budget &budget)
{
    const QString listType = stringAt(schema, "x-kubernetes-list-type");
    const QJsonObject itemSchema = objectAt(schema, "items");
    Collection list{.isUnordered = listType == u"set" || listType == u"map"};
    for (const QString &name : stringsAt(schema, "x-kubernetes-list-map-keys"))
        list.keys.push_back(fromJson(name, {}, budget));
    for (qsizetype i = 0; i < array.size() && !budget.isExhausted(); ++i)
        list.items.push_back(fromJson(array[i], itemSchema, budget));
    return makeCollection(Tag::List, std::move(list));
}

Value mapFromJson(const QJsonObject &object, const QJsonObject &schema, Budget &budget)
{
    Collection map{.isObject = tagOfSchema(schema) == Tag::Object};
    const QJsonObject inner =
        objectAt(schema, map.isObject ? "properties" : "additionalProperties");
    for (auto it = object.begin(); it != object.end() && budget.spend(kStepsPerItem); ++it) {
        if (map.isObject && it->isNull())
            continue;
        const QString key = it.key();
        map.keys.push_back(makeString(key));
        map.items.push_back(
            fromJson(*it, map.isObject ? inner.value(key).toObject() : inner, budget));
    }
    return makeMap(std::move(map));
}

} // namespace

Type Type::parameter(size_t index) const
{
    return index < parameters.size() ? parameters[index] : Type();
}

QString Type::toString() const
{
    if (tag == Tag::Null || tag == Tag::Timestamp || tag == Tag::Duration)
        return shortNameOf(tag);
    QStringList names;
    for (const Type &each : parameters)
        names.append(each.toString());
    return names.isEmpty() ? nameOf(tag) : QString(nameOf(tag) + u'(' + names.join(", ") + u')');
}

Type typeOfSchema(const QJsonObject &schema)
{
    return nestedTypeOf(schema, 0);
}

std::optional<Type> fieldTypeOf(const Type &object, const QString &name)
{
    const QJsonValue property = objectAt(object.schema, "properties").value(name);
    if (boolAt(object.schema, "x-kubernetes-embedded-resource")) {
        if (name == u"apiVersion" || name == u"kind")
            return Type{Tag::String};
        if (name == u"metadata") {
            QJsonObject metadata = property.toObject();
            setAt(metadata, "properties.name.type", "string");
            setAt(metadata, "properties.generateName.type", "string");
            return Type{Tag::Object, {}, metadata};
        }
    }
    return property.isObject() ? std::optional(typeOfSchema(property.toObject())) : std::nullopt;
}

qint64 maxOccurrences(const QJsonObject &schema, Budget &budget)
{
    return kEstimatedRequestBytes / (minJsonBytes(schema, budget) + 1);
}

Value fromJson(const QJsonValue &json, const QJsonObject &schema, Budget &budget)
{
    budget.spend(kStepsPerItem);
    if (json.isArray())
        return listFromJson(json.toArray(), schema, budget);
    if (json.isObject())
        return mapFromJson(json.toObject(), schema, budget);
    const Tag tag = schema.isEmpty() ? Tag::Dyn : tagOfSchema(schema);
    if (json.isString()) {
        const QString text = json.toString();
        budget.spend(text.size() / (8 * kCharactersPerStep));
        return stringFromJson(text, tag, budget);
    }
    if (!json.isDouble())
        return json.isBool() ? makeBool(json.toBool()) : Value();
    const bool isWhole = json.toInteger(0) == json.toInteger(1);
    return isWhole && tag != Tag::Double ? makeInt(json.toInteger()) : makeDouble(json.toDouble());
}

QString unescapeField(const QString &name)
{
    static constexpr std::pair<QStringView, QStringView> escapes[] = {
        {u"__underscores__", u"__"}, {u"__dot__", u"."}, {u"__dash__", u"-"}, {u"__slash__", u"/"}};
    if (!name.contains(u"__"))
        return name;
    if (const QString word = name.mid(2, name.size() - 4);
        isReservedWord(word) && name == "__" + word + "__")
        return word;
    QString result;
    for (QStringView rest = name; !rest.isEmpty();) {
        std::pair step(rest.first(1), rest.first(1));
        for (const auto &escape : escapes) {
            if (rest.startsWith(escape.first))
                step = escape;
        }
        result += step.second;
        rest = rest.sliced(step.first.size());
    }
    return result;
}

bool isReservedWord(QStringView word)
{
    static const QStringList words =
        QStringLiteral(
            "as break const continue else false for function if import in let loop namespace null "
            "package return true var void while")
            .split(u' ');
    return words.contains(word);
}

} // namespace qd::kube::cel
