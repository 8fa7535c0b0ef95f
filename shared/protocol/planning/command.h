// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/deployment/steps.h"
#include "shared/protocol/deployment/target.h"

/// What a user can ask of an application without any files. The cluster plans a command with the
/// rights of its author, and then carries the order out. Where it cannot, the client does both.
namespace qd::deploy {

namespace action {
inline constexpr QLatin1String kGoTo("revert"); ///< also rollback, restore and undelete
inline constexpr QLatin1String kStop("stop");
inline constexpr QLatin1String kStart("start");
inline constexpr QLatin1String kRestart("restart");
inline constexpr QLatin1String kRemove("remove");
inline constexpr QLatin1String kLoad("load");
} // namespace action

struct ObjectName {
    QString apiVersion, kind, ns, name;
    QString uid = {}; ///< for a removal, which deletes only what its plan has shown
    QD_FIELDS(apiVersion, kind, ns, name, uid)

    static ObjectName of(const QJsonObject &object);
    QJsonObject reference() const;
};

/// A point of the history, or one half of it.
struct Point {
    QString revision;          ///< the Revision::id() that ran then; empty if it is unknown
    bool takesVersion = false; ///< otherwise only what belongs to the data returns
    DataPoint data = {};
    /// The client has found that the databases accept the revision's passwords.
    bool hasCheckedLogins = false;
    QD_FIELDS(revision, takesVersion, data, hasCheckedLogins)
};

struct Command {
    QString action;
    /// The workloads to stop, start, restart or await; for a removal, the objects to delete. For a
    /// load, the database comes first.
    QList<ObjectName> objects = {};
    Point point = {};
    bool rerunsEnded = false; ///< starting runs a Compose service again that has ended
    /// A removal first takes these claims from the application, and stores this Secret, in JSON.
    QList<ObjectName> disowned = {};
    QString keptRecord = {};
    bool waits = true; ///< for each service to stop or be ready, before those that depend on it
    int timeoutSeconds = 600;
    QD_FIELDS(action, objects, point, rerunsEnded, disowned, keptRecord, waits, timeoutSeconds)
};

/// The command that carries out a plan of planDeletion().
Command removalOf(const Plan &plan);
/// Writes nothing. A Script without steps means that there is nothing to do. What the user has to
/// know is in the warnings of the order's plan.
Task<Order> planCommand(Target *cluster, Application application, Command command);

/// The steps for stored objects, in the order of `depends_on`. Pure.
Result<QList<Step>> stepsToStop(const QList<QJsonObject> &workloads, const Command &command);
QList<Step> stepsToStart(const QList<QJsonObject> &workloads, const Command &command, qint64 nowMs);
Result<QList<Step>> stepsToRestart(
    const QList<QJsonObject> &workloads, const QList<QJsonObject> &claims, const Command &command,
    qint64 nowMs, QStringList &warnings);
Result<QList<Step>> stepsToLoad(const QList<QJsonObject> &workloads, Command command);
QList<Step> stepsToDelete(const QList<QJsonObject> &objects, const Command &command);
/// None unless the command waits. Pure.
QList<Step> stepsToAwait(const QList<QJsonObject> &workloads, const Command &command);

/// For action::kGoTo. `order` is an empty Script, and `workloads` are those of the command.
Task<Order> planPoint(Target *cluster, Order order, Command command, QList<QJsonObject> workloads);

} // namespace qd::deploy
