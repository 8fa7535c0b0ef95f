// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/schema.h"
#include "agent/kube/schema/structural.h"
#include "agent/kube/schema/table.h"
#include "shared/formats/kube/json.h"
#include "shared/formats/kube/quantity.h"
#include "shared/formats/kube/status.h"

#include <QRegularExpression>
#include <QVarLengthArray>

namespace qd::kube::schema {
namespace {

bool isIntegerOf(Type type, const QJsonValue &value)
{
    const qint64 number = value.toInteger(0);
    return number == value.toInteger(1) && (type == Type::Int64 || number == qint32(number));
}

QString jsonTypeOf(const QJsonValue &value)
{
    if (value.isDouble())
        return "number " + value.toVariant().toString();
    if (value.isArray() || value.isObject())
        return value.isArray() ? "array" : "object";
    return value.isBool() ? "bool" : "string";
}

/// Each function returns the conformed value, or undefined to leave it out.
class Conformer {
public:
    explicit Conformer(bool keepEmpty)
        : m_keepEmpty(keepEmpty)
    {
    }

    Result<Conformed> run(const TypeInfo &type, const QJsonObject &object)
    {
        const Message &root = messageOf(type.kind);
        const QJsonObject result =
            type.custom ? custom(root, *type.custom, object) : message(root, object);
        if (m_error.isEmpty())
            return Conformed{result, m_unknown};
        return fail(badRequestError(
            QStringLiteral("%1 in version \"%3\" cannot be handled as a %1: %2")
                .arg(resourceOf(type.kind).kindName, m_error, type.apiVersion.section(u'/', -1))));
    }

private:
    struct Step {
        QString name;
        qsizetype index = -1;
    };

    QString path() const
    {
        QString text;
        for (const Step &step : m_path) {
            text += (text.isEmpty() ? "" : ".") + step.name.left(253);
            if (step.index >= 0)
                text += u'[' + QString::number(step.index) + u']';
        }
        return text;
    }

    QJsonValue reject(const QString &problem)
    {
        if (m_error.isEmpty())
            m_error = path() + ": " + problem;
        return QJsonValue::Undefined;
    }

    QJsonValue wrongType(const QJsonValue &value, const QString &expected)
    {
        return reject(
            "cannot unmarshal " + jsonTypeOf(value) + " into a value of type " + expected);
    }

    QJsonObject message(const Message &type, const QJsonObject &object)
    {
        QJsonObject result;
        for (auto it = object.begin(); it != object.end() && m_error.isEmpty(); ++it) {
            m_path.append({it.key()});
            const Field *field = type.find(m_path.last().name);
            if (!field) {
                if (m_unknown.size() < kMaxUnknownFields)
                    m_unknown.append(path());
            } else if (!it->isNull()) {
                const QJsonValue value = whole(*field, *it);
                if (!value.isUndefined() && (m_keepEmpty || !field->omits(value)))
                    result.insert(field->name, value);
            }
            m_path.removeLast();
        }
        return result;
    }

    /// The types of a custom object's own fields are left to validation, which reports them as 422.
    QJsonObject custom(const Message &root, const QJsonObject &schema, QJsonObject object)
    {
        QJsonObject head;
        for (const Field &field : root.wireFields)
            head.insert(field.name, object.take(field.name));
        head = message(root, head);
        object = pruned(schema, object).toObject();
        for (const Field &field : root.wireFields)
            object.insert(field.name, head.value(field.name));
        return object;
    }

    QJsonValue pruned(const QJsonObject &schema, const QJsonValue &value)
    {
        m_steps += 1 + schema.value(u"properties").toObject().size();
        if (m_steps > kMaxSchemaSteps)
            return reject("the object is too complex for its schema");
        if (value.isObject())
            return prunedFields(schema, value.toObject());
        if (!value.isArray() || !schema.contains(u"items"))
            return value;
        QJsonArray items;
        for (const QJsonValue item : value.toArray()) {
            m_path.last().index = items.size();
            items.append(pruned(schema.value(u"items").toObject(), item));
        }
        return items;
    }

