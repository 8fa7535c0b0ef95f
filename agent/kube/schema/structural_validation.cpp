// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/schema/patch.h"
#include "agent/kube/schema/structural.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

#include <QDate>
#include <QRegularExpression>
#include <QScopedValueRollback>
#include <QSet>
#include <arpa/inet.h>
#include <bit>
#include <cmath>

namespace qd::kube::schema {
namespace {

constexpr qsizetype kMaxSchemaErrors = 100;
constexpr qsizetype kMaxPatternLength = 4096;
constexpr qsizetype kMaxQuotedValue = 300;
/// Backtracking is limited in proportion to the text.
constexpr quint64 kMatchStepsPerCharacter = 64;
constexpr quint64 kMatchStepsPerSchemaStep = 512;

/// Go takes the "-" in "[\w-.]" literally, and PCRE refuses it.
QString withLiteralHyphens(QString pattern)
{
    static const QRegularExpression afterClass(R"((?<!\\)\\[dswDSW]\K-)");
    return pattern.replace(afterClass, "\\-");
}

/// It is anchored, because PCRE applies the limit to each start position. Go's "$" does not match
/// before a final newline.
QString boundedPattern(QString pattern, quint64 limit)
{
    if (pattern.endsWith(u'$') && !pattern.endsWith(u"\\$"))
        pattern.replace(pattern.size() - 1, 1, "\\z");
    return "(*LIMIT_MATCH=" + QString::number(limit) +
           ")\\A(?s:.*?)(?:" + withLiteralHyphens(pattern) + u')';
}

QString schemaTypeOf(const QJsonValue &value)
{
    if (value.isDouble())
        return value.toInteger(0) == value.toInteger(1) ? "integer" : "number";
    if (value.isArray() || value.isObject())
        return value.isArray() ? "array" : "object";
    return value.isString() ? "string" : value.isBool() ? "boolean" : "null";
}

/// True for an unknown format.
bool hasFormat(const QString &text, const QString &format)
{
    if (format == u"ipv4")
        return matchesWhole(text, R"((0*(?:25[0-5]|2[0-4]\d|1?\d?\d))(?:\.(?1)){3})") ||
               (text.contains(u'.') && hasFormat(text, "ipv6"));
    if (in6_addr address{}; format == u"ipv6")
        return inet_pton(AF_INET6, text.toUtf8().constData(), &address) == 1;
    if (format == u"cidr") {
        const bool isV6 = text.contains(u':');
        return matchesWhole(text, R"([^/]+/\d{1,3})") &&
               text.section(u'/', 1).toInt() <= (isV6 ? 128 : 32) &&
               hasFormat(text.section(u'/', 0, 0), isV6 ? "ipv6" : "ipv4");
    }
    if (format == u"uuid")
        return matchesWhole(text, "[[:xdigit:]]{8}(-?[[:xdigit:]]{4}){4}[[:xdigit:]]{8}");
    return format != u"date" ||
           (text.size() == 10 && QDate::fromString(text, Qt::ISODate).isValid());
}

class SchemaValidator {
public:
    explicit SchemaValidator(Formats formats)
        : m_formats(formats)
    {
    }

    struct Node {
        QJsonObject schema;
        QJsonValue value;
        QString path;
        QJsonValue previous = QJsonValue::Undefined;
    };

    QList<FieldError> run(const Node &root)
    {
        check(root);
        if (m_steps > kMaxSchemaSteps)
            m_errors.append(
                {"FieldValueForbidden", {}, "Forbidden: the object is too complex to validate"});
        return m_errors;
    }

private:
    bool spend(qsizetype steps)
    {
        m_steps += steps;
        return m_steps <= kMaxSchemaSteps && m_errors.size() < kMaxSchemaErrors;
    }

    QString quote(const QJsonValue &value) const
    {
        if (m_isTrial)
            return {};
        const bool isScalar = !value.isObject() && !value.isArray();
        return jsonText(isScalar ? value : schemaTypeOf(value)).left(kMaxQuotedValue);
    }

    void invalid(const Node &node, const QString &why, const char *reason = "FieldValueInvalid")
    {
        if (m_isTrial)
            return m_errors.append(FieldError());
        m_errors.append(
            {reason, node.path,
             "Invalid value: " + quote(node.value) + ": " + node.path + " in body " + why});
    }

