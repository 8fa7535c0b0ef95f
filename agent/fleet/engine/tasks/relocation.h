// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/reconcile.h"

/// Where a unit that has its place could be instead. Pure.
namespace qd::fleet {

/// Units by name, with what each asks for.
using Needs = QMap<QString, Requirements>;

/// The unit, and those that have to be on one machine with it (MachineOf, either way round).
QStringList boundTogether(const QString &unit, const Needs &local);
/// Of units that are bound together the one that needs none of the others: where it may be decides.
QString leadOf(const Needs &units);
/// What keeps those that come with the lead from a machine that takes the lead.
QString obstacleOfOthers(const Needs &units, const Machine &machine, const Tenants &there);

/// The best other machine that takes all of the units, which are on `from`, and is none of
/// `avoided`. When there is none, `node` is empty and `sentence` says of each machine why not.
Choice relocate(
    const QStringList &units, const QString &from, Snapshot snapshot,
    const QStringList &avoided = {});

/// Lets them go there: in the snapshot, and as writes.
void reassign(
    const QStringList &units, const QString &from, const QString &to, Snapshot &snapshot,
    QList<TargetWrite> &writes);

} // namespace qd::fleet