    QJsonObject prunedFields(const QJsonObject &schema, const QJsonObject &object)
    {
        const bool preserves = boolAt(schema, "x-kubernetes-preserve-unknown-fields") ||
                               boolAt(schema, "additionalProperties");
        const bool isResource = boolAt(schema, "x-kubernetes-embedded-resource");
        QJsonObject result;
        for (auto it = object.begin(); it != object.end() && m_error.isEmpty(); ++it) {
            const QString name = it.key();
            const QJsonObject property = propertySchema(schema, name);
            m_path.append({name});
            if ((isResource && (name == u"apiVersion" || name == u"kind" || name == u"metadata")) ||
                (preserves && property.isEmpty()))
                result.insert(name, *it);
            else if (!property.isEmpty() && (!it->isNull() || boolAt(property, "nullable")))
                result.insert(name, pruned(property, *it));
            else if (property.isEmpty() && m_unknown.size() < kMaxUnknownFields)
                m_unknown.append(path());
            m_path.removeLast();
        }
        return result;
    }

    QJsonValue whole(const Field &field, const QJsonValue &value)
    {
        if (field.shape == Shape::List)
            return value.isArray() ? list(field, value.toArray()) : wrongType(value, "array");
        if (field.shape == Shape::Map)
            return value.isObject() ? map(field, value.toObject()) : wrongType(value, "object");
        return element(field, value);
    }

    QJsonValue list(const Field &field, const QJsonArray &items)
    {
        if (items.size() > kMaxListItems)
            return reject(QStringLiteral("must have at most %1 items").arg(kMaxListItems));
        QJsonArray result;
        for (qsizetype i = 0; i < items.size() && m_error.isEmpty(); ++i) {
            m_path.last().index = i;
            result.append(element(field, items[i]));
        }
        return result;
    }

    QJsonValue map(const Field &field, const QJsonObject &entries)
    {
        QJsonObject result;
        for (auto it = entries.begin(); it != entries.end() && m_error.isEmpty(); ++it) {
            m_path.append({it.key()});
            const QJsonValue value = element(field, *it);
            result.insert(m_path.last().name, value);
            m_path.removeLast();
        }
        return result;
    }

    QJsonValue element(const Field &field, const QJsonValue &value)
    {
        if (value.isNull())
            return zeroOf(field.type);
        bool matches = false;
        switch (field.type) {
        case Type::Message:
            if (value.isObject())
                return message(*field.message, value.toObject());
            break;
        case Type::Bool:
            matches = value.isBool();
            break;
        case Type::Int32:
        case Type::Int64:
        case Type::IntOrString:
            matches = isIntegerOf(field.type, value) ||
                      (field.type == Type::IntOrString && value.isString());
            break;
        case Type::String:
            matches = value.isString();
            break;
        case Type::Raw:
            matches = value.isObject();
            break;
        default:
            if (value.isString() || (field.type == Type::Quantity && value.isDouble()))
                return encoded(field.type, value.toVariant().toString());
        }
        return matches ? value : wrongType(value, nameOf(field.type));
    }

    /// The canonical form of a value that is encoded as a string.
    QJsonValue encoded(Type type, QString text)
    {
        if (type == Type::Quantity) {
            const Result<QString> quantity = canonicalQuantity(text.trimmed());
            return quantity ? QJsonValue(*quantity) : reject(quantity.error().message);
        }
        if (type == Type::Bytes) {
            const QByteArray base64 = text.remove(u'\n').remove(u'\r').toLatin1();
            const auto bytes =
                QByteArray::fromBase64Encoding(base64, QByteArray::AbortOnBase64DecodingErrors);
            if (!bytes || base64.size() % 4 != 0)
                return reject("illegal base64 data");
            return QString::fromLatin1(bytes.decoded.toBase64());
        }
        // Qt would round the fraction to milliseconds, which can reach the next second.
        static const QRegularExpression fraction(QStringLiteral("\\.([0-9]{1,6})[0-9]*"));
        const std::optional<qint64> time = parseTime(QString(text).replace(fraction, ".0"));
        if (!time)
            return reject("expected a time such as \"2006-01-02T15:04:05Z\"");
        if (type == Type::Time)
            return formatTime(*time);
        // Go's clients fail to decode a whole list if one MicroTime lacks its six digits.
        const QString micros = fraction.match(text).captured(1).leftJustified(6, u'0');
        return formatTime(*time).chopped(1) + u'.' + micros + u'Z';
    }

    bool m_keepEmpty;
    qsizetype m_steps = 0;
    QVarLengthArray<Step, 16> m_path;
    QStringList m_unknown;
    QString m_error;
};

} // namespace

Result<Conformed> conform(const TypeInfo &type, const QJsonObject &object)
{
    return Conformer(false).run(type, object);
}

Result<QJsonObject> conformConfiguration(const TypeInfo &type, const QJsonObject &object)
{
    return Conformer(true).run(type, object).map([](const Conformed &c) { return c.object; });
}

} // namespace qd::kube::schema
