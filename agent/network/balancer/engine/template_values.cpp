// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/template_values.h"

#include "agent/network/balancer/engine/template_syntax.h"
#include "shared/base/invalid.h"

#include <QLocale>
#include <QRegularExpression>
#include <QUrl>

namespace qd::balancer {
namespace {

using Arguments = const QVariantList &;

bool isStringValue(const QVariant &value)
{
    return value.typeId() == QMetaType::QString;
}

bool isNumberValue(const QVariant &value)
{
    return value.typeId() == QMetaType::LongLong || value.typeId() == QMetaType::Double;
}

/// A list can hold the same list twice, so the text can be far larger than the value.
void appendValue(QString &out, const QVariant &value, int depth)
{
    if (out.size() > kMaxRenderedSize || depth > 2 * kMaxTemplateDepth)
        return;
    if (value.typeId() == QMetaType::QVariantList) {
        const QVariantList items = value.toList();
        out += u'[';
        for (qsizetype i = 0; i < items.size(); ++i)
            appendValue(out += i > 0 ? " " : "", items[i], depth + 1);
        out += u']';
    } else if (value.typeId() == QMetaType::QVariantMap) {
        const QVariantMap items = value.toMap();
        out += "map[";
        for (auto item = items.begin(); item != items.end(); ++item)
            appendValue(
                out += (item == items.begin() ? "" : " ") + item.key() + u':', *item, depth + 1);
        out += u']';
    } else if (value.canConvert<KeyValue>()) {
        out += u'{' + value.value<KeyValue>().key + u' ' + value.value<KeyValue>().value + u'}';
    } else if (value.typeId() == QMetaType::Double) {
        out += QString::number(value.toDouble(), 'g', QLocale::FloatingPointShortest);
    } else {
        out += value.isNull() ? QStringLiteral("<nil>") : value.toString();
    }
}

Result<int> compareValues(const QVariant &left, const QVariant &right)
{
    if (isStringValue(left) && isStringValue(right))
        return left.toString().compare(right.toString());
    if (isNumberValue(left) && isNumberValue(right))
        return left == right                                              ? 0
               : QVariant::compare(left, right) == QPartialOrdering::Less ? -1
                                                                          : 1;
    return invalid("cannot compare " + kindOfValue(left) + " with " + kindOfValue(right));
}

Result<QVariant> equalsAny(Arguments arguments)
{
    const QVariant &left = arguments[0];
    for (const QVariant &right : arguments.mid(1)) {
        const bool areBools = left.typeId() == QMetaType::Bool && right.typeId() == QMetaType::Bool;
        Result<int> order = left.isNull() && right.isNull() ? 0 : 1;
        if (areBools)
            order = left == right ? 0 : 1;
        else if (!left.isNull() && !right.isNull())
            order = compareValues(left, right);
        if (!order || *order == 0)
            return order.map([](int) { return QVariant(true); });
    }
    return false;
}

template <class Relation>
Result<QVariant> isOrdered(Arguments arguments)
{
    return compareValues(arguments[0], arguments[1]).map([](int order) {
        return QVariant(Relation()(order, 0));
    });
}

Result<QVariant> lengthOfValue(Arguments arguments)
{
    const QVariant &value = arguments[0];
    if (isStringValue(value))
        return qint64(value.toString().toUtf8().size());
    if (value.typeId() == QMetaType::QVariantList || value.typeId() == QMetaType::QVariantMap)
        return qint64(value.toList().size() + value.toMap().size());
    return invalid("a " + kindOfValue(value) + " has no length");
}

Result<QVariant> indexValue(Arguments arguments)
{
    QVariant value = arguments[0];
    for (const QVariant &index : arguments.mid(1)) {
        const qint64 at = index.toLongLong();
        if (value.typeId() == QMetaType::QVariantMap && isStringValue(index))
            value = value.toMap().value(index.toString());
        else if (value.typeId() != QMetaType::QVariantList || index.typeId() != QMetaType::LongLong)
            return invalid("cannot index " + kindOfValue(value) + " with " + kindOfValue(index));
        else if (at < 0 || at >= value.toList().size())
            return invalid(QStringLiteral("index out of range: %1").arg(at));
        else
            value = value.toList().at(at);
    }
    return value;
}

Result<QVariant> sliceValue(Arguments arguments)
{
    const auto size = lengthOfValue(arguments);
    if (!size || arguments[0].typeId() == QMetaType::QVariantMap || arguments.size() > 3)
        return invalid("expected a list or string and at most two indexes");
    const qint64 from = arguments.value(1).toLongLong();
    const qint64 to = arguments.value(2, *size).toLongLong();
    if (from < 0 || from > to || to > size->toLongLong())
        return invalid(QStringLiteral("index out of range: %1 to %2").arg(from).arg(to));
    if (isStringValue(arguments[0]))
        return QString::fromUtf8(arguments[0].toString().toUtf8().sliced(from, to - from));
    return arguments[0].toList().sliced(from, to - from);
}

QString printValues(Arguments arguments, bool spacesStrings)
{
    QString out;
    for (qsizetype i = 0; i < arguments.size(); ++i) {
        if (i > 0 &&
            (spacesStrings || (!isStringValue(arguments[i - 1]) && !isStringValue(arguments[i]))))
            out += u' ';
        appendValue(out, arguments[i], 0);
    }
    return out;
}

QString quoteGoString(const QString &text)
{
    QString out = "\"";
    for (const QChar c : text) {
        if (const qsizetype at = QStringView(u"\a\b\f\n\r\t\v\\\"").indexOf(c); at >= 0)
            out += u'\\' + QString(QStringView(u"abfnrtv\\\"")[at]);
        else if (c < u' ' || c == u'\x7f')
            out += QString::asprintf("\\x%02x", c.unicode());
        else
            out += c;
    }
    return out + u'"';
}

/// One verb of printf, without padding. `precision` is -1 if none is given.
Result<QString> formatVerb(char verb, int precision, const QVariant &value)
{
    const int type = value.typeId();
    const int base = verb == 'd' ? 10 : verb == 'o' ? 8 : verb == 'b' ? 2 : 16;
    const auto cased = [verb](const QString &text) { return verb == 'X' ? text.toUpper() : text; };
    if (verb == 'v' || verb == 's' || (verb == 't' && type == QMetaType::Bool))
        return formatValue(value).left(isStringValue(value) ? precision : -1);
    if (verb == 'q' && isStringValue(value))
        return quoteGoString(value.toString());
    if ((verb == 'x' || verb == 'X') && isStringValue(value))
        return cased(QString::fromLatin1(value.toString().toUtf8().toHex()));
    if (QByteArray("dobxX").contains(verb) && type == QMetaType::LongLong)
        return cased(QString::number(value.toLongLong(), base));
    if ((verb == 'f' || verb == 'e') && isNumberValue(value))
        return QString::number(value.toDouble(), verb, precision < 0 ? 6 : precision);
    return invalid(QStringLiteral("cannot format a %1 with %").arg(kindOfValue(value)) + verb);
}

Result<QVariant> printFormatted(Arguments arguments)
{
    static const QRegularExpression directive(R"(%([-+0]*)(\d{0,3})(?:\.(\d{0,2}))?(.?))");
    const QString format = arguments[0].toString();
    QString out;
    qsizetype at = 0;
    qsizetype next = 1;
    for (const QRegularExpressionMatch &match : directive.globalMatch(format)) {
        out += format.sliced(at, match.capturedStart() - at);
        at = match.capturedEnd();
        if (match.captured(4) == u"%") {
            out += u'%';
            continue;
        }
        if (next == arguments.size() || match.captured(4).isEmpty() ||
            out.size() > kMaxRenderedSize)
            return invalid("no value for " + match.captured());
        const QVariant &value = arguments[next++];
        auto text = formatVerb(
            match.captured(4).at(0).toLatin1(),
            match.hasCaptured(3) ? match.captured(3).toInt() : -1, value);
        QD_TRY(text);
        const QString flags = match.captured(1);
        if (flags.contains(u'+') && isNumberValue(value) && !text->startsWith(u'-'))
            text->prepend(u'+');
        const qsizetype missing = qMax<qsizetype>(0, match.captured(2).toInt() - text->size());
        const bool isSigned = isNumberValue(value) && !text->front().isLetterOrNumber();
        if (flags.contains(u'-'))
            text->append(QString(missing, u' '));
        else if (flags.contains(u'0'))
            text->insert(isSigned ? 1 : 0, QString(missing, u'0'));
        else
            text->prepend(QString(missing, u' '));
        out += *text;
    }
    if (next < arguments.size())
        return invalid("more values than verbs");
    return out + format.sliced(at);
}

} // namespace

TemplateFunctions builtinFunctions()
{
    const auto differs = [](Arguments a) {
        return equalsAny(a).map([](const QVariant &equal) { return QVariant(!equal.toBool()); });
    };
    const auto query = [](Arguments a) {
        return QString::fromLatin1(
            QUrl::toPercentEncoding(printValues(a, false), " ").replace(' ', '+'));
    };
    // The renderer stops at the argument that decides "and" or "or".
    const auto last = [](Arguments a) { return a.last(); };
    return {
        {"and", {"aa*", last}},
        {"or", {"aa*", last}},
        {"not", {"a", [](Arguments a) { return !isTruthy(a[0]); }}},
        {"eq", {"aaa*", equalsAny}},
        {"ne", {"aa", differs}},
        {"lt", {"aa", isOrdered<std::less<>>}},
        {"le", {"aa", isOrdered<std::less_equal<>>}},
        {"gt", {"aa", isOrdered<std::greater<>>}},
        {"ge", {"aa", isOrdered<std::greater_equal<>>}},
        {"len", {"a", lengthOfValue}},
        {"index", {"aa*", indexValue}},
        {"slice", {"ai*", sliceValue}},
        {"print", {"a*", [](Arguments a) { return printValues(a, false); }}},
        {"println", {"a*", [](Arguments a) { return printValues(a, true).append(u'\n'); }}},
        {"printf", {"sa*", printFormatted}},
        {"urlquery", {"a*", query}}};
}

bool isTruthy(const QVariant &value)
{
    if (isStringValue(value))
        return !value.toString().isEmpty();
    if (isNumberValue(value) || value.typeId() == QMetaType::Bool)
        return value.toDouble() != 0;
    return value.canConvert<KeyValue>() || !value.toList().isEmpty() || !value.toMap().isEmpty();
}

QString formatValue(const QVariant &value)
{
    return printValues({value}, false);
}

QString kindOfValue(const QVariant &value)
{
    switch (value.typeId()) {
    case QMetaType::QString:
        return "string";
    case QMetaType::LongLong:
        return "whole number";
    case QMetaType::Double:
        return "floating-point number";
    case QMetaType::Bool:
        return "boolean";
    case QMetaType::QVariantList:
        return "list";
    case QMetaType::QVariantMap:
        return "map";
    default:
        return value.isNull() ? "missing value" : "key-value pair";
    }
}

} // namespace qd::balancer
