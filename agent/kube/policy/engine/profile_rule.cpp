// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/profile_rule.h"

#include "shared/base/string_utils.h"

#include <QJsonArray>
#include <QRegularExpression>

namespace qd::policy {
namespace {

constexpr qsizetype kMaxAnnotationLength = 65'536;

tl::unexpected<Error> invalidRule(const QString &what, const QString &value)
{
    return fail(code::badInput, QStringLiteral("Invalid %1 \"%2\".").arg(what, value.left(80)));
}

QString scalarText(const QJsonValue &value)
{
    return value.isDouble() ? QString::number(value.toDouble()) : value.toString();
}

QString portText(const RangeSet::Range &range)
{
    const QString first = QString::number(range.first);
    return range.first == range.second ? first : first + u':' + QString::number(range.second);
}

Result<void> readSideField(ProfileRule::Side &side, const QString &field, const QJsonValue &value)
{
    static const QRegularExpression range(R"(\A([0-9]{1,5})(?:[:-]([0-9]{1,5}))?\z)");
    if (field == u"tag" && isCalicoName(value.toString())) {
        side.tag = value.toString();
    } else if (field == u"net" && parseCidr(value.toString())) {
        side.net = value.toString();
    } else if (field == u"ports" && value.isArray() && value.toArray().size() <= kMaxRulePorts) {
        for (const QJsonValue port : value.toArray()) {
            const auto match = range.match(scalarText(port));
            const uint first = match.captured(1).toUInt();
            const uint last = match.captured(2).isEmpty() ? first : match.captured(2).toUInt();
            if (first == 0 || first > last || last > 65535)
                return invalidRule("port", scalarText(port));
            side.ports.append({first, last});
        }
    } else {
        return invalidRule(field == u"net" ? "cidr" : field.left(80), scalarText(value));
    }
    return {};
}

Result<void> readRuleField(ProfileRule &rule, const QString &field, const QJsonValue &value)
{
    const QString text = scalarText(value);
    if (field.startsWith(u"src_") || field.startsWith(u"dst_"))
        return readSideField(
            field[0] == u's' ? rule.source : rule.destination, field.mid(4), value);
    if (field == u"icmp_type" || field == u"icmp_code") {
        bool isNumber = false;
        const int number = text.toInt(&isNumber);
        if (!isNumber || number < 0 || number > 254)
            return invalidRule("ICMP " + field.mid(5), text);
        (field == u"icmp_type" ? rule.icmpType : rule.icmpCode) = number;
    } else if (field == u"protocol") {
        if (protocolNumber(text) == 0)
            return invalidRule(field, text);
        rule.protocol = text;
    } else if (field != u"action") {
        return invalidRule("field", field);
    }
    return {};
}

} // namespace

int protocolNumber(const QString &name)
{
    static const QMap<QString, int> numbers{{"icmp", 1}, {"tcp", 6}, {"udp", 17}, {"sctp", 132}};
    return numbers.value(name);
}

bool isCalicoName(const QString &text)
{
    return matchesWhole(text, R"((?!\.\.?\z)[A-Za-z0-9_./-]{1,450})");
}

QJsonObject ProfileRule::toJson() const
{
    QJsonObject json{{"action", allows ? "allow" : "deny"}};
    const auto add = [&json](const QString &field, bool isSet, const QJsonValue &value) {
        if (isSet)
            json.insert(field, value);
    };
    add("protocol", !protocol.isEmpty(), protocol);
    add("icmp_type", icmpType >= 0, icmpType);
    add("icmp_code", icmpCode >= 0, icmpCode);
    for (const Side *side : {&source, &destination}) {
        const QString prefix = side == &source ? "src_" : "dst_";
        QJsonArray ports;
        for (const RangeSet::Range &range : side->ports)
            ports.append(
                range.first == range.second ? QJsonValue(int(range.first)) : portText(range));
        add(prefix + "tag", !side->tag.isEmpty(), side->tag);
        add(prefix + "net", !side->net.isEmpty(), side->net);
        add(prefix + "ports", !ports.isEmpty(), ports);
    }
    return json;
}

QString ProfileRule::text() const
{
    const auto phrase = [](const char *word, const QString &value) {
        return value.isEmpty() ? QString() : u' ' + QString(word) + u' ' + value;
    };
    QString result = QString((allows ? "allow " : "deny ") + protocol).trimmed() +
                     phrase("type", icmpType < 0 ? QString() : QString::number(icmpType)) +
                     phrase("code", icmpCode < 0 ? QString() : QString::number(icmpCode));
    for (const Side *side : {&source, &destination}) {
        QStringList ports;
        for (const RangeSet::Range &range : side->ports)
            ports.append(portText(range));
        const QString criteria = phrase("ports", ports.join(u',')) + phrase("tag", side->tag) +
                                 phrase("label", side->label) + phrase("cidr", side->net);
        result += phrase(side == &source ? "from" : "to", criteria.trimmed());
    }
    return result;
}

Result<ProfileRule> ruleFromJson(const QJsonValue &json)
{
    const QJsonObject object = json.toObject();
    const QString action = object.value(u"action").toString();
    if (action != u"allow" && action != u"deny")
        return invalidRule("action", action);
    ProfileRule rule;
    rule.allows = action == u"allow";
    for (auto field = object.begin(); field != object.end(); ++field) {
        if (field->isNull())
            continue;
        QD_TRY(readRuleField(rule, field.key(), field.value()));
    }
    const bool isIcmp = rule.protocol == u"icmp";
    if ((isIcmp || rule.protocol.isEmpty()) &&
        !(rule.source.ports.isEmpty() && rule.destination.ports.isEmpty()))
        return fail(
            code::badInput,
            QStringLiteral("Ports are not valid with protocol %1").arg(isIcmp ? "'icmp'" : "None"));
    if ((rule.icmpType >= 0 && !isIcmp) || (rule.icmpCode >= 0 && rule.icmpType < 0))
        return fail(code::badInput, "An ICMP type needs the protocol icmp; a code needs a type.");
    return rule;
}

Result<ProfileRule> parseRule(QStringList words, bool isAnnotation)
{
    QJsonObject json{{"action", words.isEmpty() ? QString() : words.takeFirst()}};
    if (protocolNumber(words.value(0)) != 0)
        json.insert(u"protocol", words.takeFirst());
    QString side;
    QString label;
    while (!words.isEmpty()) {
        const QString word = words.takeFirst();
        if ((word == u"from" || word == u"to") && words.size() > 1 && words[0] != u"to") {
            side = word == u"from" ? "src_" : "dst_";
            continue;
        }
        QString field;
        if (side.isEmpty() && (word == u"type" || word == u"code"))
            field = "icmp_" + word;
        else if (!side.isEmpty() && (word == u"ports" || word == u"tag" || word == u"cidr"))
            field = side + (word == u"cidr" ? "net" : word);
        const bool isLabel = isAnnotation && side == u"src_" && word == u"label" && label.isEmpty();
        if (words.isEmpty() || (!isLabel && (field.isEmpty() || json.contains(field))))
            return fail(code::badInput, QStringLiteral("Unexpected \"%1\".").arg(word.left(80)));
        const QString value = words.takeFirst();
        if (isLabel && value.indexOf(u'=') < 1)
            return invalidRule("label", value);
        if (isLabel)
            label = value;
        else if (word == u"ports")
            json.insert(field, QJsonArray::fromStringList(value.split(u',')));
        else
            json.insert(field, value);
    }
    auto rule = ruleFromJson(json);
    if (rule)
        rule->source.label = label;
    return rule;
}

Result<QList<ProfileRule>> parseAnnotation(const QString &text)
{
    if (text.size() > kMaxAnnotationLength || text.count(u';') > kMaxRules)
        return fail(code::limit, "It is too long, or has too many rules.");
    QList<ProfileRule> rules;
    for (const QString &part : text.split(u';')) {
        if (part.trimmed().isEmpty())
            continue;
        QD_TRY_ASSIGN(rule, parseRule(part.simplified().split(u' '), true));
        if (!rule->allows)
            return fail(code::badInput, "Only allow rules are valid.");
        rules.append(*rule);
    }
    return rules;
}

} // namespace qd::policy
