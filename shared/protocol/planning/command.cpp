// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/command.h"

#include "shared/base/invalid.h"
#include "shared/protocol/application/databases.h"
#include "shared/protocol/application/workloads.h"
#include "shared/protocol/planning/history.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

constexpr qsizetype kMaxNamedObjects = 2 * kMaxObjects;

Result<void> checkLimits(const Command &command)
{
    const DataPoint &data = command.point.data;
    if (command.objects.size() + command.disowned.size() > kMaxNamedObjects ||
        data.claims.size() > kMaxListed || data.id.size() > 64)
        return fail(code::limit, "The command names too many objects");
    return require(command.timeoutSeconds >= 0, "Invalid timeout");
}

/// Without those that are gone, or that others of the same name have replaced.
Task<QList<QJsonObject>> findAll(Target *cluster, QList<ObjectName> names)
{
    QList<QJsonObject> found;
    for (const ObjectName &each : std::as_const(names)) {
        QD_CO_TRY_ASSIGN(stored, co_await cluster->find(each.reference()));
        if (!stored->isEmpty() && (each.uid.isEmpty() || ObjectName::of(*stored).uid == each.uid))
            found += *stored;
    }
    co_return found;
}

/// A service may have got a volume while it was stopped. Returns warnings.
Task<QStringList>
limitWriters(Target *cluster, Application application, QList<QJsonObject> *workloads)
{
    QStringList warnings;
    for (QJsonObject &each : *workloads) {
        const qint64 replicas = applications::stoppedReplicasOf(each);
        if (replicas <= 1 ||
            !matchesWhole(kube::annotationOf(each, kSourceAnnotation), "compose|form"))
            continue;
        QD_CO_TRY_ASSIGN(present, co_await readPresent(cluster, application));
        const qint64 allowed = std::max(definedReplicasOf(present->version, each), 1LL);
        const QString limit = applications::singleWriterOf(each, present->version.objects);
        if (limit.isEmpty() || replicas <= allowed)
            continue;
        applications::setStoppedReplicas(each, allowed);
        warnings += QStringLiteral("%1 starts with %2 of its %3 replicas. %4")
                        .arg(applications::serviceNameOf(each))
                        .arg(allowed)
                        .arg(replicas)
                        .arg(limit);
    }
    co_return warnings;
}

Result<QList<Step>> stepsBeforeDeleting(
    const Application &application, const Command &command, const QList<QJsonObject> &objects)
{
    QList<Step> steps;
    const auto revisionOf = [](const QJsonObject &object) {
        const bool isRevision = stringAt(object, "type") == u"quarterdeck/revision";
        return isRevision ? stringAt(object, "metadata.labels.version").toInt() : 0;
    };
    const auto newest = std::ranges::max_element(objects, {}, revisionOf);
    if (newest != objects.end() && revisionOf(*newest) > 0) {
        QJsonObject patch = referenceTo(*newest);
        kube::setEntry(patch, "metadata.annotations", kRemovingAnnotation, "true");
        steps.append({Step::Patch, {Change::Update, patch}, {}, true});
    }
    if (!command.keptRecord.isEmpty()) {
        QD_TRY_ASSIGN(secret, kube::parseJsonObject(command.keptRecord.toUtf8()));
        QD_TRY(require(
            nameOf(*secret) == "Secret/" + keptRecordName(application.name), "Invalid record"));
        steps.append({Step::Apply, {Change::Create, *secret}});
    }
    for (const ObjectName &claim : command.disowned)
        steps.append({Step::Disown, {Change::Keep, claim.reference(), claim.reference()}});
    return steps;
}

/// A workload that was created without a start, or has no pins, may not fit its data.
QList<Step> stepsToCheckDatabases(const QList<QJsonObject> &workloads, bool restarts)
{
    Step step{Step::Pull};
    for (const QJsonObject &each : workloads) {
        if ((!restarts && !applications::isStopped(each)) || !databases::looksLikeDatabase(each))
            continue;
        step.awaited.append({Change::Update, each, each});
        if (isScalable(each))
            kube::setAt(step.awaited.last().object, "spec.replicas", 1);
    }
    return step.awaited.isEmpty() ? QList<Step>() : QList<Step>{step};
}

Task<Order> planLoad(Target *cluster, Order order, Command command, QList<QJsonObject> workloads)
{
    QD_CO_TRY(require(
        !workloads.isEmpty() && workloads.size() == command.objects.size(),
        "The application has changed; try again"));
    QD_CO_TRY_ASSIGN(history, co_await readRevisions(cluster, order.plan.application));
    QD_CO_TRY_ASSIGN(steps, stepsToLoad(workloads, command));

    order.plan.baseRevision = history->value(0).number;
    order.plan.application.objects = workloads; // these show who else mounts the volume
    order.options.loadsDump = true;
    order.version = kLoadOrderVersion;
    order.script = *steps;
    co_return order;
}

} // namespace

ObjectName ObjectName::of(const QJsonObject &object)
{
    return {
        stringAt(object, "apiVersion"), stringAt(object, "kind"),
        stringAt(object, "metadata.namespace"), stringAt(object, "metadata.name"),
        stringAt(object, "metadata.uid")};
}

QJsonObject ObjectName::reference() const
{
    QJsonObject object = referenceTo(kind, ns, name);
    object.insert(u"apiVersion", apiVersion);
    if (!uid.isEmpty())
        kube::setAt(object, "metadata.uid", uid);
    return object;
}

Command removalOf(const Plan &plan)
{
    Command command{action::kRemove};
    for (const Change &change : plan.changes) {
        if (change.action == Change::Delete)
            command.objects += ObjectName::of(change.before);
        else if (change.action == Change::Create)
            command.keptRecord = QString::fromUtf8(kube::toCompactJson(change.object));
        else if (change.disowns)
            command.disowned += ObjectName::of(change.before);
    }
    return command;
}

Task<Order> planCommand(Target *cluster, Application application, Command command)
{
    QD_CO_TRY(checkLimits(command));
    auto objects = co_await findAll(cluster, command.objects);
    QD_CO_TRY(objects);
    Order order{
        .plan = {{application.ns, application.name}},
        .options = {.rollsBack = false, .timeoutSeconds = command.timeoutSeconds},
        .mode = Order::Script,
        .action = command.action};
    if (command.action == action::kGoTo)
        co_return co_await planPoint(cluster, order, command, *objects);
    if (command.action == action::kLoad)
        co_return co_await planLoad(cluster, order, command, *objects);

    if (command.action == action::kStart || command.action == action::kRestart) {
        QD_CO_TRY_ASSIGN(warnings, co_await limitWriters(cluster, application, &*objects));
        order.plan.warnings = *warnings;
        order.script = stepsToCheckDatabases(*objects, command.action == action::kRestart);
    }
    Result<QList<Step>> steps = invalid("Unknown command \"" + command.action.left(40) + u'"');
    if (command.action == action::kStop) {
        steps = stepsToStop(*objects, command);
    } else if (command.action == action::kStart) {
        steps = stepsToStart(*objects, command, cluster->nowMs());
    } else if (command.action == action::kRestart) {
        QD_CO_TRY_ASSIGN(
            claims, co_await cluster->listAll(referenceTo(kClaimKind, application.ns)));
        steps = stepsToRestart(*objects, *claims, command, cluster->nowMs(), order.plan.warnings);
    } else if (command.action == action::kRemove) {
        steps = stepsBeforeDeleting(application, command, *objects);
        if (steps)
            *steps += stepsToDelete(*objects, command);
    }
    QD_CO_TRY(steps);
    order.script += *steps;
    co_return order;
}

} // namespace qd::deploy
