// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/table.h"

#include <QJsonArray>
#include <array>
#include <map>

namespace qd::kube::schema {
namespace {

using Messages = std::map<QString, Message>;

struct Additions {
    QByteArrayList fields;
    DefaultRules defaults;
};

Additions &additions()
{
    static Additions all;
    return all;
}

/// In the order of Type.
constexpr std::array kTypeNames{"bool",      "int32",    "int64",  "string", "bytes", "time",
                                "microtime", "quantity", "intstr", "raw",    "object"};

QJsonValue parseDefault(Type type, const QString &text)
{
    if (type == Type::Message)
        return QJsonObject();
    if (type == Type::Bool)
        return text == u"true";
    bool isNumber = false;
    const qint64 number = text.toLongLong(&isNumber);
    return isNumber && type != Type::String ? QJsonValue(number) : QJsonValue(text);
}

void parseFlag(Field &field, const QString &flag)
{
    const QString name = flag.section(u'=', 0, 0);
    const QString value = flag.section(u'=', 1);
    field.keep |= name == u"keep" || name == u"!";
    field.required |= name == u"required" || name == u"!";
    field.atomic |= name == u"atomic";
    field.set |= name == u"set";
    field.retainKeys |= name == u"retainKeys";
    if (name == u"keys") {
        field.keys = value.split(u',');
    } else if (name == u"merge") {
        field.merge = true;
        field.mergeKey = value.isEmpty() ? field.keys.value(0) : value;
    } else if (name.isEmpty()) {
        field.defaultValue = parseDefault(field.type, value);
    }
}

Field parseField(const QStringList &words, Messages &messages)
{
    Field field;
    field.number = words[0].toInt();
    field.name = words[1] == u"-" ? QString() : words[1];
    QString type = words[2];
    if (type.startsWith(u'*')) {
        field.optional = true;
        type.remove(0, 1);
    } else if (!type.front().isLetter()) {
        field.shape = type.startsWith(u'[') ? Shape::List : Shape::Map;
        type.remove(0, 2);
    }
    field.type = Type::Message;
    for (size_t i = 0; i < kTypeNames.size(); ++i) {
        if (type == QLatin1String(kTypeNames[i]))
            field.type = Type(i);
    }
    if (field.type == Type::Message)
        field.message = &messages[type];
    for (const QString &flag : words.mid(3))
        parseFlag(field, flag);
    if (field.shape == Shape::Single && !field.optional && !field.omits(zeroOf(field.type)))
        field.unsetValue = zeroOf(field.type);
    return field;
}

void indexFields(Message &message, const Message &source)
{
    for (const Field &field : source.wireFields) {
        if (field.name.isEmpty()) {
            indexFields(message, *field.message);
            continue;
        }
        message.fields.insert(field.name, &field);
        if (field.message || !field.defaultValue.isUndefined() || !field.unsetValue.isUndefined())
            message.defaulted.push_back(&field);
    }
}

Messages parseTable()
{
    Messages messages;
    QString group;
    const QString text = QString::fromLatin1(fieldTableText()).replace("\n  ", " ");
    for (const QString &line : text.split(u'\n', Qt::SkipEmptyParts)) {
        if (line.startsWith(u'@')) {
            group = line.mid(1);
            continue;
        }
        const qsizetype colon = line.indexOf(u':');
        const QStringList head = line.left(colon).split(u' ');
        Message &message = messages[head[0]];
        message.name = head[0].section(u'.', -1);
        message.group = group;
        message.isKind = head.contains(u"kind");
        message.atomic = head.contains(u"atomic");
        for (const QString &field : line.mid(colon + 1).split(u';', Qt::SkipEmptyParts)) {
            message.wireFields.push_back(
                parseField(field.split(u' ', Qt::SkipEmptyParts), messages));
        }
        if (message.isKind) {
            message.wireFields.push_back({.name = QStringLiteral("apiVersion")});
            message.wireFields.push_back({.name = QStringLiteral("kind")});
        }
        message.wireFields.shrink_to_fit();
    }
    for (auto &entry : messages)
        indexFields(entry.second, entry.second);
    return messages;
}

} // namespace

void addMessages(const char *fields, const DefaultRules &defaults)
{
    additions().fields.append(QByteArray::fromRawData(fields, qsizetype(qstrlen(fields))));
    additions().defaults.insert(defaults);
}

QByteArray fieldTableText()
{
    return kFieldTable + additions().fields.join();
}

const DefaultRules &addedDefaultRules()
{
    return additions().defaults;
}

bool Field::omits(const QJsonValue &value) const
{
    if (keep || optional)
        return false;
    if (shape == Shape::List)
        return value.isArray() && value.toArray().isEmpty();
    if (shape == Shape::Map)
        return value.isObject() && value.toObject().isEmpty();
    return type <= Type::Bytes && value == zeroOf(type);
}

const Message *findMessage(const QString &name)
{
    static const Messages messages = parseTable();
    const auto found = messages.find(name);
    return found == messages.end() ? nullptr : &found->second;
}

const Message &messageOf(Kind kind)
{
    const Resource &resource = resourceOf(kind);
    return *findMessage(
        resource.has(Resource::Custom) ? "PartialObjectMetadata" : resource.kindName);
}

QString nameOf(Type type)
{
    return QString::fromLatin1(kTypeNames[size_t(type)]);
}

QJsonValue zeroOf(Type type)
{
    switch (type) {
    case Type::Bool:
        return false;
    case Type::Int32:
    case Type::Int64:
    case Type::IntOrString:
        return 0;
    case Type::String:
    case Type::Bytes:
        return QString();
    case Type::Quantity:
        return QStringLiteral("0");
    case Type::Message:
        return QJsonObject();
    default:
        return QJsonValue::Undefined;
    }
}

} // namespace qd::kube::schema
