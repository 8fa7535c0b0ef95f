// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/records.h"

#include <QSet>

/// When backups are taken, which are kept, and which one a restore uses. Pure.
namespace qd::backup {

Result<void> applyChange(State &state, const api::BackupPolicyChange &change, qint64 nowMs);

/// When the schedule starts the next backup, or retries a failed one; 0: never.
qint64 nextRunMs(const State &state, qint64 nowMs);
/// When the first backup that has been missed was due; 0 if none has.
qint64 missedSinceMs(const State &state, bool isRunning, qint64 nowMs);

/// restic 0.14 reports only this much of a new snapshot's ID.
inline constexpr qsizetype kShortIdLength = 8;

struct Expiry {
    QSet<QString> kept;          ///< the IDs of backups
    QSet<QString> usedSnapshots; ///< by those, as short IDs
    QStringList carriers;        ///< of the expired manifests
    QSet<QString> volumes;       ///< that they name
};

inline constexpr qint64 kDeletedVolumeMs = qint64(30) * 86'400'000;

/// Updates State::deleted after a backup. Returns the volumes that keep their newest backup: the
/// `existing` ones, and those deleted within kDeletedVolumeMs.
QSet<QString>
noteDeletedVolumes(State &state, const QList<Manifest> &backups, const QSet<QString> &existing);

/// `backups` are in order. Only those of the state's series expire. An incomplete or damaged
/// one never takes the place of a good one, and each of `volumes` keeps its newest undamaged
/// backup, and its newest without a flaw.
Expiry planExpiry(
    const QList<Manifest> &backups, const State &state, const QSet<QString> &damaged,
    const QSet<QString> &volumes);

/// The snapshots of a repository that none of the `listed` backups names, and that are of this
/// `series` or of a `deleted` backup. Any other may belong to another cluster's running backup.
QStringList unusedSnapshots(
    const Contents &repository, const QList<Manifest> &listed, const QString &series,
    const QList<Manifest> &deleted);
/// Makes State::successMs that of a backup that is `listed`, without making the schedule due.
void noteDeletion(State &state, const QList<Manifest> &listed);

/// Fails with a backup's flaws, if it has any. Such a backup is kept, but is no success and no
/// default.
Result<void> requireConsistent(const QString &id, const QString &flaws);
/// An empty ID means the newest backup, but only if that choice loses nothing and is unambiguous.
Result<Manifest> chooseBackup(const Contents &contents, const QString &id);

} // namespace qd::backup
