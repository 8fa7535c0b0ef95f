// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/engine/confd_functions.h"

#include "agent/network/balancer/engine/template_syntax.h"
#include "shared/base/json_text.h"
#include "shared/base/nesting_limits.h"
#include "shared/os/text_file.h"

#include <QDir>
#include <QJsonArray>
#include <QJsonObject>
#include <QRegularExpression>

namespace qd::balancer {
namespace {

using Values = const QVariantList &;

constexpr qint64 kMaxSequence = 1'000'000;

QString textAt(Values values, qsizetype index)
{
    return values.value(index).toString();
}

QVariant listOfStrings(const QStringList &strings)
{
    return QVariantList(strings.begin(), strings.end());
}

/// The syntax of Go's path.Match: "*" and "?" do not match "/", only "^" negates a class, and a
/// backslash quotes the next character.
QRegularExpression keyMatcher(const QString &pattern)
{
    QString out;
    bool isInClass = false;
    for (qsizetype at = 0; at < pattern.size(); ++at) {
        const QChar c = pattern[at];
        if (c == u'\\' && at + 1 < pattern.size()) {
            ++at;
        } else if (c == (isInClass ? u']' : u'[')) {
            isInClass = !isInClass;
            out += c;
            continue;
        } else if (isInClass ? c == u'^' || c == u'-' : c == u'*' || c == u'?') {
            out += isInClass ? QString(c) : QString(c == u'*' ? "[^/]*" : "[^/]");
            continue;
        }
        const QChar literal = pattern[at];
        out += literal.isSurrogate() ? literal : QRegularExpression::escape(QString(literal));
    }
    return QRegularExpression(QRegularExpression::anchoredPattern(out));
}

Result<QList<KeyValue>> matchingPairs(const KeyValues &store, const QString &pattern)
{
    static const QRegularExpression wildcard(R"([*?\[\\])");
    const QRegularExpression matcher = keyMatcher(pattern);
    if (!matcher.isValid())
        return fail(code::badInput, QStringLiteral("invalid pattern \"%1\"").arg(pattern));
    const QString prefix = pattern.left(pattern.indexOf(wildcard));
    QList<KeyValue> out;
    for (auto each = store.lowerBound(prefix); each != store.end() && each.key().startsWith(prefix);
         ++each) {
        if (matcher.match(each.key()).hasMatch())
            out.append({each.key(), each.value()});
    }
    return out;
}

QVariant childNames(const KeyValues &store, const QString &directory, bool onlyDirectories)
{
    const QString path = QDir::cleanPath(u'/' + directory);
    const QString prefix = path == u"/" ? path : path + u'/';
    QStringList names;
    if (store.contains(path) && !onlyDirectories)
        names.append(path.section(u'/', -1));
    for (auto each = store.lowerBound(prefix); each != store.end() && each.key().startsWith(prefix);
         ++each) {
        const QString rest = each.key().sliced(prefix.size());
        if (!onlyDirectories || rest.contains(u'/'))
            names.append(rest.section(u'/', 0, 0));
    }
    names.sort();
    names.removeDuplicates();
    return listOfStrings(names);
}

TemplateFunctions storeFunctions(const KeyValues &store)
{
    const auto getv = [store](Values a) -> Result<QVariant> {
        if (a.size() == 1 && !store.contains(textAt(a, 0)))
            return fail(code::notFound, "key does not exist: " + textAt(a, 0));
        return store.value(textAt(a, 0), textAt(a, 1));
    };
    const auto get = [getv](Values a) {
        return getv(a).map([&](const QVariant &value) {
            return QVariant::fromValue(KeyValue{textAt(a, 0), value.toString()});
        });
    };
    const auto gets = [store](Values a) {
        return matchingPairs(store, textAt(a, 0)).map([](const QList<KeyValue> &pairs) {
            QVariantList out;
            for (const KeyValue &pair : pairs)
                out.append(QVariant::fromValue(pair));
            return QVariant(out);
        });
    };
    const auto getvs = [store](Values a) {
        return matchingPairs(store, textAt(a, 0)).map([](const QList<KeyValue> &pairs) {
            QStringList out;
            for (const KeyValue &pair : pairs)
                out.append(pair.value);
            out.sort();
            return listOfStrings(out);
        });
    };
    return {
        {"exists", {"s", [store](Values a) { return store.contains(textAt(a, 0)); }}},
        {"get", {"s", get}},
        {"getv", {"ss?", getv}},
        {"gets", {"s", gets}},
        {"getvs", {"s", getvs}},
        {"ls", {"s", [store](Values a) { return childNames(store, textAt(a, 0), false); }}},
        {"lsdir", {"s", [store](Values a) { return childNames(store, textAt(a, 0), true); }}}};
}

Result<QVariant> decodeJsonValue(const QString &text, bool wantsArray)
{
    const QByteArray bytes = text.toUtf8();
    QD_TRY(checkJsonNesting(bytes));
    QD_TRY_ASSIGN(document, parseJsonDocument(bytes, "invalid JSON at offset {offset}: {reason}"));
    if (document->isArray() != wantsArray)
        return fail(
            code::badInput, wantsArray ? "expected a JSON array" : "expected a JSON object");
    return document->toVariant();
}

Result<QVariant> joinStrings(Values a)
{
    QString out;
    const QVariantList items = a[0].toList();
    for (qsizetype i = 0; i < items.size() && out.size() <= kMaxRenderedSize; ++i)
        out += (i > 0 ? textAt(a, 1) : QString()) + formatValue(items[i]);
    return out;
}

Result<QVariant> splitString(Values a)
{
    const QString separator = textAt(a, 1);
    if (textAt(a, 0).count(separator) > kMaxSequence)
        return fail(code::limit, "the result is too large");
    return listOfStrings(textAt(a, 0).split(
        separator, separator.isEmpty() ? Qt::SkipEmptyParts : Qt::KeepEmptyParts));
}

Result<QVariant> replaceStrings(Values a)
{
    const QString text = textAt(a, 0);
    const QString old = textAt(a, 1);
    if (old.isEmpty())
        return fail(code::badInput, "the text to replace is empty");
    QString out;
    qsizetype at = 0;
    for (quint64 left = a[3].toULongLong(); left != 0 && out.size() <= kMaxRenderedSize; --left) {
        const qsizetype found = text.indexOf(old, at);
        if (found < 0)
            break;
        out += text.sliced(at, found - at) + textAt(a, 2);
        at = found + old.size();
    }
    return out + text.sliced(at);
}

Result<QVariant> decodeBase64Text(Values a)
{
    const auto bytes = QByteArray::fromBase64Encoding(
        textAt(a, 0).toLatin1().replace('\n', ""), QByteArray::AbortOnBase64DecodingErrors);
    if (!bytes || firstNonUtf8Line(*bytes) != 0)
        return fail(code::badInput, "expected UTF-8 text in base64");
    return QString::fromUtf8(*bytes);
}

QVariant baseName(Values a)
{
    const QString name = textAt(a, 0).section(u'/', -1, -1, QString::SectionSkipEmpty);
    return !name.isEmpty() ? name : QString(textAt(a, 0).isEmpty() ? "." : "/");
}

QVariant directoryName(Values a)
{
    const QString head = textAt(a, 0).left(textAt(a, 0).lastIndexOf(u'/') + 1);
    return head.isEmpty() ? "." : QDir::cleanPath(head);
}

TemplateFunctions stringFunctions()
{
    const auto trimSuffix = [](Values a) {
        return textAt(a, 0).chopped(textAt(a, 0).endsWith(textAt(a, 1)) ? textAt(a, 1).size() : 0);
    };
    const auto parseBool = [](Values a) -> Result<QVariant> {
        const qsizetype at =
            QStringList{"0", "f", "false", "1", "t", "true"}.indexOf(textAt(a, 0).toLower());
        if (at < 0)
            return fail(code::badInput, QStringLiteral("invalid boolean \"%1\"").arg(textAt(a, 0)));
        return at >= 3;
    };
    const auto atoi = [](Values a) -> Result<QVariant> {
        bool ok = false;
        const qint64 number = textAt(a, 0).toLongLong(&ok);
        if (!ok)
            return fail(code::badInput, QStringLiteral("invalid number \"%1\"").arg(textAt(a, 0)));
        return number;
    };
    return {
        {"base", {"s", baseName}},
        {"dir", {"s", directoryName}},
        {"split", {"ss", splitString}},
        {"join", {"ls", joinStrings}},
        {"replace", {"sssi", replaceStrings}},
        {"trimSuffix", {"ss", trimSuffix}},
        {"toUpper", {"s", [](Values a) { return textAt(a, 0).toUpper(); }}},
        {"toLower", {"s", [](Values a) { return textAt(a, 0).toLower(); }}},
        {"contains", {"ss", [](Values a) { return textAt(a, 0).contains(textAt(a, 1)); }}},
        {"json", {"s", [](Values a) { return decodeJsonValue(textAt(a, 0), false); }}},
        {"jsonArray", {"s", [](Values a) { return decodeJsonValue(textAt(a, 0), true); }}},
        {"base64Encode", {"s", [](Values a) { return QString(textAt(a, 0).toUtf8().toBase64()); }}},
        {"base64Decode", {"s", decodeBase64Text}},
        {"parseBool", {"s", parseBool}},
        {"atoi", {"s", atoi}}};
}

/// Wraps around on overflow, as Go does.
template <class Operation>
QVariant wrappingArithmetic(Values a)
{
    return qint64(Operation()(a[0].toULongLong(), a[1].toULongLong()));
}

template <class Operation>
Result<QVariant> divideNumbers(Values a)
{
    if (a[1].toLongLong() == 0)
        return fail(code::badInput, "division by zero");
    if (a[1].toLongLong() == -1 && a[0].toLongLong() == std::numeric_limits<qint64>::min())
        return Operation()(a[0].toLongLong(), 1LL);
    return Operation()(a[0].toLongLong(), a[1].toLongLong());
}

Result<QVariant> numberSequence(Values a)
{
    QVariantList out;
    if (a[0].toLongLong() > a[1].toLongLong())
        return out;
    const quint64 steps = a[1].toULongLong() - a[0].toULongLong();
    if (steps >= kMaxSequence)
        return fail(code::limit, "the result is too large");
    for (qint64 i = 0; i <= qint64(steps); ++i)
        out.append(a[0].toLongLong() + i);
    return out;
}

/// Bounds the nesting, which a loop could otherwise grow until destroying it overflows the stack.
bool isShallowMap(const QVariant &value, int depth, qint64 &budget)
{
    if (value.typeId() != QMetaType::QVariantMap)
        return true;
    const QVariantMap map = value.toMap();
    return depth < kMaxTemplateDepth && --budget > 0 &&
           std::all_of(map.begin(), map.end(), [&](const QVariant &item) {
               return isShallowMap(item, depth + 1, budget);
           });
}

Result<QVariant> makeMapValue(Values a)
{
    QVariantMap out;
    for (qsizetype i = 0; i < a.size(); i += 2) {
        if (a[i].typeId() != QMetaType::QString || i + 1 == a.size())
            return fail(code::badInput, "expected pairs of a string and a value");
        out.insert(textAt(a, i), a[i + 1]);
    }
    if (qint64 budget = 10'000; !isShallowMap(out, 0, budget))
        return fail(code::limit, "the result is nested too deeply");
    return out;
}

QVariant sortedByLength(Values a)
{
    const auto length = [](const QVariant &item) {
        return (item.canConvert<KeyValue>() ? item.value<KeyValue>().key : item.toString()).size();
    };
    QVariantList out = a[0].toList();
    std::stable_sort(out.begin(), out.end(), [&](const QVariant &left, const QVariant &right) {
        return length(left) < length(right);
    });
    return out;
}

} // namespace

TemplateFunctions confdFunctions(const KeyValues &store)
{
    const auto reverse = [](Values a) {
        const QVariantList items = a[0].toList();
        return QVariant(QVariantList(items.rbegin(), items.rend()));
    };
    TemplateFunctions all{
        {"add", {"ii", wrappingArithmetic<std::plus<>>}},
        {"sub", {"ii", wrappingArithmetic<std::minus<>>}},
        {"mul", {"ii", wrappingArithmetic<std::multiplies<>>}},
        {"div", {"ii", divideNumbers<std::divides<>>}},
        {"mod", {"ii", divideNumbers<std::modulus<>>}},
        {"seq", {"ii", numberSequence}},
        {"map", {"a*", makeMapValue}},
        {"reverse", {"l", reverse}},
        {"sortByLength", {"l", sortedByLength}},
        {"sortKVByLength", {"l", sortedByLength}}};
    all.insert(storeFunctions(store));
    all.insert(stringFunctions());
    return all;
}

} // namespace qd::balancer
