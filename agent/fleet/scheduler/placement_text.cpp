// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/scheduler/placement_text.h"

namespace qd::fleet {

namespace {

/// How many refusals, and machines of one refusal, a sentence spells out.
constexpr qsizetype kSpelledOut = 4;

QString machinesText(const QStringList &names)
{
    return names.size() > kSpelledOut ? QStringLiteral("%1 nodes").arg(names.size())
                                      : names.join(QStringLiteral(", "));
}

/// What it is the first of.
QString rankText(const Machine &machine, const Tenants &there, bool packs)
{
    if (packs)
        return QStringLiteral("the highest utilization (%1%)")
            .arg(qRound(-100 * rankOf(machine, there, true)));
    if (there.weight() == there.size())
        return QStringLiteral("the fewest units (%1)").arg(there.size());
    return QStringLiteral("the lowest load (%1)").arg(there.weight());
}

} // namespace

QString placedText(
    const Workload &workload, const Machine &machine, const Tenants &there, Policy policy,
    const Findings &findings)
{
    const QString on = QStringLiteral("On ") + nameOf(machine) + QStringLiteral(": ");
    if (!workload.need.machineId.isEmpty())
        return on + QStringLiteral("required by MachineID.");
    if (!workload.need.peers.isEmpty())
        return on + QStringLiteral("together with %1.")
                        .arg(workload.need.peers.join(QStringLiteral(" and ")));
    if (findings.machines == 1)
        return on + QStringLiteral("the only node.");
    qsizetype able = findings.machines;
    for (const QStringList &refused : findings.refusals)
        able -= refused.size();
    if (able == 1)
        return on + QStringLiteral("the only eligible node of %1.").arg(findings.machines);
    return QStringLiteral("On %1: %2 of %3eligible nodes.")
        .arg(
            nameOf(machine), rankText(machine, there, packs(workload.need, policy)),
            findings.complete ? QString::number(able) + u' ' : QString());
}

QString waitsText(const Findings &findings)
{
    if (findings.machines == 0)
        return QStringLiteral("Unschedulable: zero agents available.");
    if (!findings.complete)
        return QStringLiteral("Unschedulable: no agents able to run job (none of %1 nodes).")
            .arg(findings.machines);
    QMap<QString, QString> groups; // by the first machine's name, so that they are in its order
    for (auto it = findings.refusals.begin(); it != findings.refusals.end(); ++it) {
        QStringList names = it.value();
        std::sort(names.begin(), names.end());
        groups.insert(
            names.first() + it.key(), machinesText(names) + QStringLiteral(": ") + it.key());
    }
    QStringList spelled = groups.values().mid(0, kSpelledOut);
    if (groups.size() > kSpelledOut)
        spelled.append(QStringLiteral("and %1 more").arg(groups.size() - kSpelledOut));
    return QStringLiteral("Unschedulable: no agents able to run job (%1).")
        .arg(spelled.join(QStringLiteral("; ")));
}

QString cpuText(qint64 thousandths)
{
    return QString::number(double(thousandths) / 1000);
}

} // namespace qd::fleet
