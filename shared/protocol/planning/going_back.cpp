// SPDX-License-Identifier: GPL-3.0-or-later
// Rollback, restore, revert and undelete: the one order that goes to a point of the history.
//
//     check --- record the revision --- stop --- switch the data --- apply --- verify
//
// The pods are stopped from before the data changes until the matching objects are applied, so no
// version runs on another's data. If no object changes, only the data is switched.
#include "shared/base/invalid.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/record.h"
#include "shared/protocol/application/renames.h"
#include "shared/protocol/application/summary.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/deployment/claims.h"
#include "shared/protocol/planning/command.h"
#include "shared/protocol/planning/history.h"
#include "shared/protocol/planning/passwords.h"
#include "shared/protocol/planning/planner.h"

namespace qd::deploy {

using namespace applications;
using definition::Destination;
using definition::Version;

namespace {

Task<QList<Revision>> findHistory(Target *cluster, Application app, Present present, QString id)
{
    if (const auto own = historyFrom(present.history, id); !own.isEmpty() || id.isEmpty())
        co_return own;
    QD_CO_TRY_ASSIGN(past, co_await readPast(cluster, app));
    co_return historyFrom(past->revisions, id);
}

/// Going to a point neither starts what is stopped, nor undoes what another tool has scaled.
Task<Objects> withLiveReplicas(Target *cluster, Objects objects, Objects today)
{
    const kube::StringMap presentNames = definition::renamedServices(objects, today);
    const Objects all = objects;
    for (QJsonObject &object : objects) {
        if (podTemplateOf(object).isEmpty())
            continue;
        const QString name = serviceNameOf(object);
        const bool isRenamed = presentNames.contains(name);
        const QJsonObject twin =
            isRenamed ? today.value(indexOfWorkload(today, presentNames[name])) : object;
        QD_CO_TRY_ASSIGN(live, co_await cluster->find(twin));
        if (isRenamed && isStopped(*live))
            object = asStopped(object);
        else
            keepReplicas(object, *live, all);
    }
    co_return objects;
}

/// Restoring data runs no Job again that is missing, as after a rollback.
bool isBesideData(const Change &change, const Version &today)
{
    return change.action == Change::Create && !twinIn(today.objects, change.object).isEmpty() &&
           !podOf(change.object).isEmpty();
}

Task<Plan>
planObjects(Target *cluster, Application app, Destination next, Present present, bool takesVersion)
{
    QD_CO_TRY_ASSIGN(
        objects, co_await withLiveReplicas(cluster, next.objects, present.version.objects));
    app.source = next.definition.source.kind;
    app.objects = *objects;
    const ChangeFilter isSkipped = [&](const Change &change) {
        return !takesVersion && isBesideData(change, present.version);
    };
    auto plan = co_await planChanges(cluster, app, isSkipped);
    QD_CO_TRY(plan);
    if (plan->baseRevision != present.history.value(0).number)
        co_return fail(code::conflict, app.name + " was deployed meanwhile; try again");
    QD_CO_TRY(co_await requireOwnNamespace(cluster, *plan, kRightsKinds));
    planStoppedJobs(*plan, true);

    if (!present.kept.isEmpty()) // the revision, which comes first, takes over
        plan->changes.append({Change::Delete, present.kept, present.kept});
    plan->warnings += next.notes + definition::storeIn(plan->application, next.definition);
    plan->warnings += definition::lostRestrictions(plan->changes);
    plan->warnings.removeDuplicates();
    co_return plan;
}

/// Saved data cannot be read before it is restored, so the tags have to show its version.
Result<void> checkOpensData(const Version &writer, const Version &today, const QStringList &claims)
{
    const auto imageOf = [](const QJsonObject &workload) {
        return kube::stringAt(mainContainerOf(workload), "image");
    };
    for (const QJsonObject &workload : today.objects) {
        const auto data = databases::serverNamed(imageOf(twinIn(writer.objects, workload))).version;
        const auto server = databases::serverNamed(imageOf(workload));
        if (std::ranges::any_of(claims, std::bind_front(usesClaim, workload)) &&
            databases::judge(server, data) != databases::Verdict::MayOpen)
            return fail(
                code::conflict, imageOf(workload) + " cannot open this data of " + data.text() +
                                    "; go back to its version too, with app revert --what both");
    }
    return {};
}

/// The cluster cannot log in to a database. So one that keeps its data must keep its passwords,
/// unless the client has logged in.
Task<> checkStayingPasswords(Target *cluster, Plan plan, Objects today, QStringList restoredClaims)
{
    QD_CO_TRY_ASSIGN(changes, co_await changedLogins(cluster, plan, today));
    for (const LoginChange &each : *changes) {
        if (each.replacesPassword && !restoredClaims.contains(each.claim))
            co_return fail(
                kOtherPassword,
                each.text() + ". Deploy that version with today's password, or go back together "
                              "with the data, with qdctl app revert --what both");
    }
    co_return {};
}

/// Variables return with the data, but files with passwords return only with their version.
Result<void>
checkReturningPasswords(const Version &writer, const Version &next, const QStringList &claims)
{
    for (const LoginChange &each : changedLogins(writer.objects, next.objects)) {
        if (each.replacesPassword && claims.contains(each.claim))
            return fail(
                code::conflict,
                each.text() + ". Go back to its version too, with qdctl app revert --what both");
    }
    return {};
}

/// The data brings the restrictions of its hosts, also of those that are not served now.
QList<Step>
stepsToAmend(const Revision &last, const Version &today, const definition::Definition &next)
{
    if (next.restrictions == today.definition.restrictions)
        return {};
    Application amended = last.application;
    definition::storeIn(amended, next);
    return {amendmentOf(last.application, amended.input, last.number)};
}

/// The restore itself stops the pods that use the volumes, and starts them again.
Order switchingOnlyData(Order order, const Command &command, const Objects &workloads)
{
    order.data = command.point.data;
    order.options.restoreFrom = order.data.id;
    order.script.prepend(Step{Step::Check});
    order.script << Step{Step::Restore} << stepsToAwait(workloads, command);
    return order;
}

} // namespace

Task<Order> planPoint(Target *cluster, Order order, Command command, QList<QJsonObject> workloads)
{
    const Point &point = command.point;
    const bool hasData = !point.data.kind.isEmpty();
    Application app = order.plan.application;
    QD_CO_TRY(require(point.takesVersion || hasData, "Name a revision or a state of the data"));
    if (hasData)
        QD_CO_TRY(co_await cluster->checkData(point.data));
    QD_CO_TRY_ASSIGN(present, co_await readPresent(cluster, app));
    QD_CO_TRY_ASSIGN(history, co_await findHistory(cluster, app, *present, point.revision));
    order.plan.baseRevision = present->history.value(0).number;

    // Helm and kubectl leave no record, from which secrets could return.
    if (!point.takesVersion && (history->isEmpty() || present->history.isEmpty())) {
        if (!present->history.isEmpty())
            order.plan.warnings += "The revision that wrote this data is not stored, so its "
                                   "passwords and keys may differ from the present ones";
        co_return switchingOnlyData(order, command, workloads);
    }
    QD_CO_TRY(
        require(!history->isEmpty(), "That revision of " + app.name + " is no longer stored"));
    QD_CO_TRY_ASSIGN(earlier, definition::versionIn(*history));
    const Version &today = present->version;
    if (!point.takesVersion)
        QD_CO_TRY(checkOpensData(*earlier, today, point.data.claims));
    auto next = point.takesVersion ? toVersion(*earlier, today)
                                   : toData(*earlier, today, point.data.claims);
    QD_CO_TRY(next);
    QD_CO_TRY(checkReturningPasswords(*earlier, *next, point.data.claims));
    if (!point.takesVersion && next->objects == today.objects) {
        order.plan.warnings += next->notes;
        order.script += stepsToAmend(present->history.first(), today, next->definition);
        co_return switchingOnlyData(order, command, workloads);
    }

    const Revision &revision = history->first();
    const bool isOwn = !historyFrom(present->history, point.revision).isEmpty();
    if (point.takesVersion)
        app.images = revision.application.images;
    app.note = point.takesVersion && isOwn
                   ? kGoBackNote + QString::number(revision.number)
                   : kRestoreNote + (hasData ? point.data.id : revision.time.toString(Qt::ISODate));
    const bool restoresAll = point.data.kind == data::kBackup && point.data.claims.isEmpty();
    if (point.takesVersion && !restoresAll)
        next->notes += secretWarnings(today, *next, point.data.claims);
    QD_CO_TRY_ASSIGN(plan, co_await planObjects(cluster, app, *next, *present, point.takesVersion));
    if (!restoresAll && !point.hasCheckedLogins)
        QD_CO_TRY(co_await checkStayingPasswords(cluster, *plan, today.objects, point.data.claims));

    // Rolling back after the switch would run today's version and secrets on the point's data.
    const Options options{
        .rollsBack = !hasData,
        .restoreFrom = point.data.id,
        .timeoutSeconds = command.timeoutSeconds};
    auto whole = co_await orderFor(cluster, *plan, options);
    // Without claims, the order finds those of the backup that the revision uses.
    if (whole && !restoresAll)
        whole->data = point.data;
    co_return whole;
}

} // namespace qd::deploy
