// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/replication.h"

/// Where a managed volume's data is, and where it is going. All of it is kept in the volume's
/// `spec.csi.volumeAttributes`, which users cannot change, so that one write switches a volume.
namespace qd::kube::kinds {

/// One directory of a volume. Each move or restore makes a copy with a new ID, which is part of the
/// directory's name. So an outdated copy can never be taken for the current one.
struct VolumeCopy {
    QString node;
    QString machineId;
    QString id; ///< empty for the directory that the volume was created with

    bool operator==(const VolumeCopy &) const = default;
};

struct OldCopy {
    enum class Fate {
        Redundant, ///< the current copy or a backup has all of its writes; it goes to the trash
        Outdated,  ///< it may have writes that the current copy lacks, and is to be set aside
        Fenced,    ///< it has been set aside
        Replaced,  ///< a user has chosen other data; it goes to the trash
    };

    VolumeCopy copy;
    Fate fate = Fate::Outdated;
    /// The restore that displaced it together with other volumes, and the number of those volumes.
    QString replacement = {};
    int parts = 0;

    /// Otherwise it stays until a user prunes it.
    bool goesToTrash() const { return fate == Fate::Redundant || fate == Fate::Replaced; }
};

struct VolumeMove {
    VolumeCopy target;
    QStringList group;   ///< the volumes that move together, sorted
    bool isHeld = false; ///< no pod may start; it stays set until this move ends
};

struct VolumePlace {
    VolumeCopy current;
    std::optional<VolumeMove> move;
    std::optional<QString> request; ///< the node that an operator has chosen; empty text: any
    QString note;                   ///< why a move waits or has failed
    bool isBlocked = false;         ///< the note needs an operator
    QList<OldCopy> old;
    bool isNewerFormat = false; ///< only `current` is known, and nothing may be changed
    /// Of the current copy, or of the target of a conversion.
    std::optional<Replication> replication;
    /// Names a period in which each current copy had all writes of those before it. It is assigned
    /// when a redundant copy goes to the trash.
    QString lineage;
    QString holder; ///< the restore that keeps pods from starting until all its volumes switch

    static VolumePlace of(const QJsonObject &volume);
    void storeIn(QJsonObject &volume) const;

    bool isHeld() const { return isNewerFormat || !holder.isEmpty() || (move && move->isHeld); }
    /// Gives up a move, if there is one.
    void abandonMove();
    /// Makes `copy` the current one, which ends a move and a request.
    void switchTo(VolumeCopy copy, OldCopy::Fate fateOfCurrent);
    /// The current copy may lack writes of its predecessors, so none is redundant any more.
    void endLineage(OldCopy::Fate fate);
    /// Exchanges the primary and its peer, which must be current. It ends a move.
    void switchSides();
    /// Lists the peers' copies as old ones.
    void endReplication(OldCopy::Fate fate);
    /// A replicated volume that its node has not mounted.
    bool isOffline() const
    {
        return isImageId(current.id) && !(replication && replication->isMounted());
    }
};

/// "VOLUME" or "VOLUME@ID". No ID can make it a path.
QString directoryNameOf(const QString &volume, const QString &copyId);

/// The pods that have the volume's claim and have not finished, with or without a node.
std::vector<ObjectPtr> podsOfVolume(const State &state, const Object &volume);
/// The other managed volumes of those pods, sorted by name.
std::vector<ObjectPtr> siblingsOf(const State &state, const Object &volume);

} // namespace qd::kube::kinds