    void check(const Node &node)
    {
        const auto &[schema, value, path, previous] = node;
        if (schema.isEmpty() || !spend(1 + value.toString().size() / 64) || value == previous ||
            (value.isNull() && boolAt(schema, "nullable")))
            return;
        const QString actual = schemaTypeOf(value);
        const QString type = boolAt(schema, "x-kubernetes-int-or-string")
                                 ? "integer,string"
                                 : stringAt(schema, "type");
        if (!type.isEmpty() && !type.contains(actual) && !(type == u"number" && value.isDouble()))
            return invalid(
                {{}, actual, path}, "must be of type " + type + ": " + quote(actual),
                "FieldValueTypeInvalid");
        if (const QJsonArray allowed = arrayAt(schema, "enum");
            !allowed.isEmpty() && spend(allowed.size() / 8) && !allowed.contains(value)) {
            QStringList shown;
            for (qsizetype i = 0; i < std::min(allowed.size(), kMaxSchemaErrors) && spend(1); ++i)
                shown.append(quote(allowed[i]));
            m_errors.append(
                {"FieldValueNotSupported", path,
                 "Unsupported value: " + quote(value) + ": supported values: " + shown.join(", ")});
        }
        if (value.isDouble())
            checkNumber(node);
        else if (value.isString())
            checkString(node);
        else if (value.isArray())
            checkItems(node);
        else if (value.isObject())
            checkFields(node);
        if (!m_isTrial || m_errors.isEmpty())
            checkAlternatives(node);
    }

    void
    checkSize(const Node &node, qsizetype size, const std::string &keyword, const QString &unit)
    {
        const bool isText = node.value.isString();
        if (const qint64 minimum = integerAt(node.schema, "min" + keyword); size < minimum)
            invalid(
                isText ? node : Node{{}, size, node.path},
                QString(isText ? "should be at least %1 %2 long" : "should have at least %1 %2")
                    .arg(minimum)
                    .arg(unit));
        const qint64 maximum = integerAt(node.schema, "max" + keyword, size);
        if (size <= maximum)
            return;
        const QString limit =
            QString::number(maximum) + (isText ? " byte" : " item") + (maximum == 1 ? "" : "s");
        if (isText)
            m_errors.append(
                {"FieldValueTooLong", node.path, "Too long: may not be more than " + limit});
        else
            m_errors.append(
                {"FieldValueTooMany", node.path,
                 "Too many: " + QString::number(size) + ": must have at most " + limit});
    }

    void checkNumber(const Node &node)
    {
        const double number = node.value.toDouble();
        const auto checkBound = [&](const char *name, const char *exclusive, int sign,
                                    const char *relation) {
            const QJsonValue bound = valueAt(node.schema, name);
            if (!bound.isDouble())
                return;
            const bool isExclusive = boolAt(node.schema, exclusive);
            const double margin = sign * (number - bound.toDouble());
            if (isExclusive ? margin <= 0 : margin < 0)
                invalid(
                    node, relation + QString(isExclusive ? " " : " or equal to ") + quote(bound));
        };
        checkBound("minimum", "exclusiveMinimum", 1, "should be greater than");
        checkBound("maximum", "exclusiveMaximum", -1, "should be less than");
        if (const double factor = valueAt(node.schema, "multipleOf").toDouble();
            factor > 0 && std::abs(std::remainder(number, factor)) > 1e-9 * factor)
            invalid(node, "should be a multiple of " + quote(factor));
    }

    void checkString(const Node &node)
    {
        const QString text = node.value.toString();
        checkSize(node, text.toUcs4().size(), "Length", "chars");
        // A typed client fails to decode a whole list if one value of these formats is wrong.
        const QString format = stringAt(node.schema, "format");
        if ((format == u"date-time" && !parseTime(text)) ||
            (m_formats == Formats::All && !hasFormat(text, format)) ||
            (format == u"byte" && !QByteArray::fromBase64Encoding(
                                      text.toLatin1(), QByteArray::AbortOnBase64DecodingErrors)))
            invalid(
                node, "must be of type " + format + ": " + quote(text), "FieldValueTypeInvalid");
        const QString pattern = stringAt(node.schema, "pattern");
        const quint64 limit = kMatchStepsPerCharacter * std::bit_ceil(quint64(text.size()) + 64);
        if (pattern.isEmpty() || !spend(qsizetype(limit / kMatchStepsPerSchemaStep)))
            return;
        const QString bounded = boundedPattern(pattern, limit);
        if (!m_patterns.try_emplace(bounded, bounded).first->second.match(text).hasMatch())
            invalid(node, "should match '" + pattern + u'\'');
    }

