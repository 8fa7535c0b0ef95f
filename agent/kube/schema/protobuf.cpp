// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/table.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QStringDecoder>
#include <QtEndian>
#include <algorithm>
#include <map>

namespace qd::kube::schema {
namespace {

constexpr qint64 kZeroTimeSeconds = -62'135'596'800; // Go's unset time, the start of the year 1
constexpr qint64 kMaxTimeSeconds = 253'402'300'799;  // the end of the year 9999

enum WireType { Varint = 0, Fixed64 = 1, Delimited = 2, Fixed32 = 5 };

struct Record {
    quint64 number = 0;
    int wireType = Delimited;
    quint64 integer = 0;
    QByteArrayView bytes;
};

constexpr int kMaxProtobufSchemaDepth = 64;
constexpr qsizetype kMaxProtobufSchemaKeywords = 100'000;

/// The fields of JSONSchemaProps, by number. The field table cannot hold a recursive message. A
/// prefix gives the type: string, bool, integer, double, JSON, schema (o), a schema for items (a),
/// a schema or bool (e), map of schemas, documentation (x) or rule. A capital stands for a list.
QString schemaKeyword(quint64 number)
{
    static const QStringList keywords =
        QStringLiteral(
            " s:id s:$schema s:$ref s:description s:type s:format s:title j:default d:maximum "
            "b:exclusiveMaximum d:minimum b:exclusiveMinimum i:maxLength i:minLength s:pattern "
            "i:maxItems i:minItems b:uniqueItems d:multipleOf J:enum i:maxProperties "
            "i:minProperties S:required a:items O:allOf O:oneOf O:anyOf o:not m:properties "
            "e:additionalProperties m:patternProperties m:dependencies e:additionalItems "
            "m:definitions x:externalDocs j:example b:nullable "
            "b:x-kubernetes-preserve-unknown-fields b:x-kubernetes-embedded-resource "
            "b:x-kubernetes-int-or-string S:x-kubernetes-list-map-keys s:x-kubernetes-list-type "
            "s:x-kubernetes-map-type R:x-kubernetes-validations")
            .split(u' ');
    return keywords.value(qsizetype(number));
}

/// Repeated fields, which are collected first because changing a nested JSON value copies it.
struct Repeated {
    std::map<QString, QJsonArray> lists;
    std::map<QString, std::map<QString, QJsonValue>> maps;

    void addTo(QJsonObject &object) const
    {
        for (const auto &[name, items] : lists)
            object.insert(name, items);
        for (const auto &[name, entries] : maps) {
            QJsonObject map;
            for (const auto &[key, entry] : entries)
                map.insert(key, entry);
            object.insert(name, map);
        }
    }
};

/// Unlike QString::fromUtf8(), keeps a leading byte order mark.
QString decodeString(QByteArrayView bytes)
{
    return QStringDecoder(QStringDecoder::Utf8, QStringDecoder::Flag::ConvertInitialBom)(bytes);
}

/// After the first error, every read returns nothing.
class ProtobufDecoder {
public:
    const QString &error() const { return m_error; }

    /// The last record with this number, or an empty one.
    Record find(QByteArrayView input, quint64 number)
    {
        Record found;
        for (Record record; next(input, record);) {
            if (record.number == number)
                found = record;
        }
        return found;
    }

    /// Recursion is bounded by the table. Unknown fields are skipped.
    void message(const Message &type, QByteArrayView input, QJsonObject &object)
    {
        Repeated repeated;
        std::map<const Field *, Record> singles; // the last record of a field counts
        for (Record record; next(input, record);) {
            const auto field = std::ranges::find_if(type.wireFields, [&](const Field &f) {
                return quint64(f.number) == record.number;
            });
            if (field == type.wireFields.end())
                continue;
            if (field->name.isEmpty()) {
                message(*field->message, record.bytes, object);
            } else if (field->shape == Shape::List) {
                append(*field, record, repeated.lists[field->name]);
            } else if (field->shape == Shape::Map) {
                const QString key = QString::fromUtf8(find(record.bytes, 1).bytes);
                repeated.maps[field->name][key] = value(*field, find(record.bytes, 2));
            } else {
                singles[&*field] = record;
            }
        }
        for (const auto &[field, record] : singles) {
            const QJsonValue single = value(*field, record);
            object.insert(field->name, field->omits(single) ? QJsonValue::Undefined : single);
        }
        repeated.addTo(object);
    }

private:
    bool reject(const QString &problem)
    {
        if (m_error.isEmpty())
            m_error = problem;
        return false;
    }

