// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/engine/firewall_rules.h"

#include <QByteArrayList>

namespace qd::network {
namespace {

struct Chain {
    QByteArray table;
    QByteArray parent;
    QByteArray name;
    QByteArrayList rules; ///< as iptables-save prints them; none: the chain must not exist
};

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

QByteArray chainChanges(const QByteArray &saved, const Chain &chain)
{
    const QByteArray append = "-A " + chain.name + ' ';
    bool exists = false;
    QByteArrayList rules;
    QByteArrayList jumps;
    for (const QByteArray &line : linesOfTable(saved, chain.table)) {
        if (line.startsWith(':' + chain.name + ' '))
            exists = true;
        else if (line.startsWith(append))
            rules.append(line.sliced(append.size()));
        else if (line.startsWith("-A " + chain.parent + ' ') && line.endsWith(" -j " + chain.name))
            jumps.append(line.sliced(3));
    }
    const bool isWanted = !chain.rules.isEmpty();
    const QByteArray jump = chain.parent + " -j " + chain.name;
    QByteArray script;
    if (exists != isWanted || rules != chain.rules) {
        script += ':' + chain.name + " - [0:0]\n"; // creates or flushes the chain
        for (const QByteArray &rule : chain.rules)
            script += append + rule + '\n';
    }
    if (isWanted && !jumps.removeOne(jump))
        script += "-A " + jump + '\n';
    for (const QByteArray &surplus : std::as_const(jumps))
        script += "-D " + surplus + '\n';
    if (exists && !isWanted)
        script += "-X " + chain.name + '\n';
    return script.isEmpty() ? script : '*' + chain.table + '\n' + script + "COMMIT\n";
}

} // namespace

QByteArray firewallChanges(const QByteArray &saved, const std::optional<LocalNetwork> &local)
{
    Chain forward{"filter", "FORWARD", kChainPrefix + QByteArray("-FWD"), {}};
    Chain nat{"nat", "POSTROUTING", kChainPrefix, {}};
    if (local) {
        const QByteArray from = "-s " + local->network.text().toLatin1();
        const QByteArray to = "-d " + local->network.text().toLatin1();
        forward.rules = {from + " -j ACCEPT", to + " -j ACCEPT"};
        if (local->masquerade) {
            nat.rules = {
                from + ' ' + to + " -j ACCEPT", from + " ! -d 224.0.0.0/4 -j MASQUERADE",
                "! " + from + " -d " + local->subnet.text().toLatin1() + " -j RETURN",
                "! " + from + ' ' + to + " -j MASQUERADE"};
        }
    }
    return chainChanges(saved, forward) + chainChanges(saved, nat);
}

} // namespace qd::network
