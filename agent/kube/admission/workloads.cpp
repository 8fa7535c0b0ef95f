// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

#include <limits>

namespace qd::kube::admission {
namespace {

void checkWorkloadSelector(Kind kind, const Field &spec)
{
    const Field field = spec["selector"];
    if (!field.require())
        return;
    const bool isMap = kind == Kind::ReplicationController;
    if (isMap)
        field.expectLabels();
    else
        field["matchLabels"].expectLabels();
    const QJsonObject json = spec.value().toObject();
    const Result<Selector> selector = isMap
                                          ? Selector::fromMap(stringMapAt(json, "selector"))
                                          : Selector::fromLabelSelector(objectAt(json, "selector"));
    if (!selector)
        field.invalid(selector.error().message);
    else if (selector->isEmpty())
        field.invalid("empty selector is invalid");
    else if (!selector->matches(stringMapAt(json, "template.metadata.labels")))
        spec["template.metadata.labels"].invalid("`selector` does not match template `labels`");
}

void checkStrategy(const Field &strategy, const QString &otherType)
{
    strategy["type"].expectOneOf({otherType, "RollingUpdate"});
    const Field rolling = strategy["rollingUpdate"];
    if (strategy["type"].text() == "Recreate" && rolling.isPresent())
        rolling.forbidden("may not be specified when strategy `type` is 'Recreate'");
    if (strategy["type"].text() != "RollingUpdate")
        return;
    const Field unavailable = rolling["maxUnavailable"];
    const bool noSurge = checkRolloutAmount(rolling["maxSurge"]);
    if (checkRolloutAmount(unavailable) && noSurge)
        unavailable.invalid("may not be 0 when `maxSurge` is 0");
    if (unavailable.text().endsWith('%') && unavailable.text().chopped(1).toInt() > 100)
        unavailable.invalid("must not be greater than 100%");
}

void checkJob(const Field &spec, const QJsonObject &previous)
{
    spec["template.spec.restartPolicy"].expectOneOf({"OnFailure", "Never"});
    for (const char *count :
         {"parallelism", "completions", "backoffLimit", "ttlSecondsAfterFinished"})
        spec[count].expectAtLeast(0);
    spec["activeDeadlineSeconds"].expectBetween(0, std::numeric_limits<qint32>::max());
    spec["completionMode"].expectOneOf({"Indexed", "NonIndexed"});
    if (spec["completionMode"].text() == "Indexed")
        spec["completions"].require();
    if (previous.isEmpty())
        return;
    for (const char *name : {"template", "completions", "completionMode"})
        spec[name].expectUnchanged(valueAt(previous, name));
}

void checkPodTemplate(const Field &spec)
{
    checkLabelsAndAnnotations(spec["template.metadata"]);
    checkPodAnnotations(spec["template.metadata.annotations"]);
    checkPodSpec(spec["template.spec"], objectsAt(spec.value().toObject(), "volumeClaimTemplates"));
    static const UnsupportedFields unsupported = unsupportedInWorkloads();
    spec.expectSupported(unsupported);
}

} // namespace

bool checkRolloutAmount(const Field &amount)
{
    if (!amount.value().isString()) {
        amount.expectAtLeast(0);
        return amount.number() == 0;
    }
    if (matchesWhole(amount.text(), R"([0-9]{1,6}%)"))
        return amount.text().chopped(1).toInt() == 0;
    amount.invalid("a valid percent string must be a numeric string followed by an ending '%'");
    return false;
}

void checkJobTemplate(const Field &spec)
{
    checkPodTemplate(spec);
    checkJob(spec, {});
}

void checkWorkload(Kind kind, const Field &spec, const QJsonObject &previous)
{
    for (const char *count : {"replicas", "minReadySeconds", "revisionHistoryLimit"})
        spec[count].expectAtLeast(0);
    checkWorkloadSelector(kind, spec);
    if (!previous.isEmpty() && kind != Kind::ReplicationController)
        spec["selector"].expectUnchanged(valueAt(previous, "selector"));
    checkPodTemplate(spec);
    if (kind == Kind::Job)
        return checkJob(spec, previous);

    spec["template.spec.restartPolicy"].expectOneOf({"Always"});
    if (const Field deadline = spec["template.spec.activeDeadlineSeconds"]; deadline.isPresent())
        deadline.forbidden(
            "activeDeadlineSeconds is not supported in " + resourceOf(kind).kindName);
    if (kind == Kind::DaemonSet)
        checkStrategy(spec["updateStrategy"], "OnDelete");
    if (kind != Kind::Deployment)
        return;
    checkStrategy(spec["strategy"], "Recreate");
    if (spec["progressDeadlineSeconds"].number() <= spec["minReadySeconds"].number())
        spec["progressDeadlineSeconds"].invalid("must be greater than minReadySeconds");
}

} // namespace qd::kube::admission
