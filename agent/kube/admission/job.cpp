// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "shared/base/string_utils.h"

#include <limits>

namespace qd::kube::admission {
namespace {

constexpr qint64 kMaxIndexedPods = 100'000;
constexpr qsizetype kMaxPolicyRules = 20;

void checkExitCodes(const Field &codes, const QSet<QString> &containers)
{
    codes["operator"].expectOneOf({"In", "NotIn"});
    if (const Field name = codes["containerName"];
        name.isPresent() && !containers.contains(name.text()))
        name.invalid("must be one of the container or initContainer names in the pod template");
    codes["values"].require();
    codes["values"].expectMaxItems(255);
    qint64 last = std::numeric_limits<qint64>::min();
    for (const Field &value : codes["values"].elements()) {
        if (value.number() == 0 && codes["operator"].text() == u"In")
            value.invalid("must not be 0 for the In operator");
        if (value.number() <= std::exchange(last, value.number()))
            value.invalid("must be ordered and unique");
    }
}

void checkFailurePolicy(const Field &spec)
{
    spec["template.spec.restartPolicy"].expectOneOf({"Never"});
    spec["podReplacementPolicy"].expectOneOf({"Failed"});
    QSet<QString> containers;
    for (const char *list : {"template.spec.containers", "template.spec.initContainers"}) {
        for (const Field &container : spec[list].elements())
            containers.insert(container["name"].text());
    }
    spec["podFailurePolicy.rules"].expectMaxItems(kMaxPolicyRules);
    for (const Field &rule : spec["podFailurePolicy.rules"].elements()) {
        rule["action"].expectOneOf({"Count", "FailIndex", "FailJob", "Ignore"});
        if (rule["action"].text() == u"FailIndex" && !spec["backoffLimitPerIndex"].isPresent())
            rule["action"].invalid("requires the backoffLimitPerIndex to be set");
        if (rule["onExitCodes"].isPresent() != rule["onPodConditions"].isEmpty())
            rule.invalid("exactly one of onExitCodes and onPodConditions is required");
        if (rule["onExitCodes"].isPresent())
            checkExitCodes(rule["onExitCodes"], containers);
        for (const Field &pattern : rule["onPodConditions"].elements()) {
            pattern["type"].expectQualifiedName();
            pattern["status"].expectOneOf({"False", "True", "Unknown"});
        }
    }
}

/// Returns the number of indexes in a list such as "1,3-5".
qint64 checkIndexes(const Field &indexes, qint64 completions)
{
    qint64 count = 0;
    qint64 next = 0;
    for (const QString &range : indexes.text().split(u',', Qt::SkipEmptyParts)) {
        const qint64 first = range.section(u'-', 0, 0).toLongLong();
        const qint64 last = range.section(u'-', -1).toLongLong();
        if (!matchesWhole(range, R"(\d{1,10}(-\d{1,10})?)") || first < next || last < first ||
            last >= completions) {
            indexes.invalid("must be increasing indexes or ranges below `completions`");
            return completions;
        }
        count += last - first + 1;
        next = last + 1;
    }
    return count;
}

void checkIndexedJob(const Field &spec)
{
    const qint64 completions = spec["completions"].number();
    spec["parallelism"].expectBetween(0, kMaxIndexedPods);
    spec["backoffLimitPerIndex"].expectAtLeast(0);
    spec["maxFailedIndexes"].expectBetween(0, std::min(completions, kMaxIndexedPods));
    if (spec["maxFailedIndexes"].isPresent())
        spec["backoffLimitPerIndex"].require();
    if (spec["successPolicy"].isPresent())
        spec["successPolicy.rules"].require();
    spec["successPolicy.rules"].expectMaxItems(kMaxPolicyRules);
    for (const Field &rule : spec["successPolicy.rules"].elements()) {
        rule.require();
        const Field indexes = rule["succeededIndexes"];
        rule["succeededCount"].expectBetween(
            0, indexes.isPresent() ? checkIndexes(indexes, completions) : completions);
    }
}

/// Without what a queue may change before it lets a suspended Job start.
QJsonObject withoutSchedulingDirectives(QJsonObject pod)
{
    setAt(pod, "spec.affinity.nodeAffinity", QJsonObject());
    for (const char *path :
         {"metadata.labels", "metadata.annotations", "spec.nodeSelector", "spec.tolerations",
          "spec.schedulingGates"})
        removeAt(pod, path);
    return pod;
}

void checkJobUpdate(const Field &spec, const QJsonObject &previous)
{
    const QJsonObject old = objectAt(previous, "spec");
    const bool isQueued =
        boolAt(old, "suspend") && stringAt(previous, "status.startTime").isEmpty();
    if (!isQueued || withoutSchedulingDirectives(spec["template"].value().toObject()) !=
                         withoutSchedulingDirectives(objectAt(old, "template")))
        spec["template"].expectUnchanged(valueAt(old, "template"));
    spec["completionMode"].expectUnchanged(valueAt(old, "completionMode"));
    const Field completions = spec["completions"];
    if (spec["completionMode"].text() != u"Indexed")
        completions.expectUnchanged(valueAt(old, "completions"));
    else if (
        completions.value() != valueAt(old, "completions") &&
        completions.value() != spec["parallelism"].value())
        completions.invalid("can only be modified in tandem with spec.parallelism");
    for (const char *name :
         {"podFailurePolicy", "backoffLimitPerIndex", "successPolicy", "managedBy"})
        spec.strict()[name].expectUnchanged(valueAt(old, name));
}

} // namespace

void checkJob(const Field &spec, const QJsonObject &previous)
{
    const Field strict = spec.strict();
    spec["template.spec.restartPolicy"].expectOneOf({"OnFailure", "Never"});
    for (const char *count :
         {"parallelism", "completions", "backoffLimit", "ttlSecondsAfterFinished"})
        spec[count].expectAtLeast(0);
    spec["activeDeadlineSeconds"].expectBetween(0, std::numeric_limits<qint32>::max());
    spec["completionMode"].expectOneOf({"Indexed", "NonIndexed"});
    if (spec["completionMode"].text() == "Indexed") {
        spec["completions"].require();
        checkIndexedJob(strict);
    } else {
        for (const char *name : {"backoffLimitPerIndex", "maxFailedIndexes", "successPolicy"})
            strict[name].expectAbsent("requires indexed completion mode");
    }
    if (spec["podFailurePolicy"].isPresent())
        checkFailurePolicy(strict);
    else
        strict["podReplacementPolicy"].expectOneOf({"Failed", "TerminatingOrFailed"});
    strict["managedBy"].expectDomainPrefixedPath();
    strict["managedBy"].expectMaxLength(63);
    if (!previous.isEmpty())
        checkJobUpdate(spec, previous);
}

} // namespace qd::kube::admission
