// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/scheduler/scheduler.h"

#include "agent/fleet/scheduler/placement_text.h"
#include "shared/base/string_utils.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/protocol/model/node.h"

#include <QSet>

namespace qd::fleet {

namespace {

bool anyMatches(const QStringList &globs, const QString &name)
{
    for (const QString &glob : globs) {
        if (globMatches(glob, name))
            return true;
    }
    return false;
}

/// Instances of one template: the strictest one's limit counts for all.
QString crowdObstacle(const Workload &workload, const Tenants &there)
{
    const QString model = unitfile::templateOf(workload.name);
    qint64 most = workload.need.maxPerNode;
    qint64 others = 0;
    there.each([&](const QString &name, const Requirements &need) {
        if (model.isEmpty() || name == workload.name || unitfile::templateOf(name) != model)
            return;
        ++others;
        if (need.maxPerNode > 0)
            most = most > 0 ? std::min(most, need.maxPerNode) : need.maxPerNode;
    });
    if (most == 0 || others < most)
        return {};
    return QStringLiteral("already runs %1 of %2; MaxPerNode is %3")
        .arg(others)
        .arg(model)
        .arg(most);
}

/// Whether a conflict keeps this global unit off the machine, as ClusterState::excludedGlobals()
/// decides it.
bool isExcludedGlobal(const QString &global, const Tenants &there)
{
    QSet<QString> admitted;
    there.each([&](const QString &name, const Requirements &need) {
        if (!need.global || name > global)
            return;
        bool isExcluded = false;
        there.each([&](const QString &otherName, const Requirements &other) {
            const bool runs = !other.global || admitted.contains(otherName);
            isExcluded = isExcluded || (runs && areInConflict(name, need, otherName, other));
        });
        if (!isExcluded)
            admitted.insert(name);
    });
    return !admitted.contains(global);
}

QString localObstacle(const Workload &workload, const Tenants &there)
{
    for (const QString &peer : workload.need.peers) {
        if (!there.contains(peer))
            return QStringLiteral("required peer Unit(%1) is not scheduled locally").arg(peer);
    }
    if (!mindsOthers(workload.need) && !there.mindOthers())
        return {}; // nobody has to be looked at, as for most units
    QString why;
    there.each([&](const QString &name, const Requirements &need) {
        if (!why.isEmpty() || name == workload.name)
            return;
        if (areInConflict(workload.name, workload.need, name, need) &&
            !(need.global && isExcludedGlobal(name, there)))
            why = QStringLiteral("found conflict with locally-scheduled Unit(%1)").arg(name);
        else if (isReplaced(workload.name, workload.need, name, need))
            why = QStringLiteral("replaced by locally-scheduled Unit(%1)").arg(name);
    });
    return why.isEmpty() ? crowdObstacle(workload, there) : why;
}

QString roomObstacle(const Workload &workload, const Machine &machine, const Tenants &there)
{
    const Resources &uses = workload.need.uses;
    const Resources &all = machine.capacity;
    if (uses == Resources() || there.contains(workload.name))
        return {};
    if (all == Resources())
        return QStringLiteral("the node has not reported its memory and CPU capacity");
    const auto [memory, cpu] = freeResources(machine, there);
    if (uses.memory > memory)
        return QStringLiteral("not enough memory: %1 needed, %2 of %3 free")
            .arg(formatSize(uses.memory), formatSize(memory), formatSize(all.memory));
    if (uses.cpu > cpu)
        return QStringLiteral("not enough CPU: %1 needed, %2 of %3 free")
            .arg(cpuText(uses.cpu), cpuText(cpu), cpuText(all.cpu));
    return {};
}

} // namespace

const Tenants &Snapshot::on(const QString &machineId) const
{
    static const Tenants nobody;
    const auto it = placed.constFind(machineId);
    return it == placed.constEnd() ? nobody : *it;
}

QString Snapshot::nameOf(const QString &machineId) const
{
    const auto it = machines.constFind(machineId);
    return shownName(it == machines.constEnd() ? QString() : it->name, machineId);
}

QString nameOf(const Machine &machine)
{
    return shownName(machine.name, machine.id);
}

bool isReplaced(
    const QString &name, const Requirements &need, const QString &otherName,
    const Requirements &other)
{
    return anyMatches(other.replaces, name) && !anyMatches(need.replaces, otherName);
}

bool areInConflict(
    const QString &name, const Requirements &need, const QString &otherName,
    const Requirements &other)
{
    return name != otherName &&
           (anyMatches(need.conflicts, otherName) || anyMatches(other.conflicts, name));
}

bool hasMetadata(const Machine &machine, const Requirements &need)
{
    for (auto it = need.metadata.begin(); it != need.metadata.end(); ++it) {
        const auto own = machine.metadata.constFind(it.key());
        if (own == machine.metadata.constEnd() || !it.value().contains(*own))
            return false;
    }
    return true;
}

/// "disk=ssd and zone=a or b"
static QString missingMetadata(const Machine &machine, const Requirements &need)
{
    QStringList missing;
    for (auto it = need.metadata.begin(); it != need.metadata.end(); ++it) {
        const auto own = machine.metadata.constFind(it.key());
        if (own == machine.metadata.constEnd() || !it.value().contains(*own))
            missing.append(it.key() + u'=' + it.value().join(QStringLiteral(" or ")));
    }
    return missing.join(QStringLiteral(" and "));
}

QString obstacle(const Workload &workload, const Machine &machine, const Tenants &there)
{
    if (machine.cordoned && !there.contains(workload.name))
        return QStringLiteral("the node is cordoned");
    const QString &wanted = workload.need.machineId;
    if (!wanted.isEmpty() && wanted != machine.id && wanted != machine.id.left(8))
        return QStringLiteral("agent ID \"%1\" does not match required \"%2\"")
            .arg(machine.id, wanted);
    if (!hasMetadata(machine, workload.need))
        return QStringLiteral("local Machine metadata insufficient (needs %1)")
            .arg(missingMetadata(machine, workload.need));
    const QString why = localObstacle(workload, there);
    return why.isEmpty() ? roomObstacle(workload, machine, there) : why;
}

QString obstacle(const Workload &workload, const QString &machineId, const Snapshot &snapshot)
{
    const auto machine = snapshot.machines.constFind(machineId);
    if (machine == snapshot.machines.constEnd())
        return QStringLiteral("target Machine(%1) went away").arg(machineId);
    return obstacle(workload, *machine, snapshot.on(machineId));
}

bool packs(const Requirements &need, Policy policy)
{
    return policy == Policy::Pack && need.uses != Resources();
}

Resources freeResources(const Machine &machine, const Tenants &there)
{
    const Resources units = there.uses();
    const Resources &pods = machine.podRequests;
    return {
        std::max<qint64>(0, machine.capacity.memory - units.memory - pods.memory),
        std::max<qint64>(0, machine.capacity.cpu - units.cpu - pods.cpu)};
}

double rankOf(const Machine &machine, const Tenants &there, bool packs)
{
    if (!packs)
        return double(there.weight());
    const auto part = [](qint64 used, qint64 all) {
        return all > 0 ? double(used) / double(all) : 0;
    };
    return -std::max(
        part(there.uses().memory + machine.podRequests.memory, machine.capacity.memory),
        part(there.uses().cpu + machine.podRequests.cpu, machine.capacity.cpu));
}

Choice schedule(const Workload &workload, const Snapshot &snapshot)
{
    Choice out;
    Findings findings{snapshot.machines.size(), {}};
    const bool full = packs(workload.need, snapshot.policy);
    double least = 0;
    for (auto it = snapshot.machines.begin(); it != snapshot.machines.end(); ++it) {
        const Tenants &there = snapshot.on(it.key());
        const QString why = obstacle(workload, *it, there);
        if (!why.isEmpty()) {
            out.reasons.insert(it.key(), why);
            findings.refusals[why].append(nameOf(*it));
            continue;
        }
        const double rank = rankOf(*it, there, full);
        if (out.node.isEmpty() || rank < least) { // ids ascend: the first of equals wins
            out.node = it.key();
            least = rank;
        }
    }
    if (out.node.isEmpty()) {
        out.sentence = waitsText(findings);
        return out;
    }
    out.sentence = placedText(
        workload, *snapshot.machines.constFind(out.node), snapshot.on(out.node), snapshot.policy,
        findings);
    return out;
}

} // namespace qd::fleet
