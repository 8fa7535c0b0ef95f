// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/firewall/ruleset.h"

#include "shared/base/invalid.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>
#include <QRegularExpression>

namespace qd::firewall {
namespace {

using Field = Match::Field;
using Verdict = Rule::Verdict;

/// A larger set, such as a block list, counts as an unknown match.
constexpr qsizetype kMaxMatchValues = 1024;

Match matchOf(Field field, const QStringList &values, bool isNegated = false)
{
    if (values.size() > kMaxMatchValues || values.contains(QString()))
        return {.isNegated = isNegated};
    Match match{field, values, isNegated};
    if (field != Field::Source && field != Field::Destination)
        return match;
    for (const QString &value : values) {
        if (match.ranges.emplace_back(QHostAddress::parseSubnet(value)).first.isNull())
            return {.isNegated = isNegated};
    }
    return match;
}

Verdict verdictOf(const QString &word)
{
    static const QHash<QString, Verdict> verdicts{
        {"accept", Verdict::Accept}, {"drop", Verdict::Drop}, {"reject", Verdict::Drop},
        {"return", Verdict::Return}, {"jump", Verdict::Jump}, {"-j", Verdict::Jump},
        {"goto", Verdict::Goto},     {"-g", Verdict::Goto}};
    return verdicts.value(word.toLower());
}

Rule iptablesRule(const QString &table, QString text)
{
    static const QRegularExpression comment(R"( --comment ("(?:[^"\\]|\\.)*+"|\S+))");
    static const QRegularExpression option(R"((! )?(?<= )(-\S+)(?: ([^-! ]\S*))?)");
    static const QHash<QString, Field> fields{
        {"-p", Field::Protocol},   {"--dport", Field::Port},    {"--dports", Field::Port},
        {"-s", Field::Source},     {"-d", Field::Destination},  {"-i", Field::Interface},
        {"--state", Field::State}, {"--ctstate", Field::State}, {"--dst-type", Field::AddressType}};
    Rule rule;
    for (const QRegularExpressionMatch &each : option.globalMatch(text.remove(comment))) {
        const QString name = each.captured(2);
        const QString value = each.captured(3);
        if (name == u"--to-destination")
            return {rule.matches, Verdict::Translate, value};
        if (name == u"-m" || rule.verdict != Verdict::None) // the rest are the target's options
            continue;
        if (verdictOf(name) == Verdict::None) {
            rule.matches << matchOf(fields.value(name), value.split(u','), each.hasCaptured(1));
        } else {
            rule.verdict = verdictOf(verdictOf(value) == Verdict::None ? name : value);
            rule.target = table + value; // one such as LOG counts as an empty chain
        }
    }
    return rule;
}

/// An empty text stands for a value of an unknown form.
QStringList nftValues(const QJsonValue &value)
{
    const auto text = [](const QJsonValue &each) { return each.toVariant().toString(); };
    if (value[u"set"].isArray())
        return nftValues(value[u"set"]);
    if (const QJsonValue prefix = value[u"prefix"]; prefix.isObject())
        return {text(prefix[u"addr"]) + u'/' + text(prefix[u"len"])};
    if (const QJsonValue range = value[u"range"]; range[0].isDouble())
        return {text(range[0]) + u':' + text(range[1])};
    if (!value.isArray())
        return {text(value)};
    QStringList values;
    for (const auto &each : value.toArray())
        values += nftValues(each);
    return values;
}

/// A field of a header also implies the header's protocol.
QList<Match> nftMatches(const QJsonValue &left, const QStringList &values, const QString &op)
{
    static const QHash<QString, Field> fields{
        {"nfproto", Field::Family},    {"l4proto", Field::Protocol}, {"protocol", Field::Protocol},
        {"nexthdr", Field::Protocol},  {"dport", Field::Port},       {"saddr", Field::Source},
        {"daddr", Field::Destination}, {"iif", Field::Interface},    {"iifname", Field::Interface},
        {"ct state", Field::State},    {"ct status", Field::State}};
    const QString name = left[u"payload"][u"field"].toString(
        left[u"meta"][u"key"].toString("ct " + left[u"ct"][u"key"].toString()));
    const bool isKnown =
        (op == u"==" || op == u"in" || op == u"!=") && left[u"meta"][u"key"] != "protocol";
    QList<Match> matches{isKnown ? matchOf(fields.value(name), values, op == u"!=") : Match()};
    const QString header = left[u"payload"][u"protocol"].toString("th");
    if (header == u"ip" || header == u"ip6")
        matches << matchOf(Field::Family, {header == u"ip" ? "ipv4" : "ipv6"});
    else if (header == u"ether" || header == u"vlan")
        return {Match()};
    else if (header != u"th")
        matches << matchOf(Field::Protocol, {header});
    return matches;
}

Rule nftVerdict(const QString &table, const QList<Match> &matches, const QJsonObject &statement)
{
    const QString word = statement.keys().value(0);
    return {matches, verdictOf(word), table + statement[word][u"target"].toString()};
}

/// A verdict map becomes one rule for each element. `sets` has the elements of sets and maps.
QList<Rule> nftRules(const QString &table, const QJsonArray &statements, const QJsonObject &sets)
{
    const auto resolved = [&](const QJsonValue &value) {
        return value.toString().startsWith(u'@') ? sets[table + value.toString()] : value;
    };
    QList<Match> matches;
    QList<Rule> rules;
    for (const auto &each : statements) {
        const QJsonObject statement = each.toObject();
        if (const QJsonValue match = statement[u"match"]; match.isObject()) {
            const QStringList values = nftValues(resolved(match[u"right"]));
            matches += nftMatches(match[u"left"], values, match[u"op"].toString());
        } else if (const QJsonValue map = statement[u"vmap"]; map.isObject()) {
            for (const auto &element : resolved(map[u"data"])[u"set"].toArray()) {
                const QJsonArray pair = element.toArray();
                const auto key = nftMatches(map[u"key"], nftValues(pair.at(0)), "==");
                rules << nftVerdict(table, matches + key, pair.at(1).toObject());
            }
        } else if (const Rule rule = nftVerdict(table, matches, statement);
                   rule.verdict != Verdict::None) {
            rules << rule;
        } else if (!statement.contains(u"counter") && !statement.contains(u"log")) {
            matches << Match();
        }
    }
    return rules;
}

} // namespace

QStringList Rule::valuesOf(Field field) const
{
    for (const Match &match : matches) {
        if (match.field == field && !match.isNegated)
            return match.values;
    }
    return {};
}

Result<void> readIptables(Ruleset &set, const QString &family, const QByteArray &saved)
{
    QD_TRY(require(saved.size() <= kMaxRulesetBytes, "The iptables rules exceed 16 MiB"));
    QString table;
    for (const QString &line : QString::fromUtf8(saved).split(u'\n')) {
        const QString name = line.section(u' ', 0, 0).mid(1);
        const QString second = line.section(u' ', 1, 1);
        if (line.startsWith(u'*')) {
            table = family + u' ' + name + u' ';
        } else if (line.startsWith(u"-A ")) {
            set.chains[table + second] << iptablesRule(table, line);
        } else if (line.startsWith(u':')) {
            set.chains.insert(table + name, {});
            if (!table.endsWith(u" nat ") && (name == u"INPUT" || name == u"PREROUTING"))
                set.hooks.append({table + name, name == u"INPUT", second != u"DROP"});
        }
    }
    return {};
}

Result<void> readNftables(Ruleset &set, const QByteArray &json)
{
    QD_TRY(require(json.size() <= kMaxRulesetBytes, "The nftables rules exceed 16 MiB"));
    const QJsonValue items = QJsonDocument::fromJson(json)[u"nftables"];
    QD_TRY(require(items.isArray(), "nft did not list its rules"));
    const auto known = set.chains;
    QJsonObject sets;
    for (const auto &item : items.toArray()) { // a table's sets precede its rules
        const QString kind = item.toObject().keys().value(0);
        const QJsonValue body = item.toObject().value(kind);
        const QString table = body[u"family"].toString() + u' ' + body[u"table"].toString() + u' ';
        const QString name = body[kind == u"rule" ? u"chain" : u"name"].toString();
        const QString hook = body[u"type"] == "filter" ? body[u"hook"].toString() : QString();
        if (kind == u"set" || kind == u"map")
            sets[table + u'@' + name] = QJsonObject{{"set", body[u"elem"].toArray()}};
        if (known.contains(table + name))
            continue;
        if (kind == u"rule")
            set.chains[table + name] += nftRules(table, body[u"expr"].toArray(), sets);
        else if (hook == u"input" || hook == u"prerouting")
            set.hooks.append({table + name, hook == u"input", body[u"policy"] != "drop"});
    }
    return {};
}

} // namespace qd::firewall
