// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/api/wire.h"

/// One run of a plan. docs/reference/safe-changes.md has the rules.
namespace qd::deploy {

/// On the port of the Kubernetes API. NAMESPACE and NAME follow.
inline constexpr QLatin1String kDeploymentsPath("/quarterdeck-deployments/v1");
/// The note of a revision that undoes a failed one begins with this. A revision's number follows.
inline constexpr QLatin1String kRollbackNote("Automatic rollback to ");

struct Options {
    bool rollsBack = true;      ///< if the new revision does not become healthy
    bool pullsNewest = false;   ///< asks the registries whether tags have moved
    bool onlyPrepares = false;  ///< pulls and backs up; the next deployment uses those images
    bool backsUp = false;       ///< before anything changes, and only its volumes
    bool restoresData = false;  ///< a rollback restores that backup
    QString restoreFrom = {};   ///< a backup whose data the new revision starts with
    int timeoutSeconds = 600;   ///< to become healthy, without pulls and backups
    QStringList pullsOnly = {}; ///< limits pullsNewest to these workloads, by nameOf()
    QString takenBackup = {};   ///< with backsUp: the client has taken it, before its upload
    QD_FIELDS(
        rollsBack, pullsNewest, onlyPrepares, backsUp, restoresData, restoreFrom, timeoutSeconds,
        pullsOnly, takenBackup)

    bool renews(const QString &workload) const
    {
        return pullsNewest && (pullsOnly.isEmpty() || pullsOnly.contains(workload));
    }
};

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
    QD_FIELDS(
        id, ns, name, author, phase, options, isInCluster, isPartial, revision, startedMs,
        finishedMs, cause, code, log, notes, backup, objects)

    bool isRunning() const { return !id.isEmpty() && finishedMs == 0; }
    /// Another deployment must wait for it, instead of replacing it.
    bool isExclusive() const
    {
        return isRunning() && (options.rollsBack || phase == deploy::phase::kRollingBack ||
                               !options.restoreFrom.isEmpty());
    }
    bool hasSucceeded() const { return phase == deploy::phase::kSucceeded; }
    /// Such as "Pulling images" or "Rolled back: CAUSE".
    QString summary() const;
};

} // namespace qd::deploy
