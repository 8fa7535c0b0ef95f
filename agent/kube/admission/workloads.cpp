// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::admission {
namespace {

/// Whether it can hold for a pod that has only the labels that a Job generates.
bool isGeneratedRequirement(const Selector::Requirement &requirement)
{
    return matchesWhole(requirement.key, R"((batch\.kubernetes\.io/)?(controller-uid|job-name))") ||
           Selector{{requirement}}.matches({});
}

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
    if (!isMap)
        checkLabelSelector(field.strict().with(
            QJsonObject{{"matchExpressions", arrayAt(json, "selector.matchExpressions")}}));
    if (!selector)
        field.invalid(selector.error().message);
    else if (selector->isEmpty())
        field.invalid("empty selector is invalid");
    else if (!selector->matches(stringMapAt(json, "template.metadata.labels")))
        spec["template.metadata.labels"].invalid("`selector` does not match template `labels`");
    else if (
        kind == Kind::Job && !boolAt(json, "manualSelector") &&
        !std::ranges::all_of(selector->requirements, isGeneratedRequirement))
        field.strict().invalid("`selector` not auto-generated");
}

void checkStrategy(Kind kind, const Field &strategy)
{
    strategy["type"].expectOneOf(
        {kind == Kind::DaemonSet ? "OnDelete" : "Recreate", "RollingUpdate"});
    const Field rolling = strategy["rollingUpdate"];
    if (strategy["type"].text() == "Recreate" && rolling.isPresent())
        rolling.forbidden("may not be specified when strategy `type` is 'Recreate'");
    if (strategy["type"].text() != "RollingUpdate")
        return;
    const Field unavailable = rolling["maxUnavailable"];
    const bool noSurge = checkRolloutAmount(rolling["maxSurge"]);
    const bool noneUnavailable = checkRolloutAmount(unavailable);
    if (noneUnavailable && noSurge)
        unavailable.invalid("may not be 0 when `maxSurge` is 0");
    const auto checkPercentage = [](const Field &amount) {
        if (amount.text().endsWith('%') && amount.text().chopped(1).toInt() > 100)
            amount.invalid("must not be greater than 100%");
    };
    checkPercentage(unavailable);
    if (kind != Kind::DaemonSet)
        return;
    const Field surge = rolling["maxSurge"].strict();
    checkPercentage(surge);
    if (!noSurge && !noneUnavailable)
        surge.invalid("may not be set when maxUnavailable is non-zero");
}

} // namespace

void checkPodTemplate(const Field &spec)
{
    checkLabelsAndAnnotations(spec["template.metadata"]);
    checkPodAnnotations(spec["template.metadata.annotations"]);
    checkPodSpec(spec["template.spec"], objectsAt(spec.value().toObject(), "volumeClaimTemplates"));
    spec.strict()["template.spec.ephemeralContainers"].expectAbsent(
        "ephemeral containers not allowed in pod template");
}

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
        spec["selector"].expectUnchanged(valueAt(previous, "spec.selector"));
    checkPodTemplate(spec);
    if (kind == Kind::Job)
        return checkJob(spec, previous);

    spec["template.spec.restartPolicy"].expectOneOf({"Always"});
    if (const Field deadline = spec["template.spec.activeDeadlineSeconds"]; deadline.isPresent())
        deadline.forbidden(
            "activeDeadlineSeconds is not supported in " + resourceOf(kind).kindName);
    if (kind == Kind::DaemonSet)
        checkStrategy(kind, spec["updateStrategy"]);
    if (kind != Kind::Deployment)
        return;
    checkStrategy(kind, spec["strategy"]);
    if (spec["progressDeadlineSeconds"].number() <= spec["minReadySeconds"].number())
        spec["progressDeadlineSeconds"].invalid("must be greater than minReadySeconds");
}

} // namespace qd::kube::admission
