// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/v3/wire_schema.h"
#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"

namespace qd::kv::wire {

namespace {

QByteArrayList enumNamesOf(const Field &field)
{
    return QByteArray(field.enumNames).split(' ');
}

void appendJsonValue(const Field &field, const void *value, QByteArray &out)
{
    const quint64 number = field.isNumber() ? field.number64(value) : 0;
    const auto *const bytes = static_cast<const QByteArray *>(value);
    switch (field.kind) {
    case Kind::Message:
        return toJson(field.schema(), value, out);
    case Kind::Bool:
        out += number != 0 ? "true" : "false";
        return;
    case Kind::Enum: {
        const QByteArray name = enumNamesOf(field).value(qsizetype(number));
        out += name.isEmpty() ? QByteArray::number(qint64(number)) : QByteArray('"' + name + '"');
        return;
    }
    case Kind::Int64:
        out += '"' + QByteArray::number(qint64(number)) + '"';
        return;
    case Kind::UInt64:
        out += '"' + QByteArray::number(number) + '"';
        return;
    case Kind::Bytes:
        out += '"' + bytes->toBase64() + '"';
        return;
    case Kind::String:
        out += compactJson(QString::fromUtf8(*bytes));
    }
}

/// "range_end" may also be written "rangeEnd".
QString camelCaseOf(QString name)
{
    for (qsizetype at = name.indexOf(u'_'); at >= 0; at = name.indexOf(u'_'))
        name.replace(at, 2, name[at + 1].toUpper());
    return name;
}

std::optional<quint64> numberFromJson(const Field &field, const QJsonValue &json)
{
    if (field.kind == Kind::Bool)
        return json.isBool() ? std::optional<quint64>(json.toBool()) : std::nullopt;
    if (field.kind == Kind::Enum && json.isString()) {
        const qsizetype index = enumNamesOf(field).indexOf(json.toString().toUtf8());
        return index < 0 ? std::nullopt : std::optional<quint64>(index);
    }
    const bool isInteger = json.toInteger(0) == json.toInteger(1);
    const QString text = isInteger ? QString::number(json.toInteger()) : json.toString();
    bool ok = false;
    const quint64 number = field.kind == Kind::UInt64 ? text.toULongLong(&ok)
                           : field.kind == Kind::Enum ? quint64(text.toInt(&ok))
                                                      : quint64(text.toLongLong(&ok));
    return ok ? std::optional(number) : std::nullopt;
}

struct JsonReader {
    qsizetype elementsLeft = kMaxRequestElements;

    Result<void> read(const Schema &schema, const QJsonObject &object, void *message, int depth)
    {
        if (depth > kMaxMessageDepth)
            return fail(code::limit, QStringLiteral("the message is nested too deeply"));
        for (const Field &field : schema.fields) {
            const QString name = QLatin1String(field.name);
            const QJsonValue json = object.value(object.contains(name) ? name : camelCaseOf(name));
            if (json.isUndefined() || json.isNull())
                continue;
            if (field.container->repeated != json.isArray())
                return invalid(field);
            const QJsonArray values = json.isArray() ? json.toArray() : QJsonArray{json};
            elementsLeft -= json.isArray() ? values.size() : 0;
            if (elementsLeft < 0)
                return fail(code::limit, QStringLiteral("the message has too many elements"));
            for (const auto &value : values) {
                QD_TRY(readValue(field, value, field.add(message), depth));
            }
        }
        return {};
    }

    Result<void> readValue(const Field &field, const QJsonValue &json, void *value, int depth)
    {
        if (field.kind == Kind::Message)
            return json.isObject() ? read(field.schema(), json.toObject(), value, depth + 1)
                                   : invalid(field);
        if (field.isNumber()) {
            const auto number = numberFromJson(field, json);
            field.setNumber(value, number.value_or(0));
            return number ? Result<void>() : invalid(field);
        }
        QByteArray &bytes = *static_cast<QByteArray *>(value);
        bytes = json.toString().toUtf8();
        if (field.kind == Kind::Bytes) {
            auto raw =
                QByteArray::fromBase64Encoding(bytes, QByteArray::AbortOnBase64DecodingErrors);
            if (!raw || bytes.size() % 4 != 0)
                return invalid(field);
            bytes = std::move(raw.decoded);
        }
        return json.isString() ? Result<void>() : invalid(field);
    }

    static Result<void> invalid(const Field &field)
    {
        return fail(
            code::badInput,
            QStringLiteral("invalid value for field %1%2")
                .arg(
                    QLatin1String(field.name),
                    QLatin1String(field.kind == Kind::Bytes ? "; expected base64" : "")));
    }
};

} // namespace

void toJson(const Schema &schema, const void *message, QByteArray &out)
{
    out += '{';
    for (const Field &field : schema.fields) {
        const size_t count = field.count(message);
        if (count == 0 || field.isOmitted(field.at(message, 0)))
            continue;
        out.append(out.endsWith('{') ? "\"" : ",\"").append(field.name);
        out += field.container->repeated ? "\":[" : "\":";
        for (size_t i = 0; i < count; ++i) {
            out += i == 0 ? "" : ",";
            appendJsonValue(field, field.at(message, i), out);
        }
        out += field.container->repeated ? "]" : "";
    }
    out += '}';
}

Result<void> fromJson(const Schema &schema, QByteArrayView text, void *message)
{
    QD_TRY(checkJsonNesting(text));
    QD_TRY_ASSIGN(document, parseJsonDocument(text.toByteArray()));
    if (!document->isObject())
        return fail(code::badInput, QStringLiteral("invalid JSON: expected an object"));
    return JsonReader().read(schema, document->object(), message, 1);
}

} // namespace qd::kv::wire
