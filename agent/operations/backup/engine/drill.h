// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/records.h"
#include "shared/protocol/api/methods/backup_drill.h"

/// The stored wish for a drill, and its transitions. Pure.
namespace qd::backup {

/// Below it, by drillKeyOf(): a Drill.
inline const QString kDrillRoot = kRootKey + "/drills";
inline constexpr api::RecordFormat kDrillFormat{"a restore drill", 1, 64 << 10};
inline constexpr qsizetype kMaxDrills = 200;

struct Drill {
    enum Phase {
        Idle,
        /// Waits for its turn and for the lock of backups. Nothing has been created.
        Requested,
        /// The holder of that lock creates the copy. If none does, the copy may be incomplete.
        Restoring,
        /// The copy is complete, and has to become healthy.
        Starting,
        /// The result is recorded, unless the run `repeats`. The copy is deleted.
        Removing,
    };

    QString name;
    QString schedule = {};
    qint64 scheduledMs = 0; ///< when the schedule was set
    int timeoutSeconds = 600;
    QString node = {};
    bool isWithdrawn = false; ///< the record goes as soon as it has no copy

    int phase = Idle;
    qint64 requestedMs = 0;
    int interruptions = 0;
    bool repeats = false;
    /// From Restoring to Removing: the copy, and where it runs. They are stored before it exists.
    QString ns = {};
    QString machineId = {};
    QString backup = {};
    QStringList notes = {};

    QString error = {}; ///< of the last run
    qint64 successMs = 0;
    QString successBackup = {};
    QD_FIELDS(
        name, schedule, scheduledMs, timeoutSeconds, node, isWithdrawn, phase, requestedMs,
        interruptions, repeats, ns, machineId, backup, notes, error, successMs, successBackup)

    /// When the schedule requests the next run; 0: never.
    qint64 dueMs(qint64 nowMs) const;
    BackupDrill toRow(qint64 nowMs) const;

    Result<void> apply(const api::DrillChange &change, qint64 nowMs);
    /// A run that is in progress serves this request too.
    void request(qint64 nowMs);
    /// Records the result of the run.
    void conclude(const Result<void> &outcome, qint64 nowMs);
    /// After a crash while Restoring: the run starts again with a new copy, but not forever.
    void interrupt(qint64 nowMs);
    /// The copy is gone.
    void finishRemoval();
};

/// Fails unless the name is "NAMESPACE" or "NAMESPACE/APPLICATION".
Result<QString> drillKeyOf(const QString &name);

} // namespace qd::backup
