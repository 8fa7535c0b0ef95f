// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/fleetctl/listings.h"

#include "console/cli/fleetctl/columns.h"
#include "console/cli/fleetctl/unit_source.h"
#include "shared/base/string_utils.h"

#include <algorithm>

namespace qd::fleetctl {

namespace {

constexpr qsizetype kShortId = 8;
constexpr qsizetype kShortHash = 7;
const QString kNothing = QStringLiteral("-");

QString orNothing(const QString &text)
{
    return text.isEmpty() ? kNothing : text;
}

QString idText(const QString &id, bool full)
{
    return full ? id : id.left(kShortId) + QStringLiteral("...");
}

/// One column: its name, and what stands there in a row.
template <class Row>
using Column = std::pair<const char *, std::function<QString(const Row &)>>;

template <class Row>
int print(Job &job, const QList<Column<Row>> &known, const QList<Row> &rows)
{
    QList<Column<Row>> chosen;
    const QStringList names = job.flags.text(QStringLiteral("fields")).split(QLatin1Char(','));
    for (const QString &name : names) {
        const auto it =
            std::find_if(known.begin(), known.end(), [&name](const Column<Row> &column) {
                return name == QLatin1String(column.first);
            });
        if (it == known.end()) {
            job.streams.err(QStringLiteral("Invalid key in output format: \"%1\"").arg(name));
            return 1;
        }
        chosen.append(*it);
    }
    QList<QStringList> cells;
    if (!job.flags.isOn(QStringLiteral("no-legend"))) {
        QStringList heads;
        for (const QString &name : names)
            heads.append(name.toUpper());
        cells.append(heads);
    }
    for (const Row &row : rows) {
        QStringList line;
        for (const Column<Row> &column : std::as_const(chosen))
            line.append(column.second(row));
        cells.append(line);
    }
    QString text = inColumns(cells);
    text.chop(1);
    if (!cells.isEmpty())
        job.streams.out(text);
    return 0;
}

int complain(const Job &job, const char *what, const Error &error)
{
    job.streams.err(
        QStringLiteral("Error retrieving list of %1: %2").arg(QLatin1String(what), error.text()));
    return 1;
}

bool isFull(const Job &job)
{
    return job.flags.isOn(QStringLiteral("full"));
}

int listMachines(Job &job)
{
    const auto machines = job.registry.machines();
    if (!machines)
        return complain(job, "active machines", machines.error());
    const bool full = isFull(job);
    const auto metadata = [](const Machine &machine) {
        QStringList out;
        for (auto it = machine.metadata.begin(); it != machine.metadata.end(); ++it)
            out.append(it.key() + QLatin1Char('=') + it.value());
        return orNothing(out.join(QLatin1Char(',')));
    };
    return print<Machine>(
        job,
        {{"machine", [full](const Machine &machine) { return idText(machine.id, full); }},
         {"ip", [](const Machine &machine) { return orNothing(machine.address); }},
         {"metadata", metadata}},
        machines->values());
}

int listUnits(Job &job)
{
    auto states = job.registry.states();
    if (!states)
        return complain(job, "units from repository", states.error());
    const auto machines = job.registry.machines();
    if (!machines)
        return complain(job, "active machines", machines.error());
    std::sort(states->begin(), states->end(), [](const UnitState &one, const UnitState &other) {
        return std::tie(one.name, one.machineId) < std::tie(other.name, other.machineId);
    });
    const bool full = isFull(job);
    return print<UnitState>(
        job,
        {{"unit", [](const UnitState &state) { return state.name; }},
         {"machine",
          [&](const UnitState &state) { return legendOf(*machines, state.machineId, full); }},
         {"load", [](const UnitState &state) { return orNothing(state.load); }},
         {"active", [](const UnitState &state) { return orNothing(state.active); }},
         {"sub", [](const UnitState &state) { return orNothing(state.sub); }},
         {"hash",
          [full](const UnitState &state) {
              return orNothing(full ? state.hash : state.hash.left(kShortHash));
          }}},
        *states);
}

int listUnitFiles(Job &job)
{
    auto units = job.registry.units();
    if (!units)
        return complain(job, "units from repository", units.error());
    const auto machines = job.registry.machines();
    if (!machines)
        return complain(job, "active machines", machines.error());
    std::sort(units->begin(), units->end(), [](const StoredUnit &one, const StoredUnit &other) {
        return one.name < other.name;
    });
    const bool full = isFull(job);
    const auto target = [&](const StoredUnit &unit) {
        return unit.isGlobal() ? QStringLiteral("global")
                               : legendOf(*machines, unit.machineId, full);
    };
    return print<StoredUnit>(
        job,
        {{"unit", [](const StoredUnit &unit) { return unit.name; }},
         {"global",
          [](const StoredUnit &unit) {
              return unit.isGlobal() ? QStringLiteral("true") : QStringLiteral("false");
          }},
         {"hash",
          [full](const StoredUnit &unit) {
              return full ? unit.hash() : unit.hash().left(kShortHash);
          }},
         {"dstate", [](const StoredUnit &unit) { return orNothing(unit.desired); }},
         {"state",
          [](const StoredUnit &unit) {
              return unit.isGlobal() ? kNothing : orNothing(unit.current);
          }},
         {"target", target},
         {"tmachine", target},
         {"desc",
          [](const StoredUnit &unit) {
              return orNothing(
                  unit.file.value(QStringLiteral("Unit"), QStringLiteral("Description")));
          }}},
        *units);
}

/// What is free of it, and all of it.
QString roomText(const QString &free, const QString &all)
{
    return free + QLatin1Char('/') + all;
}

QString memoryText(const MachineVerdict &verdict)
{
    return verdict.memory == 0
               ? kNothing
               : roomText(formatSize(verdict.memoryFree), formatSize(verdict.memory));
}

QString cpuText(const MachineVerdict &verdict)
{
    const auto text = [](double cores) { return QString::number(cores); };
    return verdict.cpu == 0 ? kNothing : roomText(text(verdict.cpuFree), text(verdict.cpu));
}

int explain(Job &job)
{
    if (job.words.size() != 1) {
        job.streams.err(QStringLiteral("One unit must be provided"));
        return 1;
    }
    const QString name = unitNameOf(job.words.first());
    const auto placement = job.registry.explain(name);
    if (!placement) {
        job.streams.err(
            QStringLiteral("Error explaining unit %1: %2").arg(name, placement.error().text()));
        return 1;
    }
    const auto machines = job.registry.machines();
    if (!machines)
        return complain(job, "active machines", machines.error());
    job.streams.out(placement->reason);
    if (placement->bestId != placement->machineId)
        job.streams.out(QStringLiteral("If it were scheduled now: ") + placement->sentence);
    const bool full = isFull(job);
    const auto verdict = [&placement](const MachineVerdict &machine) {
        if (!machine.refusal.isEmpty())
            return machine.refusal;
        return machine.machineId == placement->bestId ? QStringLiteral("best candidate")
                                                      : QStringLiteral("able");
    };
    return print<MachineVerdict>(
        job,
        {{"machine",
          [&](const MachineVerdict &machine) {
              return legendOf(*machines, machine.machineId, full);
          }},
         {"name", [](const MachineVerdict &machine) { return machine.machineName; }},
         {"units", [](const MachineVerdict &machine) { return QString::number(machine.units); }},
         {"load", [](const MachineVerdict &machine) { return QString::number(machine.load); }},
         {"memory", memoryText},
         {"cpu", cpuText},
         {"verdict", verdict}},
        placement->machines);
}

Command listing(const char *name, const char *summary, const char *fields, int (*run)(Job &))
{
    return {
        QLatin1String(name),
        {},
        QLatin1String(summary),
        {{QStringLiteral("full"),
          QStringLiteral("do not truncate IDs and hashes"),
          {},
          true,
          QLatin1Char('l')},
         {QStringLiteral("no-legend"), QStringLiteral("do not print column headers"), {}, true},
         {QStringLiteral("fields"), QStringLiteral("columns to print (comma-separated)"),
          QLatin1String(fields)}},
        run};
}

} // namespace

QString legendOf(const QMap<QString, Machine> &machines, const QString &id, bool full)
{
    if (id.isEmpty())
        return kNothing;
    const QString address = machines.value(id).address;
    return address.isEmpty() ? idText(id, full) : idText(id, full) + QLatin1Char('/') + address;
}

Command listMachinesCommand()
{
    return listing(
        "list-machines", "Enumerate the current hosts in the cluster.", "machine,ip,metadata",
        listMachines);
}

Command listUnitsCommand()
{
    return listing(
        "list-units", "List the current state of units in the cluster.", "unit,machine,active,sub",
        listUnits);
}

Command explainCommand()
{
    Command out = listing(
        "explain", "Explain a unit's placement and whether each machine can run it.",
        "name,load,memory,cpu,verdict", explain);
    out.arguments = QStringLiteral("UNIT");
    return out;
}

Command listUnitFilesCommand()
{
    return listing(
        "list-unit-files", "List the units that exist in the cluster.",
        "unit,hash,dstate,state,target", listUnitFiles);
}

} // namespace qd::fleetctl
