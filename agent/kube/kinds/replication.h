// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/storage.h"
#include "shared/protocol/api/wire.h"

/// The stored state of a replicated volume. agent/operations/volumes/README.md has the protocol.
namespace qd::kube::kinds {

inline const QString kReplicatedClass = QStringLiteral("replicated");
inline const QString kReplicatedProvisioner = QStringLiteral("replicated.quarterdeck");
/// On a claim, "true" or "false" overrides its class. As a Node's label, "false" keeps copies away.
inline const QString kReplicatedMark = QStringLiteral("quarterdeck/replicated");

/// A disk image on two nodes. The primary is the volume's own node.
struct Replication {
    QString id;    ///< of the copy
    int slot = -1; ///< selects the device and the port
    qint64 bytes = 0;
    /// Counts the changes of roles, of the peer and of its state. A report is valid in one epoch.
    qint64 epoch = 0;
    QString address = {};
    QString peer = {};
    QString peerMachineId = {};
    QString peerAddress = {};
    bool isPeerCurrent = false;
    QString grant = {};  ///< the primary's request to write alone, once the peer is outdated
    QString former = {}; ///< a replaced peer; it keeps its copy until the new one is current
    QString formerMachineId = {};
    bool isNew = false; ///< no data has been written
    bool isMounted = false;
    bool isTakeover = false; ///< the primary need not wait for the peer to unmount
    bool isForced = false;   ///< the primary may be outdated
    bool mustMeet = false;   ///< the store may have lost writes, so only DRBD knows the newer copy
    QString problem = {};
    /// Of its pods, for a peer that is a worker and cannot read those.
    std::optional<QStringList> images = {};
    QD_FIELDS(
        id, slot, bytes, epoch, address, peer, peerMachineId, peerAddress, isPeerCurrent, grant,
        former, formerMachineId, isNew, isMounted, isTakeover, isForced, mustMeet, problem, images)

    /// For a record from a backup or a recovered store: either copy may be the outdated one.
    void markUncertain();
};

/// Whether the directory of this copy holds a disk image in place of the volume's files.
inline bool isImageId(const QString &copyId)
{
    return copyId.startsWith(u'r');
}

bool isReplicated(const Object &volume);
/// What its claim and class ask for.
bool shouldBeReplicated(const State &state, const Object &volume);
/// One of the built-in classes.
QJsonObject storageClassFor(const QString &name, const QString &provisioner);

} // namespace qd::kube::kinds