    quint64 varint(QByteArrayView &input)
    {
        quint64 result = 0;
        for (int shift = 0; shift < 64 && !input.isEmpty(); shift += 7) {
            const auto byte = quint8(input.front());
            input = input.sliced(1);
            result |= quint64(byte & 0x7f) << shift;
            if (byte < 0x80)
                return result;
        }
        reject("invalid integer");
        return 0;
    }

    bool next(QByteArrayView &input, Record &record)
    {
        if (input.isEmpty() || !m_error.isEmpty())
            return false;
        const quint64 tag = varint(input);
        record = {tag >> 3, int(tag & 7)};
        quint64 size = 0;
        if (record.wireType == Varint)
            record.integer = varint(input);
        else if (record.wireType == Delimited)
            size = varint(input);
        else if (record.wireType == Fixed64 || record.wireType == Fixed32)
            size = record.wireType == Fixed64 ? 8 : 4;
        else
            return reject("illegal wire type");
        if (record.number == 0)
            return reject("illegal field number 0");
        if (size > quint64(input.size()))
            return reject("unexpected end of the message");
        record.bytes = input.first(qsizetype(size));
        input = input.sliced(qsizetype(size));
        return m_error.isEmpty();
    }

    void append(const Field &field, Record record, QJsonArray &items)
    {
        if (field.type > Type::Int64 || record.wireType != Delimited) {
            items.append(value(field, record));
        } else { // packed
            while (!record.bytes.isEmpty() && m_error.isEmpty() && items.size() <= kMaxListItems)
                items.append(value(field, {record.number, Varint, varint(record.bytes)}));
        }
        if (items.size() > kMaxListItems)
            reject(QStringLiteral("%1 has more than %2 items").arg(field.name).arg(kMaxListItems));
    }

    QJsonValue time(Type type, QByteArrayView bytes)
    {
        const auto seconds = qint64(find(bytes, 1).integer);
        if (seconds < kZeroTimeSeconds || seconds > kMaxTimeSeconds)
            reject("a time must be in the years 1 to 9999");
        if (bytes.isEmpty() || seconds == kZeroTimeSeconds || !m_error.isEmpty())
            return QJsonValue::Undefined;
        const QString text = formatTime(seconds * 1000);
        if (type == Type::Time)
            return text;
        const quint64 micros = find(bytes, 2).integer / 1000 % 1'000'000;
        return text.chopped(1) + u'.' + QString::number(micros).rightJustified(6, u'0') + u'Z';
    }

    QJsonArray strings(QByteArrayView input)
    {
        QJsonArray items;
        for (Record record; next(input, record);)
            items.append(decodeString(record.bytes));
        return items;
    }

    QJsonObject jsonSchema(QByteArrayView input, int depth)
    {
        if (depth > kMaxProtobufSchemaDepth)
            reject("the schema is nested too deeply");
        QJsonObject schema;
        Repeated repeated;
        for (Record record; next(input, record);) {
            const QString keyword = schemaKeyword(record.number);
            const char type = keyword.isEmpty() ? '\0' : keyword.front().toLatin1();
            if (type == '\0' || (type == 's' && record.bytes.isEmpty()) ||
                (type == 'b' && record.integer == 0))
                continue;
            if (++m_keywords > kMaxProtobufSchemaKeywords)
                reject("the schema is too large");
            const QString name = keyword.mid(2);
            const QJsonValue decoded = keywordValue(char(std::tolower(type)), record, depth + 1);
            if (type == 'm')
                repeated.maps[name][decodeString(find(record.bytes, 1).bytes)] = decoded;
            else if (keyword.front().isUpper())
                repeated.lists[name].append(decoded);
            else
                schema.insert(name, decoded);
        }
        repeated.addTo(schema);
        return schema;
    }

