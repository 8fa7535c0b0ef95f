// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/documents.h"
#include "agent/fleet/scheduler/scheduler.h"
#include "shared/protocol/model/unit.h"

#include <set>

/// The engine's round over the whole cluster: what is there in, what to write out. Pure.
namespace qd::fleet {

/// How a unit fares by its machine's word, held against what is wanted of it. Well: it runs, or has
/// run to its end, with its text of now, and no other machine has it any more; one that is not to
/// run is there.
enum class Health { Pending, Well, Failed };

/// How a global unit fares on one machine.
struct UnitCopy {
    Health health = Health::Pending;
    QString invocationId = {}; ///< as that of a PlannedUnit

    bool operator==(const UnitCopy &) const = default;
};

/// A unit as the engine sees it.
struct PlannedUnit {
    QString name;
    Requirements need;
    Unit::Target desired = Unit::Target::Inactive;
    QString target; ///< machine id that it is scheduled to; empty = none
    Health health = Health::Pending;
    QString hash = {}; ///< of its text
    /// Of a global unit that a rollout changes: how it fares on each machine, with the text that it
    /// is to have there.
    QMap<QString, UnitCopy> copies = {};
    QString invocationId = {}; ///< of the run that goes on at its place; empty: none, or not ours
    /// Of a global unit that a rollout changes: the machines that a conflict keeps it off.
    QStringList excludedFrom = {};

    bool operator==(const PlannedUnit &) const = default;
};

/// The pods that a drain still has to remove from a machine (shared/protocol/model/pod_move.h).
struct DrainedPods {
    QList<UnitMove> moves;
    bool isFinal = true; ///< false: more pods may arrive, so the drain must not end
};

struct ClusterView {
    QMap<QString, Machine> machines;  ///< those whose presence stands
    QMap<QString, PlannedUnit> units; ///< by name
    QMap<QString, QString> names;     ///< machine id -> name, of lost machines too: for sentences
    Policy policy = Policy::Spread;
    RebalancePolicy rebalance = {};
    /// What is placed on each machine, by its id, where somebody keeps that up (KeptView).
    std::optional<QMap<QString, Tenants>> placed = {};
    /// The units that leave a machine where they fail, likewise.
    std::optional<std::set<QString>> movers = {};
    QMap<QString, DrainedPods> pods = {}; ///< by the ID of a machine that is being drained
};

/// A change of job/<unit>/target: Assign creates it (only when there is none), Unassign removes it
/// (only while it names that machine). So two engines at once do no harm.
struct TargetWrite {
    enum Kind { Assign, Unassign };
    Kind kind = Assign;
    QString unit;
    QString machine;

    bool operator==(const TargetWrite &) const = default;
};

struct EngineRound {
    QList<TargetWrite> writes;      ///< in this order
    QMap<QString, QString> reasons; ///< unit -> sentence, for what was decided in this round
};

/// Frees what may not stay (desired inactive, machine gone, machine no longer able), then places
/// what has no machine. What can stay is never moved (F68).
EngineRound reconcile(const ClusterView &view);

/// The machines, and what has its place there: at once when the view has it.
Snapshot snapshotOf(const ClusterView &view);

/// STATE of a unit (F75): from where it is scheduled, whether that machine reports it, and which
/// machine has said that it launched it.
Unit::Target currentState(const QString &target, bool reported, const QString &launchedOn);

/// The machines that have the unit to carry: the one that it is scheduled to; of a global one
/// those that it runs on.
QStringList placesOf(const PlannedUnit &unit, const QMap<QString, Machine> &machines);
/// The machines that a global unit runs on, lowest id first.
QStringList machinesOf(const Requirements &global, const QMap<QString, Machine> &machines);

} // namespace qd::fleet
