// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/relocation.h"

namespace qd::fleet {

namespace {

constexpr qsizetype kSpelledOut = 4;

QString whyNowhere(const QMap<QString, QString> &reasons, const Snapshot &snapshot)
{
    QStringList out;
    for (auto it = reasons.begin(); it != reasons.end() && out.size() < kSpelledOut; ++it)
        out.append(snapshot.nameOf(it.key()) + QStringLiteral(": ") + it.value());
    if (out.isEmpty())
        return QStringLiteral("there is no other node");
    if (reasons.size() > kSpelledOut)
        out.append(QStringLiteral("and %1 more").arg(reasons.size() - kSpelledOut));
    return out.join(QStringLiteral("; "));
}

} // namespace

QStringList boundTogether(const QString &unit, const Needs &local)
{
    QStringList out{unit};
    for (qsizetype i = 0; i < out.size(); ++i) {
        const QString name = out[i];
        const QStringList peers = local.value(name).peers;
        for (auto it = local.begin(); it != local.end(); ++it) {
            const bool bound = peers.contains(it.key()) || it->peers.contains(name);
            if (bound && !it->global && !out.contains(it.key()))
                out.append(it.key());
        }
    }
    return out;
}

QString leadOf(const Needs &units)
{
    for (auto it = units.begin(); it != units.end(); ++it) {
        const QStringList &peers = it->peers;
        const auto isOneOfThem = [&units](const QString &peer) { return units.contains(peer); };
        if (std::none_of(peers.begin(), peers.end(), isOneOfThem))
            return it.key();
    }
    return units.firstKey();
}

QString obstacleOfOthers(const Needs &units, const Machine &machine, const Tenants &there)
{
    if (units.size() == 1)
        return {};
    Tenants together = there;
    for (auto it = units.begin(); it != units.end(); ++it)
        together.insert(it.key(), it.value());
    for (auto it = units.begin(); it != units.end(); ++it) {
        together.remove(it.key());
        const QString why = obstacle({it.key(), it.value()}, machine, together);
        together.insert(it.key(), it.value());
        if (!why.isEmpty())
            return QStringLiteral("%1 must move with it: %2").arg(it.key(), why);
    }
    return {};
}

Choice relocate(
    const QStringList &units, const QString &from, Snapshot snapshot, const QStringList &avoided)
{
    Needs needs;
    for (const QString &unit : units)
        needs.insert(unit, snapshot.placed[from].take(unit));
    const QString lead = leadOf(needs);
    const auto close = [&snapshot](const QString &machine) {
        if (const auto it = snapshot.machines.find(machine); it != snapshot.machines.end())
            it->cordoned = true;
    };
    close(from);
    std::for_each(avoided.begin(), avoided.end(), close);
    QMap<QString, QString> refused; // those that would take the lead alone
    for (;;) {
        Choice choice = schedule({lead, needs.value(lead)}, snapshot);
        if (choice.node.isEmpty()) {
            choice.reasons.insert(refused);
            choice.reasons.remove(from);
            choice.sentence = whyNowhere(choice.reasons, snapshot);
            return choice;
        }
        const QString why = obstacleOfOthers(
            needs, *snapshot.machines.constFind(choice.node), snapshot.on(choice.node));
        if (why.isEmpty())
            return choice;
        refused.insert(choice.node, why);
        close(choice.node);
    }
}

void reassign(
    const QStringList &units, const QString &from, const QString &to, Snapshot &snapshot,
    QList<TargetWrite> &writes)
{
    for (const QString &unit : units) {
        const Requirements need = snapshot.placed[from].take(unit);
        snapshot.placed[to].insert(unit, need);
        writes.append({TargetWrite::Unassign, unit, from});
        writes.append({TargetWrite::Assign, unit, to});
    }
}

} // namespace qd::fleet
