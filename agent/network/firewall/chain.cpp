// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/chain.h"

#include <QRegularExpression>

namespace qd::network {
namespace {

QByteArrayList linesOfTable(const QByteArray &saved, const QByteArray &table)
{
    QByteArrayList lines;
    bool isInside = false;
    for (const QByteArray &line : saved.split('\n')) {
        if (line.startsWith('*'))
            isInside = line.sliced(1) == table;
        else if (isInside)
            lines.append(line);
    }
    return lines;
}

QByteArrayList rulesOfChain(const QByteArrayList &table, const QByteArray &chain)
{
    const QByteArray append = "-A " + chain + ' ';
    QByteArrayList rules;
    for (const QByteArray &line : table) {
        if (line.startsWith(append))
            rules.append(line.sliced(append.size()));
    }
    return rules;
}

/// The target of a rule that matches all packets, or all of TCP or UDP. Empty for other rules.
QByteArray catchAllTarget(const QByteArray &rule)
{
    static const QRegularExpression form(
        R"(^(?:-[pm] (?:tcp|udp) |-m comment --comment (?:"[^"]*"|\S+) |)"
        R"(-m \w+ --(?:ct)?state (?:INVALID,)?NEW )*-[jg] (\S+))");
    return form.match(QString::fromLatin1(rule)).captured(1).toLatin1();
}

bool isRefusal(const QByteArray &rule)
{
    const QByteArray target = catchAllTarget(rule);
    return target == "DROP" || target == "REJECT";
}

/// Whether the rule stands for a policy of DROP: it refuses everything, itself or through a chain
/// that otherwise only logs. Any narrower rule, such as a ban, is a decision that must keep its
/// precedence over ours.
bool isDefaultRefusal(const QByteArrayList &table, const QByteArray &rule)
{
    QByteArrayList called = rulesOfChain(table, catchAllTarget(rule));
    called.removeIf([](const QByteArray &each) { return each.contains("-j LOG"); });
    return isRefusal(rule) || (!called.isEmpty() && isRefusal(called.first()));
}

/// Leaves one copy of `own` in its place in `parent`, or none. Rules that end with it are copies.
QByteArray placeRule(
    const QByteArrayList &table, const QByteArray &parent, const QByteArray &own, bool isWanted,
    const QByteArray &precedes)
{
    QByteArrayList copies;
    int position = 0;
    int insertAt = 0; // the position of the first rule that it must precede
    bool isMisplaced = false;
    for (const QByteArray &rule : rulesOfChain(table, parent)) {
        if (rule.endsWith(own)) {
            copies.append(rule);
            isMisplaced = isMisplaced || insertAt != 0;
            continue;
        }
        ++position;
        const bool isNamed = !precedes.isEmpty() && QByteArray(' ' + rule).contains(precedes);
        if (insertAt == 0 && (isNamed || isDefaultRefusal(table, rule)))
            insertAt = position;
        // A position is outdated if Docker adds its rules between the listing and the insertion.
        if (insertAt == 0 && rule == "-j DOCKER-USER" && !copies.isEmpty())
            isMisplaced = true;
    }
    const bool isMissing = isWanted && (isMisplaced || !copies.removeOne(own));
    QByteArray script;
    for (const QByteArray &surplus : std::as_const(copies))
        script += "-D " + parent + ' ' + surplus + '\n';
    if (isMissing && insertAt == 0)
        script += "-A " + parent + ' ' + own + '\n';
    else if (isMissing)
        script += "-I " + parent + ' ' + QByteArray::number(insertAt) + ' ' + own + '\n';
    return script;
}

QByteArray inTable(const QByteArray &table, const QByteArray &script)
{
    return script.isEmpty() ? script : '*' + table + '\n' + script + "COMMIT\n";
}

} // namespace

QByteArray chainChanges(const QByteArray &saved, const Chain &chain)
{
    const QByteArrayList table = linesOfTable(saved, chain.table);
    const QByteArray declaration = ':' + chain.name + ' ';
    const bool exists = std::ranges::any_of(
        table, [&declaration](const QByteArray &line) { return line.startsWith(declaration); });
    const bool isWanted = !chain.rules.isEmpty();
    QByteArray script;
    if (exists != isWanted || rulesOfChain(table, chain.name) != chain.rules) {
        script += declaration + "- [0:0]\n"; // creates or flushes the chain
        for (const QByteArray &rule : chain.rules)
            script += "-A " + chain.name + ' ' + rule + '\n';
    }
    script += placeRule(table, chain.parent, "-j " + chain.name, isWanted, chain.precedes);
    if (exists && !isWanted)
        script += "-X " + chain.name + '\n';
    return inTable(chain.table, script);
}

QByteArray ruleChanges(const QByteArray &saved, const QByteArray &rule, bool isPresent)
{
    const QByteArrayList table = linesOfTable(saved, "filter");
    const qsizetype space = rule.indexOf(' ');
    return inTable(
        "filter", placeRule(table, rule.left(space), rule.mid(space + 1), isPresent, {}));
}

bool refusesInput(const QByteArray &saved)
{
    const QByteArrayList table = linesOfTable(saved, "filter");
    return saved.contains("\n:INPUT DROP") ||
           std::ranges::any_of(
               rulesOfChain(table, "INPUT"), std::bind_front(isDefaultRefusal, table));
}

} // namespace qd::network
