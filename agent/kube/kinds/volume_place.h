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
    /// Redundant: a move left it, and it is deleted. Outdated: it may have data that the current
    /// copy lacks, and is to be set aside. Fenced: it has been.
    enum class Fate { Redundant, Outdated, Fenced };

    VolumeCopy copy;
    Fate fate = Fate::Outdated;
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

    static VolumePlace of(const QJsonObject &volume);
    void storeIn(QJsonObject &volume) const;

    bool isHeld() const { return isNewerFormat || (move && move->isHeld); }
    /// Gives up a move, if there is one.
    void abandonMove();
    /// Makes `copy` the current one, which ends a move and a request.
    void switchTo(VolumeCopy copy, OldCopy::Fate fateOfCurrent);
    /// Exchanges the primary and its peer, which must be current. It ends a move.
    void switchSides();
    /// Lists the peers' copies as old ones.
    void endReplication(OldCopy::Fate fate);
    /// A replicated volume that its node has not mounted.
    bool isOffline() const
    {
        return isImageId(current.id) && !(replication && replication->isMounted);
    }
};

/// "VOLUME" or "VOLUME@ID". No ID can make it a path.
QString directoryNameOf(const QString &volume, const QString &copyId);

/// The pods that have the volume's claim and have not finished, with or without a node.
std::vector<ObjectPtr> podsOfVolume(const State &state, const Object &volume);
/// The other managed volumes of those pods, sorted by name.
std::vector<ObjectPtr> siblingsOf(const State &state, const Object &volume);

} // namespace qd::kube::kinds