    void checkItems(const Node &node)
    {
        const QJsonArray items = node.value.toArray();
        checkSize(node, items.size(), "Items", "items");
        const QString listType = stringAt(node.schema, "x-kubernetes-list-type");
        const PreviousItems previous(node.schema, node.previous);
        QSet<QString> seen;
        for (qsizetype i = 0; i < items.size() && spend(1); ++i) {
            const QString path = node.path + u'[' + QString::number(i) + u']';
            check({objectAt(node.schema, "items"), items[i], path, previous.of(items[i])});
            if (listType != u"set" && listType != u"map")
                continue;
            const QString identity = jsonText(itemIdentity(node.schema, items[i]));
            if (seen.contains(identity))
                m_errors.append(
                    {"FieldValueDuplicate", path,
                     "Duplicate value: " + identity.left(kMaxQuotedValue)});
            seen.insert(identity);
        }
    }

    void checkFields(const Node &node)
    {
        const QJsonObject object = node.value.toObject();
        const QString prefix = node.path.isEmpty() ? QString() : node.path + u'.';
        checkSize(node, object.size(), "Properties", "properties");
        for (auto it = object.begin(); it != object.end() && spend(1); ++it)
            check(
                {propertySchema(node.schema, it.key()), *it,
                 prefix + it.key().left(kMaxQuotedValue), node.previous[it.key()]});
        for (const QString &name : stringsAt(node.schema, "required")) {
            if (spend(1) && !object.contains(name))
                m_errors.append({"FieldValueRequired", prefix + name, "Required value"});
        }
    }

    void checkAlternatives(const Node &node)
    {
        const auto matches = [&](const QJsonObject &schema) {
            const QList<FieldError> earlier = std::exchange(m_errors, {});
            const QScopedValueRollback trial(m_isTrial, true);
            if (spend(1))
                check({schema, node.value, node.path});
            return std::exchange(m_errors, earlier).isEmpty();
        };
        for (const QJsonObject &schema : objectsAt(node.schema, "allOf")) {
            if (spend(1))
                check({schema, node.value, node.path});
        }
        if (const auto any = objectsAt(node.schema, "anyOf");
            !any.isEmpty() && std::ranges::count_if(any, matches) == 0)
            invalid(node, "must validate at least one schema (anyOf)");
        if (const auto one = objectsAt(node.schema, "oneOf");
            !one.isEmpty() && std::ranges::count_if(one, matches) != 1)
            invalid(node, "must validate one and only one schema (oneOf)");
        if (node.schema.contains(u"not") && matches(objectAt(node.schema, "not")))
            invalid(node, "must not validate the schema (not)");
    }

    Formats m_formats;
    QList<FieldError> m_errors;
    qsizetype m_steps = 0;
    bool m_isTrial = false; ///< in an alternative, whose errors need no text
    std::map<QString, QRegularExpression> m_patterns;
};

} // namespace

PreviousItems::PreviousItems(QJsonObject listSchema, const QJsonValue &previousList)
    : m_schema(std::move(listSchema))
{
    if (stringAt(m_schema, "x-kubernetes-list-type") != u"map")
        return;
    for (const QJsonValue item : previousList.toArray())
        m_items.insert(jsonText(itemIdentity(m_schema, item)), item);
}

QJsonValue PreviousItems::of(const QJsonValue &item) const
{
    if (m_items.isEmpty())
        return QJsonValue::Undefined;
    return m_items.value(jsonText(itemIdentity(m_schema, item)), QJsonValue::Undefined);
}

bool isValidPattern(const QString &pattern)
{
    return pattern.size() <= kMaxPatternLength &&
           QRegularExpression("(*NO_JIT)" + withLiteralHyphens(pattern)).isValid();
}

QList<FieldError> validateValue(
    const QJsonObject &schema, const QJsonValue &value, const QJsonValue &previous, Formats formats)
{
    return SchemaValidator(formats).run({schema, value, {}, previous});
}

} // namespace qd::kube::schema
