// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/engine/rolling_update.h"

#include "shared/base/invalid.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/json.h"

#include <algorithm>

namespace qd::cli {
namespace {

using Action = UpdateStep::Action;
using kube::integerAt;
using kube::objectAt;
using kube::setAt;
using kube::setEntry;
using kube::stringAt;

// Annotations of the new controller.
constexpr const char *kSourceId = "kubectl.kubernetes.io/update-source-id"; // "NAME:UID"
constexpr const char *kDesiredReplicas = "kubectl.kubernetes.io/desired-replicas";
constexpr const char *kOriginalReplicas = "kubectl.kubernetes.io/original-replicas";
constexpr const char *kRequestHash = "quarterdeck.io/update-hash";
constexpr const char *kKeepsName = "quarterdeck.io/update-keeps-name";
// During a rename, an annotation of the old controller that names the new one. Also a label in its
// selector, which keeps it from adopting the pods before it has the replicas for them.
constexpr const char *kRenaming = "quarterdeck.io/renaming";

QString controllerName(const QJsonObject &controller)
{
    return stringAt(controller, "metadata.name");
}

void annotate(QJsonObject &controller, const char *key, const QJsonValue &value)
{
    setEntry(controller, "metadata.annotations", key, value);
}

QJsonObject withoutUpdateAnnotations(QJsonObject controller)
{
    for (const char *key :
         {kSourceId, kDesiredReplicas, kOriginalReplicas, kRequestHash, kKeepsName, kRenaming})
        annotate(controller, key, QJsonValue::Undefined);
    return controller;
}

void selectLabel(QJsonObject &controller, const QString &key, const QJsonValue &value)
{
    setEntry(controller, "spec.selector", key, value);
    setEntry(controller, "spec.template.metadata.labels", key, value);
}

QString sourceIdOf(const QJsonObject &controller)
{
    return controllerName(controller) + u':' + stringAt(controller, "metadata.uid");
}

QJsonObject findController(const QList<QJsonObject> &controllers, const QString &name)
{
    const auto found = std::ranges::find(controllers, name, controllerName);
    return found == controllers.end() ? QJsonObject() : *found;
}

bool isBeingDeleted(const QJsonObject &controller)
{
    return !stringAt(controller, "metadata.deletionTimestamp").isEmpty();
}

QString shortHash(const QJsonObject &object)
{
    return sha256Hex(kube::toCompactJson(object)).left(8);
}

QString requestHashOf(const RollingUpdate &update)
{
    return shortHash(
        {{"manifest", update.manifest},
         {"image", update.image},
         {"name", update.newName},
         {"key", update.labelKey}});
}

Result<QJsonObject> controllerWithImage(const RollingUpdate &update, const QJsonObject &old)
{
    QJsonObject spec = objectAt(old, "spec");
    QList<QJsonObject> containers = kube::objectsAt(spec, "template.spec.containers");
    if (containers.size() != 1)
        return fail(code::badInput, "Image update is not supported for multi-container pods");
    if (containers[0].value(u"image") == update.image)
        return invalid("Specified --image must be distinct from existing container image");
    containers[0].insert(u"image", update.image);
    setAt(spec, "template.spec.containers", QJsonArray{containers[0]});
    const QString hash = shortHash(spec);
    QJsonObject next{{"apiVersion", "v1"}, {"kind", "ReplicationController"}, {"spec", spec}};
    const bool keepsName = update.newName.isEmpty() || update.newName == update.oldName;
    setAt(
        next, "metadata.name", keepsName ? update.oldName.left(240) + u'-' + hash : update.newName);
    setAt(next, "metadata.labels", kube::valueAt(old, "metadata.labels"));
    if (keepsName)
        annotate(next, kKeepsName, "true");
    selectLabel(next, update.labelKey, hash);
    return next;
}

Result<QJsonObject> checkedManifest(const QJsonObject &next, const QJsonObject &old)
{
    if (next.value(u"kind") != "ReplicationController")
        return fail(code::badInput, "The file does not specify a valid ReplicationController");
    if (controllerName(next) == controllerName(old)) {
        return invalid(
            "The file cannot have the same name as the existing ReplicationController " +
            controllerName(old));
    }
    const QJsonValue replicas = kube::valueAt(next, "spec.replicas");
    if (!replicas.isUndefined() && !replicas.isNull() && replicas.toInt(-1) < 0)
        return fail(code::badInput, "spec.replicas must be a non-negative integer");
    QJsonObject selector = objectAt(next, "spec.selector");
    if (selector.isEmpty())
        selector = objectAt(next, "spec.template.metadata.labels");
    const QJsonObject oldSelector = objectAt(old, "spec.selector");
    for (auto it = oldSelector.begin(); it != oldSelector.end(); ++it) {
        if (selector.contains(it.key()) && selector.value(it.key()) != *it)
            return next;
    }
    return invalid(
        "The file must specify a matching key with non-equal value in Selector for " +
        controllerName(old));
}

Result<UpdateStep> firstStep(const RollingUpdate &update, const QJsonObject &old)
{
    if (old.isEmpty() || isBeingDeleted(old))
        return fail(code::notFound, "replicationcontrollers \"" + update.oldName + "\" not found");
    if (const QString source = kube::annotationOf(old, kSourceId); !source.isEmpty()) {
        return fail(
            code::conflict, QStringLiteral("%1 is the target of an unfinished update of %2")
                                .arg(update.oldName, source.section(u':', 0, 0)));
    }
    if (update.rollback)
        return fail(code::notFound, "No update of " + update.oldName + " is in progress");
    auto next = update.image.isEmpty() ? checkedManifest(update.manifest, old)
                                       : controllerWithImage(update, old);
    QD_TRY(next);
    const qint64 original = integerAt(old, "spec.replicas");
    annotate(*next, kSourceId, sourceIdOf(old));
    annotate(*next, kDesiredReplicas, QString::number(integerAt(*next, "spec.replicas", original)));
    annotate(*next, kOriginalReplicas, QString::number(original));
    annotate(*next, kRequestHash, requestHashOf(update));
    setAt(*next, "spec.replicas", 0);
    kube::removeAt(*next, "metadata.resourceVersion");
    return UpdateStep{Action::Create, *next, "Creating " + controllerName(*next)};
}

/// Empty if the controller's status matches its spec.
QString pendingReason(const QJsonObject &controller, bool needsReadiness)
{
    const qint64 replicas = integerAt(controller, "spec.replicas");
    const qint64 existing = integerAt(controller, "status.replicas");
    const qint64 available = integerAt(controller, "status.availableReplicas");
    const QString name = controllerName(controller);
    if (integerAt(controller, "status.observedGeneration") <
        integerAt(controller, "metadata.generation"))
        return "the status of " + name + " is out of date";
    if (existing != replicas)
        return QStringLiteral("%1 has %2 pods instead of %3").arg(name).arg(existing).arg(replicas);
    if (needsReadiness && available < replicas)
        return QStringLiteral("%1 of %2 pods of %3 are ready")
            .arg(available)
            .arg(replicas)
            .arg(name);
    return {};
}

/// Moves one replica at a time, adding before removing. Nothing once all have moved.
std::optional<UpdateStep>
scaleStep(QJsonObject from, QJsonObject to, qint64 original, qint64 desired)
{
    const qint64 leaving = integerAt(from, "spec.replicas");
    const qint64 arrived = integerAt(to, "spec.replicas");
    if (leaving == 0 && arrived == desired)
        return std::nullopt;
    const bool shrinks = leaving > 0 && (arrived >= desired || leaving + arrived > original);
    const qint64 before = shrinks ? leaving : arrived;
    const qint64 after =
        shrinks ? (arrived >= desired ? 0 : leaving - 1) : (leaving == 0 ? desired : arrived + 1);
    QJsonObject &scaled = shrinks ? from : to;
    setAt(scaled, "spec.replicas", after);
    const QString message = std::abs(after - before) == 1
                                ? QStringLiteral("Updating %1 replicas: %2, %3 replicas: %4")
                                      .arg(controllerName(from))
                                      .arg(integerAt(from, "spec.replicas"))
                                      .arg(controllerName(to))
                                      .arg(integerAt(to, "spec.replicas"))
                                : QStringLiteral("%1 %2 replicas: %3 -> %4")
                                      .arg(shrinks ? "Stopping" : "Scaling", controllerName(scaled))
                                      .arg(before)
                                      .arg(after);
    return UpdateStep{Action::Replace, scaled, message, shrinks};
}

/// A rename hands the new controller's spec, then its pods, to the old one. No pod restarts.
UpdateStep beginRename(QJsonObject old, const QJsonObject &next)
{
    old.insert(u"spec", next.value(u"spec"));
    setAt(old, "spec.replicas", 0);
    selectLabel(old, kRenaming, "true");
    annotate(old, kRenaming, controllerName(next));
    annotate(old, kDesiredReplicas, QString::number(integerAt(next, "spec.replicas")));
    annotate(old, kRequestHash, kube::annotationOf(next, kRequestHash));
    return {
        Action::Replace, old,
        "Update succeeded. Renaming " + controllerName(next) + " to " + controllerName(old)};
}

UpdateStep continueRename(QJsonObject old, const QJsonObject &next)
{
    if (isBeingDeleted(next))
        return {Action::Wait, {}, controllerName(next) + " is being deleted"};
    if (!next.isEmpty())
        return {Action::DeleteKeepingPods, next, {}};
    selectLabel(old, kRenaming, QJsonValue::Undefined);
    setAt(old, "spec.replicas", kube::annotationOf(old, kDesiredReplicas).toInt());
    return {Action::Replace, withoutUpdateAnnotations(old), {}, false, controllerName(old)};
}

UpdateStep rollStep(const RollingUpdate &update, const QJsonObject &old, const QJsonObject &next)
{
    const QJsonObject &from = update.rollback ? next : old;
    const QJsonObject &to = update.rollback ? old : next;
    for (const QString &reason :
         {pendingReason(from, false), pendingReason(to, update.waitsForReadiness)}) {
        if (!reason.isEmpty())
            return {Action::Wait, {}, reason};
    }
    const int original = kube::annotationOf(next, kOriginalReplicas).toInt();
    const int desired =
        update.rollback ? original : kube::annotationOf(next, kDesiredReplicas).toInt();
    if (const auto step = scaleStep(from, to, original, desired))
        return *step;
    if (update.rollback)
        return {
            Action::Delete, next, "Rollback succeeded. Deleting " + controllerName(next), false,
            update.oldName};
    if (!kube::annotationOf(next, kKeepsName).isEmpty())
        return beginRename(old, next);
    return {Action::Delete, old, "Update succeeded. Deleting " + update.oldName};
}

} // namespace

QString updateInProgress(const QString &oldName, const QList<QJsonObject> &controllers)
{
    const QJsonObject old = findController(controllers, oldName);
    for (const QJsonObject &controller : controllers) {
        const QString source = kube::annotationOf(controller, kSourceId);
        const bool matches =
            old.isEmpty() ? source.startsWith(oldName + u':') : source == sourceIdOf(old);
        if (matches && !isBeingDeleted(controller))
            return controllerName(controller);
    }
    return kube::annotationOf(old, kRenaming);
}

Result<UpdateStep>
nextUpdateStep(const RollingUpdate &update, const QList<QJsonObject> &controllers)
{
    const QJsonObject old = findController(controllers, update.oldName);
    const QString nextName = updateInProgress(update.oldName, controllers);
    if (nextName.isEmpty())
        return firstStep(update, old);
    const QJsonObject next = findController(controllers, nextName);
    const bool isRenaming = !kube::annotationOf(old, kRenaming).isEmpty();
    const bool isOldGone = old.isEmpty() || isBeingDeleted(old);
    if (update.rollback && (isRenaming || isOldGone)) {
        return fail(
            code::conflict, "Too late to roll back: the old version of " + update.oldName +
                                " is gone. Repeat the update's command to finish it");
    }
    if (!update.rollback &&
        kube::annotationOf(isRenaming ? old : next, kRequestHash) != requestHashOf(update)) {
        return fail(
            code::conflict,
            QStringLiteral("A different update of %1, to %2, is in progress. Repeat its command to "
                           "finish it, or use --rollback")
                .arg(update.oldName, nextName));
    }
    if (isRenaming)
        return continueRename(old, next);
    if (!isOldGone)
        return rollStep(update, old, next);
    // The old controller is gone early if a user has deleted it.
    QJsonObject finished = withoutUpdateAnnotations(next);
    setAt(finished, "spec.replicas", kube::annotationOf(next, kDesiredReplicas).toInt());
    return UpdateStep{Action::Replace, finished, {}, false, nextName};
}

} // namespace qd::cli
