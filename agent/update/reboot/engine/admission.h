// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/lock/semaphore.h"
#include "agent/update/reboot/engine/ticket.h"
#include "shared/protocol/model/fleet_task.h"
#include "shared/protocol/model/reboot_queue.h"

#include <QMap>
#include <QSet>

/// Decides which nodes may reboot now. Pure.
///
/// A node first announces its reboot (its ticket leaves Waiting, and it takes a slot), then reads
/// the store with a quorum, and goes on only if admit() still agrees. Of two nodes that decide at
/// once, at least one therefore sees the other. The queue only makes such conflicts rare.
namespace qd::update {

struct LockEntry {
    Semaphore semaphore;
    quint64 index = 0;
    QString error = {}; ///< why the key's value is not a semaphore
};

struct RebootFacts {
    QMap<QString, Ticket> tickets;  ///< by machine ID
    QMap<QString, LockEntry> locks; ///< by group
    QMap<QString, QString> members; ///< machine ID to name
    QSet<QString> voters;
    QSet<QString> unhealthy; ///< voters that do not respond, or lag
    QSet<QString> absent;    ///< members that are not present in fleet

    /// Takes in the tickets and semaphores at and below `node`.
    void add(const store::Node &node);
    /// Forgets those at and below `key`.
    void remove(const QString &key);
    /// The group in which the machine holds a slot.
    std::optional<QString> heldGroup(const QString &machine) const;
    /// The machines that are rebooting, or may do so at any moment.
    QSet<QString> leaving() const;
};

struct Admission {
    enum class Obstacle { None, Lock, Quorum, Queue };
    Obstacle obstacle = Obstacle::None;
    QString reason = {};
};

/// Whether `self` may go on with its reboot. Only a Waiting ticket respects the queue.
Admission admit(const RebootFacts &facts, const QString &self, const Ticket &ticket);
/// The voter that should take over leadership from `self`; empty if there is none.
QString chooseSuccessor(const RebootFacts &facts, const QString &self);
/// The default lock, and every other one that exists or is waited for.
QList<RebootQueue> rebootQueues(const RebootFacts &facts);

/// The units and pods of a drain that are still to move; empty if it has nothing to wait for.
/// Nothing while it has not been planned yet. What can run nowhere else is not waited for.
std::optional<QStringList> awaitedMoves(const FleetTask &drain);
/// A sentence about what a drain has left behind; empty if it moved everything.
QString drainShortfall(const FleetTask &drain);

} // namespace qd::update
