// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/firewall/denials.h"

#include "agent/network/firewall/chain.h"

namespace qd::firewall {
namespace {

/// One rule for each port or range, as iptables-save prints it.
QByteArrayList afterTranslation(const Rule &rule)
{
    using enum Match::Field;
    const auto option = [](const char *name, const QString &value) {
        return value.isEmpty() ? QByteArray() : QByteArray(name + (' ' + value.toUtf8()) + ' ');
    };
    const auto valueOf = [&rule](Match::Field field) { return rule.valuesOf(field).value(0); };
    const bool denies = rule.verdict == Rule::Verdict::Drop;
    const bool allows =
        rule.verdict == Rule::Verdict::Accept || rule.target.endsWith(u"-limit-accept");
    if ((!denies && !allows) || std::ranges::count(rule.matches, Unknown, &Match::field) > 0)
        return {};
    const QByteArray start = option("-s", valueOf(Source)) + option("-i", valueOf(Interface)) +
                             option("-p", valueOf(Protocol)) + "-m conntrack --ctstate DNAT " +
                             option("--ctorigdst", valueOf(Destination).remove("/32"));
    QByteArrayList lines;
    for (const QString &port : valueOf(Port).isEmpty() ? QStringList("") : rule.valuesOf(Port))
        lines << start + option("--ctorigdstport", port) + (denies ? "-j DROP" : "-j RETURN");
    return lines;
}

} // namespace

QByteArray denialChanges(const QString &pods, const QByteArray &saved)
{
    Ruleset set;
    if (saved.contains(":ufw-user-input ") && !readIptables(set, "ip", saved))
        return {}; // the chain stays as it is; the list of open ports reports the cause
    QByteArrayList rules;
    for (const Rule &rule : set.chains.value(kUfwChain))
        rules += afterTranslation(rule);
    while (!rules.isEmpty() && rules.last().endsWith("RETURN"))
        rules.removeLast();
    network::Chain chain{"mangle", "FORWARD", kDenialsChain, {}};
    const QByteArray range = pods.toLatin1();
    if (!rules.isEmpty() && !range.isEmpty()) {
        chain.rules = {
            "-m conntrack ! --ctstate NEW -j RETURN", "! -d " + range + " -j RETURN",
            "-s " + range + " -j RETURN"};
        chain.rules += rules;
    }
    return network::chainChanges(saved, chain);
}

} // namespace qd::firewall
