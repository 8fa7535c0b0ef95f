// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/plan.h"
#include "shared/protocol/deployment/record.h"

/// What a deployment does, and in which order. Pure.
namespace qd::deploy {

inline constexpr qsizetype kMaxOrderBytes = 3'000'000;
/// Clients send a deployment as version 1, and the releases 0.3 and 0.4 also stored it so.
inline constexpr int kOrderVersion = 2;
/// Only of an order that checks or upgrades a database's major version.
inline constexpr int kUpgradeOrderVersion = 3;
/// Only of an order that loads a dump.
inline constexpr int kLoadOrderVersion = 4;

/// Each can be repeated.
struct Step {
    /// Stored by number.
    enum Kind {
        Check,
        Pull,
        BackUp,
        Record,
        Stop,
        Restore,
        Await,
        Erase,
        Disown,
        Apply,
        Helm,
        Verify,
        Prune,
        Discard,
        Revert,
        RecordRollback,
        Patch,   ///< its object is a merge patch
        Drain,   ///< until the workloads have no pods
        Settle,  ///< until the objects are ready, or gone
        Convert, ///< until the pod of Execution::upgrade has succeeded
    };
    Kind kind;
    Change change = {};
    QList<Change> awaited = {}; ///< by Drain and Settle
    bool isOptional = false;    ///< if it fails, the later changes are still made
};

/// What the author has approved. It never changes, and it contains Secrets.
struct Order {
    /// A cluster accepts Whole, whose steps follow from the plan, and Script, which lists them.
    enum Mode { Whole, WaitOnly, Helm, Script };

    Plan plan;
    Options options;
    Mode mode = Whole;
    Application previous = {};       ///< a rollback copies this revision, but never applies it
    QList<QJsonObject> expired = {}; ///< the revisions to delete after a success

    int version = kOrderVersion;
    QString action = {}; ///< of a Script
    QList<Step> script = {};
    /// Set if it restores exactly these claims. Otherwise, it finds those of `options.restoreFrom`.
    DataPoint data = {};
    QString rollbackWarning = {}; ///< what a rollback would leave broken

    /// An agent that knows only version 1 cannot read a later one, and so never runs other steps.
    QJsonObject encode(int asVersion = 1) const;
    static Result<Order> decode(const QJsonObject &json, const QString &ns, const QString &name);
};

/// An application from kubectl is named after a workload, or a label.
bool isApplicationName(const QString &ns, const QString &name);

/// The state of one wait for objects. Times are 0 while their condition does not hold.
struct Wait {
    qint64 readySinceMs = 0;
    qint64 failingSinceMs = 0;
    qint64 erringSinceMs = 0;
    int crashes = 0;
    int excusedCrashes = 0; ///< those while another workload was starting
    QD_FIELDS(readySinceMs, failingSinceMs, erringSinceMs, crashes, excusedCrashes)
};

/// With the order, all that is needed to continue.
struct Execution {
    Deployment deployment;
    int next = 0;      ///< in stepsOf()
    int failedAt = -1; ///< the step at which it turned back
    QString abortedBy;
    bool isIncomplete = false; ///< a step of the rollback has failed
    qint64 deadlineMs = 0;
    Wait wait;
    /// Pins by imageKey(): from an earlier Options::onlyPrepares, those that ran, and the new ones.
    QMap<QString, QString> pulled, oldImages, images;
    QStringList pinned; ///< the workloads whose templates get `images`
    QStringList oldPods;
    QStringList claims;
    qint64 yieldsAtMs = 0; ///< another command waits, so from then on optional waits fail
    DatabaseUpgrade upgrade = {};
    QD_FIELDS(
        deployment, next, failedAt, abortedBy, isIncomplete, deadlineMs, wait, pulled, oldImages,
        images, pinned, oldPods, claims, yieldsAtMs, upgrade)

    static Execution begin(const Order &order, const QString &id, qint64 nowMs);
    bool isRollingBack() const { return failedAt >= 0; }
};

/// Names the data that the deployment displaces.
QString restoreIdOf(const QString &deploymentId, bool isRollingBack = false);
/// The sentence with the command that undoes an upgrade.
QString wayBackFromUpgrade(const Deployment &record);
QString wayBackFromLoad(const Deployment &record);
/// Those of the plan, with the pinned images.
QList<Change> changesOf(const Order &order, const Execution &run);
/// Those of the rollback, once that has begun. Only Step::Pull changes the ones after it.
QList<Step> stepsOf(const Order &order, const Execution &run);
/// What has to be ready before the object is applied.
QList<Change> prerequisitesOf(const QJsonObject &object, const QList<Change> &changes);
/// A definition that changes no object needs no new revision. This stores it in the last one.
Step amendmentOf(Application recorded, const QJsonObject &input, int revision);
bool isWrite(const Change &change);
bool isScalable(const QJsonObject &object);
bool restartsPods(const Change &change);
/// Whether someone has changed the object since the plan. `stored` is empty if there is none.
bool isStale(const Change &change, const QJsonObject &stored);

/// Whether a step that has failed with this error is repeated.
bool isTransient(const Error &error);
/// Moves on after an attempt at the next step, whose `outcome` is false if it has to wait.
void conclude(const Order &order, Execution &run, const Result<bool> &outcome, qint64 nowMs);
/// The error is not retried, whatever its code.
inline Error withoutRetry(Error error)
{
    return std::move(error).with("final", {});
}
/// Nor are these; the first allows no rollback either.
inline const QString kInterrupted = QStringLiteral("deploy.interrupted");
inline const QString kUnhealthy = QStringLiteral("deploy.failed");

struct Observation {
    QString name;
    Status status;
    int crashes = 0;            ///< of the new container with the most
    QString crash = {};         ///< why that has last ended
    QJsonObject pod = {};       ///< whose log may explain a failure
    QJsonObject container = {}; ///< its status
};
/// `pods` are those that the deployment has caused.
Observation observe(const QJsonObject &stored, const QList<QJsonObject> &pods);
/// True once all have been ready for `settleMs`. It moves the culprit of a failure to the front.
Result<bool> judge(Execution &run, QList<Observation> &seen, qint64 settleMs, qint64 nowMs);

} // namespace qd::deploy
