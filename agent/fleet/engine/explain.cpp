// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/explain.h"

#include <algorithm>
#include <limits>

namespace qd::fleet {

namespace {

/// So many fit well into one answer.
constexpr qsizetype kMostTold = 500;

/// A global unit heeds only the metadata and conflicts.
QMap<QString, QString> refusalsOfGlobal(Workload workload, const Snapshot &snapshot)
{
    QMap<QString, QString> out;
    workload.need.uses = {};
    for (Machine machine : snapshot.machines) {
        machine.cordoned = false;
        Tenants rivals;
        snapshot.on(machine.id).each([&](const QString &name, const Requirements &need) {
            if (areInConflict(workload.name, workload.need, name, need) &&
                (!need.global || name < workload.name))
                rivals.insert(name, need);
        });
        const QString why = obstacle(workload, machine, rivals);
        if (!why.isEmpty())
            out.insert(machine.id, why);
    }
    return out;
}

MachineVerdict verdictOf(const Machine &machine, const Tenants &there, const QString &refusal)
{
    const Resources &all = machine.capacity;
    const Resources free = freeResources(machine, there);
    MachineVerdict out;
    out.machineId = machine.id;
    out.machineName = nameOf(machine);
    out.refusal = refusal;
    out.units = qint32(there.size());
    out.load = there.weight();
    out.memory = all.memory;
    out.memoryFree = free.memory;
    out.cpu = double(all.cpu) / 1000;
    out.cpuFree = double(free.cpu) / 1000;
    return out;
}

} // namespace

Placement explain(const Workload &workload, Snapshot snapshot)
{
    for (Tenants &there : snapshot.placed)
        there.remove(workload.name);
    const bool global = workload.need.global;
    const Choice choice = global ? Choice{{}, {}, refusalsOfGlobal(workload, snapshot)}
                                 : schedule(workload, snapshot);
    const bool full = packs(workload.need, snapshot.policy);
    std::vector<std::pair<double, MachineVerdict>> rows; // by rank
    for (const Machine &machine : snapshot.machines) {
        const Tenants &there = snapshot.on(machine.id);
        const QString refusal = choice.reasons.value(machine.id);
        const double rank = refusal.isEmpty() ? rankOf(machine, there, full)
                                              : std::numeric_limits<double>::infinity();
        rows.emplace_back(rank, verdictOf(machine, there, refusal));
    }
    std::stable_sort(rows.begin(), rows.end(), [](const auto &one, const auto &other) {
        return one.first < other.first; // ids ascend: the first of equals wins
    });
    Placement out;
    out.unit = workload.name;
    out.refused = qint32(choice.reasons.size());
    out.able = qint32(snapshot.machines.size()) - out.refused;
    out.bestId = choice.node;
    out.sentence = choice.sentence;
    if (global)
        out.sentence = QStringLiteral("Global: on %1 of %2 nodes.")
                           .arg(out.able)
                           .arg(snapshot.machines.size());
    for (size_t i = 0; i < rows.size() && out.machines.size() < kMostTold; ++i)
        out.machines.append(rows[i].second);
    return out;
}

} // namespace qd::fleet
