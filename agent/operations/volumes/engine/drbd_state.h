// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/volumes/engine/replica_report.h"

namespace qd::volumes {

/// Above the minors that people configure by hand.
inline constexpr int kFirstMinor = 1'000;

/// One slot of a node: DRBD's state, and the files that belong to it.
struct Device {
    enum class Link { StandAlone, Waiting, Connected, Syncing, Verifying };
    /// From worst to best. Consistent: attached, and not yet compared with the peer.
    enum class Disk { None, Inconsistent, Outdated, Consistent, UpToDate };

    bool isUp = false;
    Link link = Link::StandAlone;
    bool isPrimary = false;
    bool isPeerPrimary = false;
    Disk disk = Disk::None;
    Disk peerDisk = Disk::None;
    bool isSuspended = false;
    qint64 outOfSyncBytes = 0;

    QString name;      ///< of the copy's directory; empty if the slot is free
    QString endpoints; ///< of its connection
    bool hasGrant = false;
    bool isSplit = false; ///< its last connection found a split brain
    bool isMounted = false;
    qint64 bytes = 0;
    qint64 backingBytes = 0;
    bool isDamaged = false; ///< its file system has recorded errors

    /// After a disk failure, DRBD goes on with the other disk and calls no handler.
    bool writesToOneDiskUngranted() const
    {
        return isPrimary && link >= Link::Connected &&
               (disk == Disk::None || (peerDisk == Disk::None && !hasGrant));
    }
};

/// This node's part of a replicated volume.
struct Assignment {
    QString volume;
    kube::kinds::Replication record;
    bool isPrimary = false;
    bool isConversion = false;
    QString otherMachineId;
    QString ownAddress;
    QString otherAddress;
    QString secret = {};

    /// Empty unless the machine has one of the two copies.
    static std::optional<Assignment> of(const kube::Object &volume, const QString &machineId);
    QString name() const { return kube::kinds::directoryNameOf(volume, record.id); }
    QString endpoints() const { return otherMachineId + u' ' + ownAddress + u' ' + otherAddress; }
    bool canConnect() const
    {
        return !ownAddress.isEmpty() && !otherAddress.isEmpty() && !secret.isEmpty();
    }
};

/// The devices in /proc/drbd of DRBD 8.4, by slot. An unknown word gives the worst state.
QMap<int, Device> parseProcDrbd(const QByteArray &text);

/// The file for drbdadm. `prefix` starts the paths of the slot's devices and script.
Result<QByteArray> resourceFile(const Assignment &assignment, const QString &prefix);

} // namespace qd::volumes
