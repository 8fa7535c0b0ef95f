// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/core/keys.h"
#include "shared/base/json_text.h"
#include "shared/protocol/api/methods/node_backup.h"
#include "shared/protocol/api/stored_record.h"

/// What backups keep in the store and at the target. Times are milliseconds since 1970.
namespace qd::backup {

inline constexpr api::RecordFormat kFormat{"backups", 1, 4 << 20};
inline constexpr qsizetype kMaxVolumes = 1'000;
inline constexpr qsizetype kMaxMessageLength = 2'000;

inline const QString kRootKey = operations::kVoterRoot + QStringLiteral("/backup");
inline const QString kStateKey = kRootKey + "/state";
inline const QString kLockKey = kRootKey + "/lock";
inline const QString kRowsKey = kRootKey + "/list";
inline const QString kTargetKey = operations::kSecretRoot + QStringLiteral("/backup");

inline const QString kComplete = QStringLiteral("complete");
inline const QString kInconsistent = QStringLiteral("inconsistent");
inline const QString kIncomplete = QStringLiteral("incomplete");
inline const QString kDamaged = QStringLiteral("damaged");
inline const QString kPartial = QStringLiteral("partial");
/// Manifest::missing of a partial backup. It is stored, so do not change it.
inline const QString kOnlyOneApplication = QStringLiteral("only the volumes of one application");

struct SavedVolume {
    QString name;
    QString claim; ///< "NAMESPACE/NAME"
    api::VolumeSnapshot data = {};
    QD_FIELDS(name, claim, data)
    bool operator==(const SavedVolume &) const = default;
};

/// Names the snapshots of one backup. It is written last, so a backup without one does not exist.
struct Manifest {
    QString id;
    QString series; ///< identifies the cluster, also across a restore
    QString clusterName;
    qint64 createdMs = 0;
    QString files;   ///< the snapshot of the store, CA, images and releases
    QString missing; ///< why the backup is incomplete; empty if it is complete
    qint64 sizeBytes = 0;
    int keys = 0;
    int images = 0;
    int releases = 0;
    QList<SavedVolume> volumes; ///< each in a tag of its own
    QString carrier;            ///< the snapshot whose tags hold this manifest
    QString flaws;              ///< those of its volumes, which are restored only by its ID
    qint64 sequence = 0;        ///< see nextSequence(); 0 in a backup of release 0.2
    /// No backup that is taken within 7 days expires this one.
    std::optional<bool> isHeld = {};
    QD_FIELDS(
        id, series, clusterName, createdMs, files, missing, sizeBytes, keys, images, releases,
        volumes, carrier, flaws, sequence, isHeld)

    bool isPartial() const { return missing == kOnlyOneApplication; }
    qint64 order() const { return sequence > 0 ? sequence : createdMs; }
    /// By its name or its claim.
    const SavedVolume *findVolume(const QString &word) const;
    bool operator==(const Manifest &) const = default;
};

/// The snapshots of one repository.
struct Contents {
    QList<Manifest> backups;         ///< in the order in which they were taken
    QMap<QString, QString> seriesOf; ///< by snapshot ID
    QString unreadable;              ///< why a snapshot is omitted, if any is
    /// By series: the keys of revoked consoles' records, and the IDs of ended grants.
    QMultiMap<QString, QString> revocations = {};
};

struct Retention {
    int last = 3;
    int daily = 7;
    int weekly = 4;
    int monthly = 6;
    QD_FIELDS(last, daily, weekly, monthly)
};

/// The copy ID of a restored cluster's volume until it has its data. No node has such a copy.
inline const QString kAwaitedCopy = QStringLiteral("awaited");

struct PendingVolume {
    QString name;
    QString pod; ///< what the scheduler reads of its last pod, in JSON
    QD_FIELDS(name, pod)
};

/// A volume that only backups still have.
struct DeletedVolume {
    QString name;
    qint64 noticedMs = 0;
    QD_FIELDS(name, noticedMs)
};

struct State {
    QString target; ///< empty: backups are off
    QString series;
    QString volumes = "all";
    QString schedule;
    Retention keep;
    qint64 scheduledMs = 0; ///< when the schedule was set, or was met without a success
    qint64 attemptMs = 0;   ///< the start of the last backup
    qint64 successMs = 0;   ///< the start of the last complete one
    bool isUnfinished = false;
    QString error;
    QString verifyError;

    QString restoredFrom; ///< the ID of a backup
    int awaitedNodes = 0; ///< pending volumes wait until this many nodes are up
    QList<PendingVolume> pending;
    QString restoreError;

    QString flaws; ///< of the last backup
    QList<DeletedVolume> deleted;
    /// Set until the job ends, with its backup's ID. The leader resumes an interrupted one.
    std::optional<api::BackupRestoreNamespace> namespaceRestore;
    /// Backups that were deleted by command, until their data is gone too.
    QList<Manifest> deleting;
    QD_FIELDS(
        target, series, volumes, schedule, keep, scheduledMs, attemptMs, successMs, isUnfinished,
        error, verifyError, restoredFrom, awaitedNodes, pending, restoreError, flaws, deleted,
        namespaceRestore, deleting)
};

template <class Record>
QByteArray encode(const Record &record)
{
    return kFormat.encode(record);
}

/// An empty value gives the defaults.
template <class Record>
Result<Record> decode(const QByteArray &json)
{
    return json.isEmpty() ? Record() : kFormat.decode<Record>(json);
}

/// A backup's row in the store. A target may be unreachable just when its list is needed.
struct StoredRow {
    Manifest manifest; ///< without its volumes
    QStringList claims;
    qint64 verifiedMs = 0;
    QString damage = {};
    QStringList flawedClaims = {}; ///< missing in a row of release 0.5
    QD_FIELDS(manifest, claims, verifiedMs, damage, flawedClaims)

    static StoredRow of(const Manifest &manifest);
    Backup toBackup() const;
};

/// Invalid for 0.
QDateTime dateOf(qint64 ms);
bool isFileName(const QString &text);
bool isValid(const api::VolumeSnapshot &data);
QString seriesTag(const QString &series);
/// For Contents::revocations. Its snapshot has no series tag, so it never expires.
QString revocationTag(const QString &series, const QString &id);
/// The manifest as restic's tags, so that one listing reads all manifests.
QStringList tagsOf(const Manifest &manifest);
/// Above the order of every listed backup. It is also at least the time, so that it can be compared
/// with the backups of agents that write no sequence.
qint64 nextSequence(const Contents &contents, qint64 nowMs);
/// Reads the output of `restic snapshots --json`.
Result<Contents> parseContents(const QByteArray &json);

} // namespace qd::backup
