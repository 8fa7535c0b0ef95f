// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/engine/records.h"

/// A survivor is a machine of the cluster that a backup was taken of, which still has its volumes
/// after that cluster was restored. Its data is newer than the backup's. Pure.
///
/// A copy on a survivor is in one place: in this record, or in its volume's VolumePlace. Only the
/// latter is ever fenced or deleted, and a copy gets there only by being adopted or declined.
namespace qd::backup {

inline const QString kSurvivorsKey = operations::kVoterRoot + QStringLiteral("/survivors");
inline constexpr api::RecordFormat kSurvivorsFormat{"the surviving nodes", 1, 4 << 20};
/// Of one node. Further directories stay on its disk.
inline constexpr qsizetype kMaxSurveyedDirectories = 1'000;

/// Where a node of the original cluster listened.
struct FormerMachine {
    QString id;
    QString name;
    QString address;
    int controlPort = 0;
    bool isWorker = false;
    std::optional<QStringList> hosts = {}; ///< outside the mesh, if `address` is inside it
    QD_FIELDS(id, name, address, controlPort, isWorker, hosts)
};

struct FormerCopy {
    QString volume;
    QString node;
    QString machineId;
    QString copyId;
    /// The volume's only directory at the time of the backup, so it has every write that the backup
    /// has. Any other may be the target of an abandoned move, or the outdated half of a replica.
    bool wasCurrent = false;
    QD_FIELDS(volume, node, machineId, copyId, wasCurrent)

    QString directory() const { return kube::kinds::directoryNameOf(volume, copyId); }
    QString id() const { return node + u':' + directory(); }
    bool operator==(const FormerCopy &) const = default;
};

struct Survivors {
    qint64 restoredMs = 0;
    /// Those that the backup names, until their machine is surveyed; then those that it really has.
    QList<FormerCopy> copies;
    QList<FormerMachine> silent; ///< they had copies, and have not responded since the restore
    QStringList responding;      ///< the IDs of those that have, and are not surveyed yet
    QStringList surveyed;        ///< the IDs of the nodes whose directories have been listed
    QD_FIELDS(restoredMs, copies, silent, responding, surveyed)

    /// The copies that are known to exist, and that no volume has taken over.
    QList<FormerCopy> offers(const kube::State &objects) const;
    /// The offer with this ID, or the only one of this volume or claim.
    Result<FormerCopy> findOffer(const kube::State &objects, const QString &word) const;
    /// The offers that need no decision: each continues a volume that has no other data.
    QList<FormerCopy> undisputed(const kube::State &objects) const;
    /// Fails while the backup's data must not be put in a volume, because there may be newer data.
    Result<void> checkBackupIsNewest(
        const kube::State &objects, const QString &volume, const QStringList &liveMachines) const;

    void noteResponse(const QString &machineId);
    /// `directories` are all that this Node has.
    void noteSurvey(
        const kube::State &objects, const kube::Object &node, const QStringList &directories);
};

/// Those of a Node's directories, given by name, that no volume lists.
QList<FormerCopy>
unrecordedCopies(const kube::State &objects, const kube::Object &node, const QStringList &names);

/// What the user should do about an offer.
QString adviceFor(const FormerCopy &offer, bool hasJoined, bool hasVolume);

} // namespace qd::backup
