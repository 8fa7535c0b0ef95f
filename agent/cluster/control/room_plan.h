// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/disk_space.h"

/// Whether a disk has room for the agent's own work. Pure.
///
/// As a disk fills, its free space passes these levels in order: trashWarningBytes(), the floor of
/// our own work, trashThresholdBytes(), and the store's alarm. Only applications write below the
/// floor, so only they can displace data from the trash.
namespace qd::control {

/// With less free space, the trash gives up its items.
qint64 trashThresholdBytes(const DiskSpace &disk);
/// With less, health warns that it soon may.
qint64 trashWarningBytes(const DiskSpace &disk);

/// The reservations on one file system.
///
/// Work does not report its progress. Instead, all space that is used up after a reservation counts
/// as its progress. If an application has taken that space, the work fails when it reaches the
/// floor.
struct RoomLedger {
    qint64 reservedBytes = 0;      ///< the sum of the reservations that are held
    qint64 projectedFreeBytes = 0; ///< once all of them have been written

    /// What the work in flight has yet to write.
    qint64 outstandingBytes(const DiskSpace &disk) const;
    void add(const DiskSpace &disk, qint64 bytes);
    void release(qint64 bytes);
};

struct RoomRequest {
    DiskSpace disk;
    RoomLedger ledger;
    qint64 bytes = 0;
    bool protectsTrash = true; ///< otherwise, only the store's reserve must stay free
    qint64 spareBytes = 0;     ///< of unused images and redundant copies
};

struct RoomDecision {
    /// Displace: it fits once spare data is deleted. Nothing is deleted for work that cannot fit.
    enum Verdict { Grant, Displace, Refuse };
    Verdict verdict = Refuse;
    qint64 availableBytes = 0; ///< negative below the floor
};

RoomDecision decideRoom(const RoomRequest &request);

} // namespace qd::control
