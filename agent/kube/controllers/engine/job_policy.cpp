// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/job_policy.h"

namespace qd::kube::controllers {
namespace {

constexpr QLatin1String kCountedFailures("batch.kubernetes.io/job-index-failure-count");
constexpr QLatin1String kIgnoredFailures("batch.kubernetes.io/job-index-ignored-failure-count");

/// What about the pod matches the rule; empty if nothing does.
QString describeMatch(const QJsonObject &rule, const Object &pod)
{
    for (const QJsonObject &pattern : objectsAt(rule, "onPodConditions")) {
        const QString type = stringAt(pattern, "type");
        if (stringAt(findCondition(pod.json, type), "status") == stringAt(pattern, "status"))
            return QStringLiteral("Pod %1/%2 has condition %3").arg(pod.key.ns, pod.key.name, type);
    }
    const QJsonObject codes = objectAt(rule, "onExitCodes");
    if (codes.isEmpty())
        return {};
    for (const QJsonObject &container : objectsAt(pod.json, "status.containerStatuses") +
                                            objectsAt(pod.json, "status.initContainerStatuses")) {
        const QString name = stringAt(container, "name");
        const qint64 exitCode = integerAt(container, "state.terminated.exitCode");
        if (exitCode != 0 && valueAt(codes, "containerName").toString(name) == name &&
            arrayAt(codes, "values").contains(exitCode) == (stringAt(codes, "operator") == u"In"))
            return QStringLiteral("Container %1 for pod %2/%3 failed with exit code %4")
                .arg(name, pod.key.ns, pod.key.name)
                .arg(exitCode);
    }
    return {};
}

} // namespace

FailureVerdict judgeFailure(const QJsonObject &job, const Object &pod)
{
    using enum FailureVerdict::Action;
    static const QMap<QString, FailureVerdict::Action> actions{
        {"Ignore", Ignore}, {"FailIndex", FailIndex}, {"FailJob", FailJob}};
    const QList<QJsonObject> rules = objectsAt(job, "spec.podFailurePolicy.rules");
    for (qsizetype i = 0; i < rules.size(); ++i) {
        const QString action = stringAt(rules[i], "action");
        if (const QString match = describeMatch(rules[i], pod); !match.isEmpty())
            return {
                actions.value(action, Count),
                QStringLiteral("%1 matching %2 rule at index %3").arg(match, action).arg(i)};
    }
    return {};
}

std::optional<qsizetype> metSuccessRule(const QJsonObject &job, const IndexSet &completed)
{
    const QList<QJsonObject> rules = objectsAt(job, "spec.successPolicy.rules");
    for (qsizetype i = 0; i < rules.size() && completed.size() > 0; ++i) {
        const qint64 completions = integerAt(job, "spec.completions");
        IndexSet listed(stringAt(rules[i], "succeededIndexes"), completions);
        if (!rules[i].contains(u"succeededIndexes"))
            listed.add(0, completions - 1);
        const qint64 common =
            listed.size() + completed.size() - listed.unitedWith(completed).size();
        if (listed.size() > 0 && common >= integerAt(rules[i], "succeededCount", listed.size()))
            return i;
    }
    return std::nullopt;
}

IndexFailures IndexFailures::of(const QJsonObject &pod)
{
    return {
        annotationOf(pod, kCountedFailures).toUInt(), annotationOf(pod, kIgnoredFailures).toUInt()};
}

void IndexFailures::writeTo(QJsonObject &pod) const
{
    setEntry(pod, "metadata.annotations", kCountedFailures, QString::number(counted));
    if (ignored > 0)
        setEntry(pod, "metadata.annotations", kIgnoredFailures, QString::number(ignored));
}

} // namespace qd::kube::controllers