    QJsonValue keywordValue(char type, const Record &record, int depth)
    {
        switch (type) {
        case 's':
            return decodeString(record.bytes);
        case 'b':
            return true;
        case 'i':
            return qint64(record.integer);
        case 'd':
            if (record.wireType != Fixed64)
                return reject("wrong wire type for a number");
            return qFromLittleEndian<double>(record.bytes.data());
        case 'j': {
            const QByteArray text = find(record.bytes, 1).bytes.toByteArray();
            const auto json = parseJsonValue(text.isEmpty() ? "null" : text);
            return json ? *json : QJsonValue(reject(json.error().message));
        }
        case 'o':
            return jsonSchema(record.bytes, depth);
        case 'a':
            return jsonSchema(find(record.bytes, 1).bytes, depth);
        case 'e':
            if (find(record.bytes, 2).number == 0)
                return find(record.bytes, 1).integer != 0;
            [[fallthrough]];
        case 'm':
            return jsonSchema(find(record.bytes, 2).bytes, depth);
        default:
            QJsonObject object;
            message(
                *findMessage(type == 'r' ? "ValidationRule" : "ExternalDocumentation"),
                record.bytes, object);
            return object;
        }
    }

    QJsonValue value(const Field &field, const Record &record)
    {
        if (record.wireType != (field.type <= Type::Int64 ? Varint : Delimited))
            return reject("wrong wire type for field " + field.name);
        switch (field.type) {
        case Type::Bool:
            return record.integer != 0;
        case Type::Int32:
            return qint32(record.integer);
        case Type::Int64:
            return qint64(record.integer);
        case Type::String:
            return decodeString(record.bytes);
        case Type::Bytes:
            return QString::fromLatin1(record.bytes.toByteArray().toBase64());
        case Type::Time:
        case Type::MicroTime:
            return time(field.type, record.bytes);
        case Type::Quantity:
            return QString::fromUtf8(find(record.bytes, 1).bytes);
        case Type::IntOrString:
            if (find(record.bytes, 1).integer == 0)
                return qint32(find(record.bytes, 2).integer);
            return QString::fromUtf8(find(record.bytes, 3).bytes);
        case Type::Raw:
            if (field.shape == Shape::Map)
                return strings(record.bytes);
            if (field.name == u"openAPIV3Schema")
                return jsonSchema(record.bytes, 0);
            return parseJsonObject(find(record.bytes, 1).bytes.toByteArray())
                .value_or(QJsonObject());
        case Type::Message:
            break;
        }
        QJsonObject object;
        message(*field.message, record.bytes, object);
        return object;
    }

    QString m_error;
    qsizetype m_keywords = 0;
};

} // namespace

Result<QJsonObject> decodeProtobuf(QByteArrayView body)
{
    constexpr QByteArrayView magic("k8s\0", 4);
    if (!body.startsWith(magic))
        return fail(badRequestError("provided data does not appear to be a protobuf message"));
    ProtobufDecoder decoder;
    const QByteArrayView envelope = body.sliced(magic.size());
    const QByteArrayView typeMeta = decoder.find(envelope, 1).bytes;
    const QString kind = QString::fromUtf8(decoder.find(typeMeta, 2).bytes);
    QJsonObject object{
        {"apiVersion", QString::fromUtf8(decoder.find(typeMeta, 1).bytes)}, {"kind", kind}};
    const Message *message = findMessage(stringAt(object, "apiVersion") + u'.' + kind);
    if (!message)
        message = findMessage(kind);
    if (message && message->isKind)
        decoder.message(*message, decoder.find(envelope, 2).bytes, object);
    else if (decoder.error().isEmpty())
        return fail(badRequestError("no kind \"" + kind.left(100) + "\" is registered"));
    if (!decoder.error().isEmpty())
        return fail(badRequestError("invalid protobuf message: " + decoder.error()));
    // A schema must be within the limits of the reader that loads it from the store.
    return kind == u"CustomResourceDefinition" ? parseJsonObject(toCompactJson(object)) : object;
}

} // namespace qd::kube::schema
