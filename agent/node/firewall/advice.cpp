// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/firewall/advice.h"

#include "agent/network/firewall/chain.h"
#include "shared/protocol/api/methods/mesh.h"

#include <QRegularExpression>

namespace qd::firewall {
namespace {

/// How a firewall admits a port (%1 is the protocol, %2 the ports, %3 the source) or a device.
struct Dialect {
    QString prefix;
    QString fromAnyone;
    QString fromRange; ///< empty: it has no IPv4
    QString fromDevice;
    char rangeSeparator;
};

QStringList inputCommands(const Needs &needs, const QString &rules, const Dialect &dialect)
{
    using enum Opening::From;
    QStringList commands;
    if (needs.hasMesh && !rules.contains(QLatin1String(api::kMeshDevice)))
        commands << dialect.prefix + dialect.fromDevice.arg(api::kMeshDevice);
    QStringList optional;
    for (const Opening &each : needs.openings) {
        if (each.isNamedIn(rules))
            continue;
        QStringList &list = each.isOptional ? optional : commands;
        const QString ports = each.ports(dialect.rangeSeparator);
        if (each.from == Anyone || each.from == Mesh) {
            list << dialect.prefix + dialect.fromAnyone.arg(each.protocol, ports);
        } else if (!dialect.fromRange.isEmpty()) {
            for (const QString &range : each.from == Pods ? QList{needs.pods} : needs.nodes)
                list << dialect.prefix + dialect.fromRange.arg(each.protocol, ports, range);
        }
    }
    return commands.isEmpty() ? commands : commands + optional;
}

QStringList iptablesCommands(const Needs &needs, const QByteArray &saved, const QString &program)
{
    if (!network::refusesInput(saved))
        return {};
    const bool isIpv4 = program == u"iptables";
    static const QRegularExpression ownRule("\n-A QD-.*");
    const QString rules = QString::fromUtf8(saved).remove(ownRule);
    const Dialect ufw{"ufw allow ", "%2/%1", "from %3 to any port %2 proto %1", "in on %1", ':'};
    if (rules.contains(u"\n-A INPUT -j ufw")) // its commands cover both versions
        return isIpv4 ? inputCommands(needs, rules, ufw) : QStringList();
    QStringList commands = inputCommands(
        needs, rules,
        {program + " -I INPUT ", "-p %1 --dport %2 -j ACCEPT",
         isIpv4 ? "-s %3 -p %1 --dport %2 -j ACCEPT" : "", "-i %1 -j ACCEPT", ':'});
    if (isIpv4 && !needs.pods.isEmpty() && !rules.contains(u"-p icmp")) // the overlay's probes
        commands << "iptables -I INPUT -s " + needs.pods + " -p icmp -j ACCEPT";
    return commands;
}

/// firewalld also rejects forwarded packets, so open ports are not enough for pods.
QStringList firewalldCommands(const Needs &needs, const QString &rules)
{
    const auto isTrusted = [&rules](const QString &range) {
        return rules.contains(
            QRegularExpression("saddr " + QRegularExpression::escape(range) + " .*_trusted"));
    };
    const Dialect dialect{
        "firewall-cmd --permanent ", "--add-port=%2/%1",
        "--add-rich-rule='rule family=ipv4 source address=%3 port port=%2 protocol=%1 accept'",
        "--zone=trusted --add-interface=%1", '-'};
    QStringList commands;
    if (needs.hasMesh || !isTrusted(needs.nodes.value(0)))
        commands = inputCommands(needs, rules, dialect);
    if (!needs.pods.isEmpty() && !isTrusted(needs.pods))
        commands << dialect.prefix + "--zone=trusted --add-source=" + needs.pods;
    return commands.isEmpty() ? commands : commands << "firewall-cmd --reload";
}

/// A drop in any table is final, so these rules include what the agent accepts in iptables.
QStringList nftCommands(const Needs &needs, const QString &table, const QString &rules)
{
    static const QRegularExpression baseChain(
        R"((?s)\tchain ([\w.-]+) \{\s+type filter hook (input|forward) (.*?)\n\t\})");
    static const QRegularExpression refusal(
        R"(policy drop|\n\t\t(counter (packets \d+ bytes \d+ )?|log .*)*(drop|reject))");
    QStringList commands;
    for (const QRegularExpressionMatch &chain : baseChain.globalMatch(rules)) {
        const QString name = chain.captured(1);
        const bool isIptables = table == u"ip filter" && name.isUpper();
        if (isIptables || !chain.captured(3).contains(refusal))
            continue;
        const QString insert = "nft insert rule " + table + u' ' + name + u' ';
        QStringList matches;
        if (chain.captured(2) == u"input") {
            commands += inputCommands(
                needs, rules,
                {insert, "%1 dport %2 accept", "ip saddr %3 %1 dport %2 accept",
                 "iifname %1 accept", '-'});
            matches << "ip saddr %1 ct status dnat"
                    << "ip saddr %1 icmp type echo-request";
        } else {
            matches << "ip saddr %1"
                    << "ip daddr %1";
            if (needs.hasMesh && !chain.captured(3).contains(QLatin1String(api::kMeshDevice)))
                commands << insert + QString("iifname %1 oifname %1 accept").arg(api::kMeshDevice);
        }
        for (const QString &match : needs.pods.isEmpty() ? QStringList() : matches) {
            if (const QString rule = match.arg(needs.pods) + " accept";
                !chain.captured(3).contains(rule))
                commands << insert + rule;
        }
    }
    return commands;
}

} // namespace

QStringList commandsFor(const Needs &needs, const HostRules &host)
{
    static const QRegularExpression foreignTable(
        R"((?ms)^table ((?:ip|inet) (?!quarterdeck)[\w.-]+) \{(.*?)^\})");
    QStringList commands = iptablesCommands(needs, host.iptables, "iptables") +
                           iptablesCommands(needs, host.ip6tables, "ip6tables");
    for (const QRegularExpressionMatch &table : foreignTable.globalMatch(host.nftables)) {
        commands += table.captured(1) == u"inet firewalld"
                        ? firewalldCommands(needs, table.captured(2))
                        : nftCommands(needs, table.captured(1), table.captured(2));
    }
    return commands;
}

} // namespace qd::firewall
