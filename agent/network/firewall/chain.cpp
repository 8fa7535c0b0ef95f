// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/firewall/chain.h"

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

} // namespace

QByteArray chainChanges(const QByteArray &saved, const Chain &chain)
{
    const QByteArray append = "-A " + chain.name + ' ';
    bool exists = false;
    QByteArrayList rules;
    const QByteArray jump = chain.parent + " -j " + chain.name;
    QByteArrayList jumps;
    int position = 0;
    int insertAt = 0; // the position of the first rule that the jump must precede
    bool isMisplaced = false;
    for (const QByteArray &line : linesOfTable(saved, chain.table)) {
        if (line.startsWith(':' + chain.name + ' '))
            exists = true;
        else if (line.startsWith(append))
            rules.append(line.sliced(append.size()));
        if (!line.startsWith("-A " + chain.parent + ' '))
            continue;
        if (line.endsWith(" -j " + chain.name)) {
            jumps.append(line.sliced(3));
            isMisplaced = isMisplaced || insertAt != 0;
            continue;
        }
        ++position;
        if (insertAt == 0 && !chain.precedes.isEmpty() && line.contains(chain.precedes))
            insertAt = position;
    }
    const bool isWanted = !chain.rules.isEmpty();
    QByteArray script;
    if (exists != isWanted || rules != chain.rules) {
        script += ':' + chain.name + " - [0:0]\n"; // creates or flushes the chain
        for (const QByteArray &rule : chain.rules)
            script += append + rule + '\n';
    }
    const bool needsJump = isWanted && (isMisplaced || !jumps.removeOne(jump));
    for (const QByteArray &surplus : std::as_const(jumps))
        script += "-D " + surplus + '\n';
    if (needsJump && insertAt == 0)
        script += "-A " + jump + '\n';
    else if (needsJump)
        script +=
            "-I " + chain.parent + ' ' + QByteArray::number(insertAt) + " -j " + chain.name + '\n';
    if (exists && !isWanted)
        script += "-X " + chain.name + '\n';
    return script.isEmpty() ? script : '*' + chain.table + '\n' + script + "COMMIT\n";
}

} // namespace qd::network
