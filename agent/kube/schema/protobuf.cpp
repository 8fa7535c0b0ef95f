// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/table.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/status.h"

#include <QStringDecoder>
#include <algorithm>
#include <map>

namespace qd::kube::schema {
namespace {

constexpr qint64 kMaxTimeSeconds = 253'402'300'799; // the end of the year 9999

enum WireType { Varint = 0, Fixed64 = 1, Delimited = 2, Fixed32 = 5 };

struct Record {
    quint64 number = 0;
    int wireType = Delimited;
    quint64 integer = 0;
    QByteArrayView bytes;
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
        std::map<QString, QJsonArray> lists;
        std::map<QString, std::map<QString, QJsonValue>> maps;
        for (Record record; next(input, record);) {
            const auto field = std::ranges::find_if(type.wireFields, [&](const Field &f) {
                return quint64(f.number) == record.number;
            });
            if (field == type.wireFields.end())
                continue;
            if (field->name.isEmpty()) {
                message(*field->message, record.bytes, object);
            } else if (field->shape == Shape::List) {
                append(*field, record, lists[field->name]);
            } else if (field->shape == Shape::Map) {
                const QString key = QString::fromUtf8(find(record.bytes, 1).bytes);
                maps[field->name][key] = value(*field, find(record.bytes, 2));
            } else {
                const QJsonValue single = value(*field, record);
                object.insert(field->name, field->omits(single) ? QJsonValue::Undefined : single);
            }
        }
        for (const auto &[name, items] : lists)
            object.insert(name, items);
        for (const auto &[name, entries] : maps) {
            QJsonObject map;
            for (const auto &[key, entry] : entries)
                map.insert(key, entry);
            object.insert(name, map);
        }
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
        if (bytes.isEmpty() || seconds < 0 || seconds > kMaxTimeSeconds)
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
    const Message *message = findMessage(kind);
    if (message && message->isKind && message->wireFields.front().number == 0)
        return fail(
            statusError(415, "UnsupportedMediaType", "send a " + kind + " as JSON or YAML"));
    if (message && message->isKind)
        decoder.message(*message, decoder.find(envelope, 2).bytes, object);
    else if (decoder.error().isEmpty())
        return fail(badRequestError("no kind \"" + kind.left(100) + "\" is registered"));
    if (!decoder.error().isEmpty())
        return fail(badRequestError("invalid protobuf message: " + decoder.error()));
    return object;
}

} // namespace qd::kube::schema
