// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/disk/system_disk.h"
#include "agent/update/omaha/omaha.h"
#include "shared/protocol/model/cluster_event.h"

namespace qd::update::client {

inline constexpr qsizetype kMaxRecordBytes = 65'536;
inline constexpr qsizetype kMaxPackageJobBytes = 256;
inline constexpr qsizetype kMaxSkippedVersions = 32;
inline constexpr qsizetype kMaxReasonLength = 1'000;

/// What the engine keeps in STATE/update/engine.json. Where they disagree, the slots' flags win.
struct Record {
    /// The release that is being installed, or that has been installed but is not yet confirmed.
    struct Target {
        QString version;
        QString headerSha256;
        qint64 syncedBytes = 0; ///< of the image; a download resumes here
        bool isStaged = false;
        QString healthError;     ///< why its trial boot gave up
        bool isWithheld = false; ///< staged, but the own server no longer offers it

        bool operator==(const Target &) const = default;
    };

    QString firstVersion; ///< Omaha's aleph version, and the version of a slot without a header
    QString goodVersion;  ///< the last one that ran from a successful slot
    Target target;
    QStringList skippedVersions;
    QString rolledBackVersion;
    QString rollbackReason;
    /// The latest outcome, until the server accepts it.
    std::optional<omaha::Event> report;

    bool operator==(const Record &) const = default;
};

QByteArray encodeRecord(const Record &record);
/// Errors: code::corrupt; code::unsupported for a later format.
Result<Record> parseRecord(const QByteArray &json);

/// The two slots, as seen from the one that runs.
struct DiskView {
    Slot running;
    Slot other;
    bool isOtherNext = false;

    static Result<DiskView> of(const QList<Slot> &all, int runningPartition);

    bool isTrial() const { return !running.partition.flags().successful; }
    /// Empty if no update waits for its first boot.
    QString stagedVersion() const;
    /// An operator has selected the previous version for the next boot.
    bool isRollbackPending() const { return isOtherNext && other.partition.flags().successful; }
    /// Empty if the slot holds no complete system.
    QString otherVersion(const Record &record) const;
};

/// Derives from the slots what has happened since `record` was written: an update was staged or
/// confirmed, or a version was left. Returns the event for that, if any. Idempotent.
std::optional<ClusterEvent>
reconcile(Record &record, const DiskView &disk, const QString &runningVersion);

/// A request to quarterdeck-upgrade.service. It is one file, whose name is its stage. A rename
/// works on a full disk, and decides between the agent's confirmation and the service's timeout.
struct PackageJob {
    /// A job only moves down this list. The agent creates Fetch and Install, renames Trial to
    /// Complete, and deletes a job that is over.
    enum Stage { Fetch, Install, Unpack, Trial, Revert, Staged, Complete, Failed, Reverted, Stuck };

    Stage stage = Fetch;
    QString from;
    QString to;
    int trialSeconds = 0;

    bool isOver() const { return stage >= Staged; }
    bool operator==(const PackageJob &) const = default;
};

QString jobFileName(PackageJob::Stage stage);
QByteArray encodeJob(const PackageJob &job);
/// Error: code::corrupt.
Result<PackageJob> parseJob(PackageJob::Stage stage, const QByteArray &text);

/// Enters the outcome of a job that is over, and returns its event. Idempotent.
ClusterEvent concludeJob(Record &record, const PackageJob &job, const QString &cause);

} // namespace qd::update::client
