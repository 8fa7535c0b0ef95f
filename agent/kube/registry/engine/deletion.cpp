// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/custom_resources.h"
#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/kinds/shared_claims.h"
#include "agent/kube/registry/engine/decision.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"
#include "shared/formats/kube/stop_timeout.h"

#include <limits>

namespace qd::kube::registry {
namespace {

using Propagation = DeleteOptions::Propagation;

Result<void> checkDeletable(const Inputs &in, const DeleteOptions &options)
{
    static const QStringList systemNamespaces{"default", "kube-public", "kube-system"};
    if (!in.current)
        return fail(notFoundError(in.key));
    if (in.key.kind == Kind::Namespace && systemNamespaces.contains(in.key.name))
        return fail(forbiddenError(in.key, "this namespace may not be deleted"));
    const auto mismatch = [&](const QString &field, const QString &expected,
                              const QString &actual) {
        return fail(conflictError(
            in.key,
            QStringLiteral("the %1 in the precondition (%2) does not match the %1 in record (%3)")
                .arg(field, expected, actual)));
    };
    if (!options.uid.isEmpty() && options.uid != in.current->uid)
        return mismatch("UID", options.uid, in.current->uid);
    if (options.resourceVersion != 0 && options.resourceVersion != in.current->resourceVersion)
        return mismatch(
            "ResourceVersion", QString::number(options.resourceVersion),
            QString::number(in.current->resourceVersion));
    return kinds::checkNotBorrowed(in.state, in.key);
}

QStringList finalizersForDeletion(const Object &object, Propagation propagation)
{
    const QString orphan = "orphan";
    const QString foreground = "foregroundDeletion";
    QStringList finalizers = stringsAt(object.json, "metadata.finalizers");
    if (propagation == Propagation::Default) {
        const bool orphansByDefault =
            object.key.kind == Kind::Job || object.key.kind == Kind::ReplicationController;
        if (!orphansByDefault || object.deleting || finalizers.contains(foreground))
            return finalizers;
        propagation = Propagation::Orphan;
    }
    finalizers.removeAll(orphan);
    finalizers.removeAll(foreground);
    if (propagation != Propagation::Background)
        finalizers.append(propagation == Propagation::Orphan ? orphan : foreground);
    return finalizers;
}

qint64 gracePeriodOf(const Object &object, const DeleteOptions &options)
{
    if (object.key.kind != Kind::Pod || object.nodeName.isEmpty() || isPodTerminal(object.json))
        return 0;
    const qint64 own = integerAt(object.json, "spec.terminationGracePeriodSeconds", 30);
    const qint64 extended = annotationOf(object.json, kStopTimeoutAnnotation).toLongLong();
    const qint64 usual = extended > 0 ? std::max(own, extended) : own;
    const qint64 seconds = options.gracePeriodSeconds.value_or(usual);
    return seconds < 0 ? 1 : std::min<qint64>(seconds, std::numeric_limits<qint32>::max());
}

/// A Job's podFailurePolicy can tell by this that the pod did not fail by itself.
void markDisruption(QJsonObject &pod, const DeleteOptions &options, qint64 nowMs)
{
    const auto mark = [&](const QString &reason, const QString &message, const QJsonValue &seen) {
        QJsonObject condition = makeCondition("DisruptionTarget", "True", reason, message);
        setAt(condition, "observedGeneration", seen);
        setCondition(pod, condition, nowMs);
    };
    if (options.isEviction)
        mark("EvictionByEvictionAPI", "Eviction API: evicting", QJsonValue::Undefined);
    else if (!options.disruptionReason.isEmpty())
        mark(
            options.disruptionReason, options.disruptionMessage,
            valueAt(pod, "metadata.generation"));
}

} // namespace

Result<Decision> decideDelete(const Inputs &in, const DeleteOptions &options)
{
    QD_TRY(checkDeletable(in, options));
    const Object &current = *in.current;
    QJsonObject next = current.json;
    if (const QString obstacle =
            options.isEviction ? kinds::evictionObstacle(in.state, current) : QString();
        !obstacle.isEmpty()) {
        const QJsonObject cause{{"reason", "DisruptionBudget"}, {"message", obstacle}};
        return fail(statusError(
            429, "TooManyRequests",
            "Cannot evict pod as it would violate the pod's disruption budget.",
            {{"causes", QJsonArray{cause}}}));
    }
    QStringList finalizers = finalizersForDeletion(current, options.propagation);
    if (in.key.kind == kinds::kDefinition && !current.deleting &&
        !finalizers.contains(kinds::kDefinitionFinalizer))
        finalizers.append(kinds::kDefinitionFinalizer);
    if (finalizers.isEmpty())
        removeAt(next, "metadata.finalizers");
    else
        setAt(next, "metadata.finalizers", QJsonArray::fromStringList(finalizers));

    // A second deletion can only shorten the grace period.
    const qint64 seconds = gracePeriodOf(current, options);
    const qint64 oldSeconds = integerAt(next, "metadata.deletionGracePeriodSeconds");
    if (!current.deleting || seconds < oldSeconds) {
        const auto deadline = parseTime(stringAt(next, "metadata.deletionTimestamp"));
        const qint64 requestedMs = deadline ? *deadline - oldSeconds * 1000 : in.nowMs;
        setAt(next, "metadata.deletionTimestamp", formatTime(requestedMs + seconds * 1000));
        setAt(next, "metadata.deletionGracePeriodSeconds", seconds);
    }
    if (in.key.kind == Kind::Namespace)
        setAt(next, "status.phase", "Terminating");
    if (in.key.kind == Kind::Pod && !current.deleting && !isPodTerminal(next))
        markDisruption(next, options, in.nowMs);
    Decision decision = settleChange(current, next);
    decision.allocates = options.isEviction && !kinds::budgetsOf(in.state, current).empty();
    return decision;
}

} // namespace qd::kube::registry
