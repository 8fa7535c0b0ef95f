// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/stored_record.h"

/// The directories in a node's trash, and which of them goes next. Pure.
namespace qd::trash {

inline constexpr qint64 kRetentionSeconds = 7 * 24 * 3600;
inline constexpr qsizetype kMaxItems = 1000;
inline constexpr api::RecordFormat kItemFormat{"a directory in the trash", 1, 2048};

/// Why a directory is in the trash.
namespace reason {
inline const QString kDeleted = QStringLiteral("deleted"); ///< with its claim
inline const QString kPruned = QStringLiteral("pruned");   ///< it was a fenced copy
/// Left by a move. Version 0.3 gave this reason also to data that a restore had replaced, so it
/// does not show that the data exists elsewhere: see RedundantItems.
inline const QString kMoved = QStringLiteral("moved");
inline const QString kReplaced = QStringLiteral("replaced");   ///< by a restore
inline const QString kContainer = QStringLiteral("container"); ///< or a pod's emptyDir
} // namespace reason

struct Item {
    QString id;
    QString reason;
    QString name; ///< "NAMESPACE/NAME" of the claim or pod, or the container's name
    QString volume = {};
    QString claimUid = {};
    QString capacity = {};
    QString storageClass = {};
    QStringList accessModes = {};
    qint64 deletedMs = 0; ///< since 1970
    qint64 bytes = -1;    ///< -1 until it is measured
    bool isEphemeral = false;
    QString lineage = {};     ///< see kinds::VolumePlace
    QString replacement = {}; ///< see kinds::OldCopy
    int parts = 0;
    QD_FIELDS(
        id, reason, name, volume, claimUid, capacity, storageClass, accessModes, deletedMs, bytes,
        isEphemeral, lineage, replacement, parts)
};

/// The items of a node whose writes are all in another copy that is available. That changes when
/// the other copy is replaced or lost, so the leader keeps the list. All other items are unique.
struct RedundantItems {
    QStringList ids;
    QD_FIELDS(ids)
};
inline constexpr api::RecordFormat kRedundantFormat{"the trash's redundant copies", 1, 32 << 10};
QString redundancyKey(const QString &machineId);

Result<Item> decodeItem(const QByteArray &json);
/// The store directory in which a node lists its items. Each key expires with its item.
QString itemDirectory(const QString &machineId);

/// Below the state directory. Each kind of volume has a trash beside it, on the same file system.
inline const QString kVolumeTrash = QStringLiteral("kube/volumes/.trash");
inline const QString kContainerTrash = QStringLiteral("native/.trash");
QString locationOf(const Item &item);

/// By this node's clock: from 0 to kRetentionSeconds.
qint64 remainingSeconds(const Item &item, qint64 nowMs);
/// Redundant copies come first, then ephemeral volumes, and then the oldest.
QList<Item> inPurgeOrder(QList<Item> items, const RedundantItems &redundant);
/// A redundant copy from an earlier move of a volume that has moved again, or above kMaxItems, the
/// first item of the namespace that has the most.
std::optional<Item> surplusOf(const QList<Item> &items, const RedundantItems &redundant);

/// Whether the directory or a part of it is mounted somewhere, or holds a mount point. `table` is
/// the text of /proc/self/mountinfo, and `path` is canonical.
bool isMountedIn(const QByteArray &table, const QString &path);

} // namespace qd::trash
