// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_placement.h"

#include "console/client/api/cluster_api.h"
#include "shared/async/while_alive.h"

namespace qd::models {
namespace {

/// What of a unit decides on its place.
QString markOf(const Unit *unit)
{
    if (!unit)
        return {};
    return QStringList{unit->machineId, unit->reason, unit->hash, nameOf(unit->desired)}.join(
        u'\n');
}

/// "8 units, 3.2 of 8.0 GiB and 1.5 of 4 cores free"
QString loadOf(const MachineVerdict &machine)
{
    QString out = machine.units == 1 ? UnitPlacement::tr("1 unit")
                                     : UnitPlacement::tr("%1 units").arg(machine.units);
    if (machine.load != machine.units)
        out += UnitPlacement::tr(", load %1").arg(machine.load);
    constexpr double kGiB = 1024.0 * 1024 * 1024;
    if (machine.memory > 0)
        out += UnitPlacement::tr(", %1 of %2 GiB free")
                   .arg(double(machine.memoryFree) / kGiB, 0, 'f', 1)
                   .arg(double(machine.memory) / kGiB, 0, 'f', 1);
    if (machine.cpu > 0)
        out += UnitPlacement::tr(", %1 of %2 cores free").arg(machine.cpuFree).arg(machine.cpu);
    return out;
}

QVariantMap rowOf(const MachineVerdict &machine, const Placement &answer)
{
    const bool isAble = machine.refusal.isEmpty();
    const bool isBest = machine.machineId == answer.bestId;
    return {
        {QStringLiteral("name"), shownName(machine.machineName, machine.machineId)},
        {QStringLiteral("says"), isBest   ? UnitPlacement::tr("Best fit")
                                 : isAble ? UnitPlacement::tr("Eligible")
                                          : machine.refusal},
        {QStringLiteral("note"), loadOf(machine)},
        {QStringLiteral("tone"), int(isBest   ? Tone::Good
                                     : isAble ? Tone::Busy
                                              : Tone::Warn)},
        {QStringLiteral("lit"), isBest},
        {QStringLiteral("tag"),
         machine.machineId == answer.machineId ? UnitPlacement::tr("current") : QString()}};
}

} // namespace

UnitPlacement::UnitPlacement(const UnitsModel &units, QObject *parent)
    : QObject(parent)
    , m_units(units)
{
    connect(&units, &LiveTable::applied, this, &UnitPlacement::unitsChanged);
}

void UnitPlacement::setClient(session::Client *client)
{
    m_client = client;
    if (!client)
        setUnit({});
}

void UnitPlacement::setUnit(const QString &unit)
{
    if (m_unit == unit)
        return;
    m_unit = unit;
    m_answer = {};
    m_machines.clear();
    m_trouble.clear();
    m_phase = unit.isEmpty() ? Idle : Asking;
    Q_EMIT changed();
    ask();
}

void UnitPlacement::unitsChanged()
{
    if (!m_unit.isEmpty() && markOf(m_units.find(m_unit)) != m_asked)
        ask();
}

void UnitPlacement::ask()
{
    const int question = ++m_question;
    if (!m_client || m_unit.isEmpty())
        return;
    m_asked = markOf(m_units.find(m_unit));
    session::ClusterApi(*m_client).unitExplain(m_unit).then(
        whileAlive(this, [this, question](const Result<Placement> &answer) {
            if (question == m_question)
                take(answer);
        }));
}

void UnitPlacement::take(const Result<Placement> &answer)
{
    m_phase = answer ? Known : Failed;
    m_trouble = answer ? QString() : answer.error().text();
    m_answer = answer.value_or(Placement());
    m_machines.clear();
    for (const MachineVerdict &machine : std::as_const(m_answer.machines))
        m_machines.append(rowOf(machine, m_answer));
    Q_EMIT changed();
}

QString UnitPlacement::decided() const
{
    return m_answer.reason == m_answer.sentence ? QString() : m_answer.reason;
}

QString UnitPlacement::counts() const
{
    const int all = m_answer.able + m_answer.refused;
    if (all == 0)
        return {};
    return tr("%1 of %2 eligible").arg(m_answer.able).arg(all);
}

} // namespace qd::models
