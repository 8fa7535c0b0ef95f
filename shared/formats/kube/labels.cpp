// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/labels.h"

#include "shared/base/invalid.h"

#include <QRegularExpression>
#include <algorithm>

namespace qd::kube {
namespace {

using Operator = Selector::Operator;
using Requirement = Selector::Requirement;

bool isLowerAlphanumeric(QChar c)
{
    return (c >= u'a' && c <= u'z') || (c >= u'0' && c <= u'9');
}

bool isAlphanumeric(QChar c)
{
    return isLowerAlphanumeric(c) || (c >= u'A' && c <= u'Z');
}

/// Not empty; characters from `inner` may stand between the first and the last.
bool isWord(QStringView text, bool (*isPlain)(QChar), QStringView inner)
{
    return !text.isEmpty() && isPlain(text.front()) && isPlain(text.back()) &&
           std::all_of(
               text.begin(), text.end(), [&](QChar c) { return isPlain(c) || inner.contains(c); });
}

Result<Requirement> checked(Requirement requirement)
{
    const auto &[key, op, values] = requirement;
    if (!isQualifiedName(key))
        return invalid(QStringLiteral("invalid label key \"%1\"").arg(key));
    if (op == Operator::Gt || op == Operator::Lt) {
        bool isInteger = false;
        values.value(0).toLongLong(&isInteger);
        if (values.size() != 1 || !isInteger)
            return invalid(QStringLiteral("Gt and Lt need one integer value"));
        return requirement;
    }
    if (values.isEmpty() == (op == Operator::In || op == Operator::NotIn))
        return invalid(
            QStringLiteral("In and NotIn need values; Exists and DoesNotExist allow none"));
    for (const QString &value : values) {
        if (!isLabelValue(value))
            return invalid(QStringLiteral("invalid label value \"%1\"").arg(value));
    }
    return requirement;
}

Result<Requirement> parseRequirement(const QString &text)
{
    static const QRegularExpression syntax(
        QStringLiteral(R"(\A(!?)\s*+([^\s!=<>()]++)\s*+)"
                       R"((?:(==?|!=|<|>)\s*+(\S*+)|(in|notin)\s*+\(([^()]*+)\))?\z)"));
    const auto match = syntax.match(text);
    const QString op = match.captured(3) + match.captured(5);
    const bool isNegated = match.capturedLength(1) > 0;
    if (!match.hasMatch() || (isNegated && !op.isEmpty()))
        return invalid(QStringLiteral("unable to parse requirement \"%1\"").arg(text));
    if (op.isEmpty())
        return checked(
            {match.captured(2), isNegated ? Operator::DoesNotExist : Operator::Exists, {}});
    QStringList values = (match.captured(4) + match.captured(6)).split(',');
    for (QString &value : values)
        value = value.trimmed();
    static const QMap<QString, Operator> operators{
        {"!=", Operator::NotIn},
        {"notin", Operator::NotIn},
        {"<", Operator::Lt},
        {">", Operator::Gt}};
    return checked({match.captured(2), operators.value(op, Operator::In), values});
}

bool holds(const Requirement &requirement, const StringMap &labels)
{
    const auto label = labels.constFind(requirement.key);
    if (label == labels.cend())
        return requirement.op == Operator::NotIn || requirement.op == Operator::DoesNotExist;
    switch (requirement.op) {
    case Operator::In:
        return requirement.values.contains(*label);
    case Operator::NotIn:
        return !requirement.values.contains(*label);
    case Operator::Exists:
        return true;
    case Operator::DoesNotExist:
        return false;
    case Operator::Gt:
    case Operator::Lt:
        break;
    }
    bool isInteger = false;
    const qint64 value = label->toLongLong(&isInteger);
    const qint64 bound = requirement.values.value(0).toLongLong();
    return isInteger && (requirement.op == Operator::Gt ? value > bound : value < bound);
}

QString requirementText(const Requirement &requirement)
{
    const auto &[key, op, values] = requirement;
    const QString list = values.join(',');
    switch (op) {
    case Operator::In:
        return values.size() == 1 ? key + '=' + list : key + " in (" + list + ')';
    case Operator::NotIn:
        return values.size() == 1 ? key + "!=" + list : key + " notin (" + list + ')';
    case Operator::Exists:
        return key;
    case Operator::DoesNotExist:
        return '!' + key;
    case Operator::Gt:
        return key + '>' + list;
    case Operator::Lt:
        break;
    }
    return key + '<' + list;
}

} // namespace

Result<Selector> Selector::parse(const QString &text)
{
    if (text.size() > kMaxSelectorLength)
        return invalid(
            QStringLiteral("the selector is longer than %1 characters").arg(kMaxSelectorLength));
    Selector selector;
    if (text.trimmed().isEmpty())
        return selector;
    qsizetype start = 0;
    bool inSet = false;
    for (qsizetype i = 0; i <= text.size(); ++i) {
        if (i < text.size() && (inSet || text[i] != ',')) {
            inSet = text[i] == '(' || (inSet && text[i] != ')');
            continue;
        }
        QD_TRY_ASSIGN(requirement, parseRequirement(text.mid(start, i - start).trimmed()));
        selector.requirements.append(*requirement);
        start = i + 1;
    }
    return selector;
}

Selector Selector::fromMap(const StringMap &labels)
{
    Selector selector;
    for (auto label = labels.begin(); label != labels.end(); ++label)
        selector.requirements.append({label.key(), Operator::In, {label.value()}});
    return selector;
}

Result<Selector> Selector::fromLabelSelector(const QJsonObject &selector)
{
    static const QStringList operators{"In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"};
    Selector result = fromMap(stringMapAt(selector, "matchLabels"));
    for (const QJsonObject &expression : objectsAt(selector, "matchExpressions")) {
        const QString op = stringAt(expression, "operator");
        if (!operators.contains(op))
            return invalid(QStringLiteral("\"%1\" is not a valid selector operator").arg(op));
        const auto requirement = checked(
            {stringAt(expression, "key"), Operator(operators.indexOf(op)),
             stringsAt(expression, "values")});
        QD_TRY(requirement);
        result.requirements.append(*requirement);
    }
    return result;
}

bool Selector::matches(const StringMap &labels) const
{
    return std::ranges::all_of(
        requirements, [&](const Requirement &requirement) { return holds(requirement, labels); });
}

QString Selector::toString() const
{
    QStringList parts;
    for (const Requirement &requirement : requirements)
        parts.append(requirementText(requirement));
    return parts.join(',');
}

std::optional<Selector> podSelectorOf(const QJsonObject &object)
{
    // A map of labels has only strings as values, and a label selector has none.
    const QJsonObject field = objectAt(object, "spec.selector");
    if (field.isEmpty())
        return std::nullopt;
    if (field.begin().value().isString())
        return Selector::fromMap(stringMapAt(object, "spec.selector"));
    const auto selector = Selector::fromLabelSelector(field);
    return selector && !selector->isEmpty() ? std::optional(*selector) : std::nullopt;
}

bool isDnsLabel(const QString &text)
{
    return text.size() <= 63 && isWord(text, isLowerAlphanumeric, u"-");
}

bool isDnsSubdomain(const QString &text)
{
    return text.size() <= 253 &&
           std::ranges::all_of(QStringView(text).split(u'.'), [](QStringView label) {
               return isWord(label, isLowerAlphanumeric, u"-");
           });
}

bool isQualifiedName(const QString &text)
{
    const qsizetype slash = text.indexOf('/');
    const QString name = text.mid(slash + 1);
    return (slash < 0 || isDnsSubdomain(text.left(slash))) && !name.isEmpty() && isLabelValue(name);
}

bool isLabelValue(const QString &text)
{
    return text.isEmpty() || (text.size() <= 63 && isWord(text, isAlphanumeric, u"-_."));
}

} // namespace qd::kube
