// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/scheduler/tenants.h"

/// Where a workload goes: pure, one decision (F2, F34 to F39, F76; peer-contracts.md 3.6).
namespace qd::fleet {

struct Machine {
    QString id;
    QString name; ///< for sentences
    QMap<QString, QString> metadata;
    bool cordoned = false;      ///< it keeps what it has, and takes no more
    Resources capacity;         ///< zeros: it has not said
    Resources podRequests = {}; ///< the part of the capacity that pods have reserved

    bool operator==(const Machine &) const = default;
};
/// How a person calls the machine: its name, else the short form of its id.
QString nameOf(const Machine &machine);

struct Workload {
    QString name;
    Requirements need;
};

enum class Policy {
    Spread, ///< to the machine with the least load
    Pack,   ///< what says how much it uses, to the fullest machine with room; the rest as before
};

/// The machines that are there, and what is placed on each.
struct Snapshot {
    QMap<QString, Machine> machines; ///< by id
    QMap<QString, Tenants> placed;   ///< by machine id
    Policy policy = Policy::Spread;

    const Tenants &on(const QString &machineId) const;
    /// What the machine carries: the weights of its units.
    qint64 load(const QString &machineId) const { return on(machineId).weight(); }
    QString nameOf(const QString &machineId) const;
};

struct Choice {
    QString node;                   ///< machine id; empty: none is able
    QString sentence;               ///< for a person: why there, or why nowhere
    QMap<QString, QString> reasons; ///< machine id -> why not (all of them when `node` is empty)
};

/// Why the machine may not run the workload, in fleet's words; empty when it may. Neither a cordon
/// nor a lack of room speaks against a workload that is there already.
QString obstacle(const Workload &workload, const Machine &machine, const Tenants &there);
QString obstacle(const Workload &workload, const QString &machineId, const Snapshot &snapshot);

/// The capacity that neither units nor pods have reserved; never negative.
Resources freeResources(const Machine &machine, const Tenants &there);

/// Of the able machines the one with the lowest rank is chosen, of equals the lowest id. `there`:
/// without the workload itself.
double rankOf(const Machine &machine, const Tenants &there, bool packs);
/// Whether the workload goes to the fullest machine.
bool packs(const Requirements &need, Policy policy);

Choice schedule(const Workload &workload, const Snapshot &snapshot);

/// Whether the machine has the metadata that is asked for.
bool hasMetadata(const Machine &machine, const Requirements &need);

/// Whether Conflicts= of either unit matches the other. A unit never conflicts with itself.
bool areInConflict(
    const QString &name, const Requirements &need, const QString &otherName,
    const Requirements &other);
/// Whether the other one, and only it, replaces this one.
bool isReplaced(
    const QString &name, const Requirements &need, const QString &otherName,
    const Requirements &other);

} // namespace qd::fleet
