// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/wire.h"

/// One run of a plan. docs/reference/deploying.md has the rules.
namespace qd::deploy {

/// On the port of the Kubernetes API. NAMESPACE and NAME follow.
inline constexpr QLatin1String kDeploymentsPath("/quarterdeck-deployments/v1");
/// The note of a revision that undoes a failed one begins with this. A revision's number follows.
inline constexpr QLatin1String kRollbackNote("Automatic rollback to ");
/// Likewise, of a revision that a user has gone back to.
inline constexpr QLatin1String kGoBackNote("Rollback to ");
/// Of a revision that only brings back what belongs to restored data. The data's ID follows.
inline constexpr QLatin1String kRestoreNote("Restore of ");
/// The note of the revision that `app update` records.
inline constexpr QLatin1String kUpdateNote("Update");
/// Of a revision whose deployment has upgraded a database's data.
inline constexpr QLatin1String kUpgradeNote("Database upgrade");
/// The code of a refusal to run a database with another major version.
inline constexpr QLatin1String kOtherMajor("deploy.otherMajor");
/// The code of a refusal to load a dump into a copy of the data. It can still be loaded in place.
inline constexpr QLatin1String kNoCopy("deploy.noCopy");
/// The reason of a refusal that lasts only until another command for the application has ended.
inline constexpr const char *kBusyReason = "ApplicationBusy";

namespace data {
inline constexpr QLatin1String kBackup("backup");
inline constexpr QLatin1String kDisplaced("displaced"); ///< by a restore; in the trash, or fenced
inline constexpr QLatin1String kRemoval("removal");     ///< in the trash, with its application
} // namespace data

/// A kept state of an application's volumes.
struct DataPoint {
    QString kind; ///< empty: none
    QString id;
    QStringList claims;
    QD_FIELDS(kind, id, claims)
};

struct Options {
    bool rollsBack = true;         ///< if the new revision does not become healthy
    bool pullsNewest = false;      ///< asks the registries whether tags have moved
    bool onlyPrepares = false;     ///< pulls and backs up; the next deployment uses those images
    bool backsUp = false;          ///< before anything changes, and only its volumes
    bool restoresData = false;     ///< a rollback restores that backup
    QString restoreFrom = {};      ///< a backup whose data the new revision starts with
    int timeoutSeconds = 600;      ///< to become healthy, without pulls and backups
    QStringList pullsOnly = {};    ///< limits pullsNewest to these workloads, by nameOf()
    QString takenBackup = {};      ///< with backsUp: the client has taken it, before its upload
    bool upgradesDatabase = false; ///< converts PostgreSQL's data for its new major version
    bool keepsMajor = false;       ///< refuses any other major version of a database
    bool loadsDump = false;        ///< of a command: into a copy of a database's data
    QD_FIELDS(
        rollsBack, pullsNewest, onlyPrepares, backsUp, restoresData, restoreFrom, timeoutSeconds,
        pullsOnly, takenBackup, upgradesDatabase, keepsMajor, loadsDump)

    /// Whether a pod changes a copy of a database's volume, to which the volume then switches.
    bool convertsCopy() const { return upgradesDatabase || loadsDump; }
    bool switchesData() const { return !restoreFrom.isEmpty() || convertsCopy(); }
    bool renews(const QString &workload) const
    {
        return pullsNewest && (pullsOnly.isEmpty() || pullsOnly.contains(workload));
    }
};

/// The work on a copy of a database's volume: an upgrade, or a load.
struct DatabaseUpgrade {
    QString subject; ///< such as "db from PostgreSQL 15 to 18"; for a load, the service
    QString claim;   ///< empty: there is none
    QString podName;
    QString pod; ///< the manifest of the one that converts the data, in JSON
    QD_FIELDS(subject, claim, podName, pod)
};

/// The pod of a load serves the copy in this container, and the client runs the dump there.
inline constexpr QLatin1String kLoadContainer("copy");
/// In that container. The client keeps creating the file "alive" there, and in the end "confirmed"
/// or "abandoned".
inline constexpr QLatin1String kLoadDirectory("/.quarterdeck-load");
inline QString loadPodNameOf(const QString &service, const QString &commandId)
{
    return service.left(40) + "-load-" + commandId.left(8);
}

struct ObjectProgress {
    QString object; ///< its nameOf()
    int state = 0;  ///< a Status::State
    QString text;
    QD_FIELDS(object, state, text)
};

namespace phase {
inline constexpr QLatin1String kPulling("Pulling");
inline constexpr QLatin1String kBackingUp("BackingUp");
inline constexpr QLatin1String kRestoring("Restoring");
inline constexpr QLatin1String kUpgrading("Upgrading");
inline constexpr QLatin1String kLoading("Loading");
inline constexpr QLatin1String kApplying("Applying");
inline constexpr QLatin1String kVerifying("Verifying");
inline constexpr QLatin1String kRollingBack("RollingBack");
// The final ones:
inline constexpr QLatin1String kSucceeded("Succeeded");
inline constexpr QLatin1String kRefused("Refused"); ///< nothing was changed
inline constexpr QLatin1String kRolledBack("RolledBack");
inline constexpr QLatin1String kFailed("Failed"); ///< the finished steps remain
} // namespace phase

struct Deployment {
    QString id; ///< empty: there is none
    QString ns;
    QString name;
    QString author;
    QString phase;
    Options options;
    bool isInCluster = false; ///< otherwise the client runs it, and must stay open
    bool isPartial = false;   ///< it applies only some of the revision's objects
    int revision = 0;
    qint64 startedMs = 0;
    qint64 finishedMs = 0;
    QString cause;   ///< why it has failed or rolls back
    QString code;    ///< of that error
    QStringList log; ///< the last lines of the container that has failed
    QStringList notes;
    QString backup; ///< the ID of the one that it has taken
    QList<ObjectProgress> objects;
    /// Of a command that records no revision, such as "stop". It has a record of its own, and
    /// leaves that of the last deployment alone.
    QString action;
    QString undo; ///< how to get back the data that it has replaced
    QD_FIELDS(
        id, ns, name, author, phase, options, isInCluster, isPartial, revision, startedMs,
        finishedMs, cause, code, log, notes, backup, objects, action, undo)

    bool isRunning() const { return !id.isEmpty() && finishedMs == 0; }
    /// Its data and its objects may not match until this is over.
    bool isSwitchingData() const
    {
        return isRunning() && options.switchesData() && phase != deploy::phase::kVerifying;
    }
    /// Another deployment must wait for it, instead of replacing it.
    bool isExclusive() const
    {
        return isSwitchingData() ||
               (isRunning() && (options.rollsBack || phase == deploy::phase::kRollingBack));
    }
    bool hasSucceeded() const { return phase == deploy::phase::kSucceeded; }
    /// Such as "Pulling images" or "Rolled back: CAUSE".
    QString summary() const;
};

} // namespace qd::deploy
