// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/scaling_metrics.h"

#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/kinds/api_service.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

#include <cmath>

namespace qd::kube::controllers {
namespace {

constexpr double kScalingTolerance = 0.1;
constexpr double kMaxScaledValue = std::numeric_limits<qint32>::max();
constexpr double kMaxMetricMilli = 9e18;
constexpr qint64 kCpuInitializationMs = 300'000;
constexpr qint64 kInitialReadinessMs = 30'000;

qint64 roundedUpReplicas(double replicas)
{
    return qint64(std::clamp(std::ceil(replicas), 0.0, kMaxScaledValue));
}

QString formatMetric(double milli)
{
    return formatMilli(qint64(std::clamp(milli, -kMaxMetricMilli, kMaxMetricMilli)));
}

/// In thousandths. An invalid value must not count as zero, which would scale down.
Result<double> metricValueOf(const QJsonObject &item)
{
    QD_TRY_ASSIGN(milli, parseMilli(valueAt(item, "value").toVariant().toString()));
    return double(*milli);
}

/// In thousandths, over the containers that the metric covers; empty if one of them has no amount.
std::optional<double>
containerSum(const QList<QJsonObject> &containers, std::string_view path, const QJsonObject &source)
{
    std::optional<double> sum;
    for (const QJsonObject &container : containers) {
        if (source.contains(u"container") &&
            stringAt(source, "container") != stringAt(container, "name"))
            continue;
        const QJsonValue amount = objectAt(container, path).value(stringAt(source, "name"));
        if (amount.isUndefined())
            return std::nullopt;
        sum = sum.value_or(0) + double(milliOf(amount));
    }
    return sum;
}

Result<double> requestFor(const Object &pod, const QJsonObject &source)
{
    QList<QJsonObject> containers = objectsAt(pod.json, "spec.initContainers");
    containers.removeIf(
        [](const QJsonObject &each) { return stringAt(each, "restartPolicy") != u"Always"; });
    containers += objectsAt(pod.json, "spec.containers");
    if (const auto request = containerSum(containers, "resources.requests", source); request > 0.0)
        return *request;
    return fail(
        code::badInput,
        "missing request for " + stringAt(source, "name") + " in Pod " + pod.key.name);
}

/// Whether a sample may include the CPU time of the pod's start.
bool isWarmingUp(const Object &pod, qint64 windowMs, qint64 nowMs)
{
    const qint64 startMs = std::max(
        timeAt(pod.json, "status.startTime"), timeAt(pod.json, "metadata.creationTimestamp"));
    const qint64 changeMs = timeAt(findCondition(pod.json, "Ready"), "lastTransitionTime");
    if (nowMs < startMs + kCpuInitializationMs)
        return !isPodReady(pod.json) || nowMs - windowMs < changeMs;
    return !isPodReady(pod.json) && changeMs < startMs + kInitialReadinessMs;
}

/// A metric that has a value for each pod.
struct PodTotals {
    struct Group {
        int pods = 0;
        double target = 0;
    };
    double used = 0; ///< by `measured`
    Group measured;
    Group missing;
    Group starting;
};

Result<PodTotals>
totalsOf(const QJsonObject &source, const QJsonArray &items, const ScaledPods &scaled)
{
    const bool isCustom = source.contains(u"metric");
    const bool isCpu = stringAt(source, "name") == u"cpu";
    QHash<QString, QJsonObject> byPod;
    for (const QJsonValue item : items)
        byPod.insert(
            stringAt(item.toObject(), isCustom ? "describedObject.name" : "metadata.name"),
            item.toObject());
    PodTotals totals;
    for (const ObjectPtr &pod : scaled.pods) {
        auto target = double(milliOf(valueAt(source, "target.averageValue")));
        if (target <= 0) {
            QD_TRY_ASSIGN(request, requestFor(*pod, source));
            target = *request * double(integerAt(source, "target.averageUtilization")) / 100;
        }
        const QJsonObject item = byPod.value(pod->key.name);
        std::optional<double> amount;
        if (isCustom && !item.isEmpty()) {
            QD_TRY_ASSIGN(value, metricValueOf(item));
            amount = *value;
        } else if (!isCpu || windowMsOf(item) >= kMinCpuWindowMs) {
            amount = containerSum(objectsAt(item, "containers"), "usage", source);
        }
        const bool isStarting =
            stringAt(pod->json, "status.phase") == u"Pending" ||
            (amount && isCpu && isWarmingUp(*pod, windowMsOf(item), scaled.nowMs));
        PodTotals::Group &group = isStarting ? totals.starting
                                  : amount   ? totals.measured
                                             : totals.missing;
        ++group.pods;
        group.target += target;
        totals.used += isStarting ? 0 : amount.value_or(0);
    }
    if (totals.measured.target <= 0)
        return fail(
            code::notFound, "no ready pod has a measurement of " +
                                stringAt(source, isCustom ? "metric.name" : "name"));
    return totals;
}

/// Sets source.current. When scaling up, the pods without a usable value count as idle. When
/// scaling down, a starting pod is left out, and one without a value counts as fully loaded.
Result<qint64>
replicasByAverage(QJsonObject &source, const QJsonArray &items, const ScaledPods &scaled)
{
    QD_TRY_ASSIGN(totals, totalsOf(source, items, scaled));
    const auto &[used, measured, missing, starting] = *totals;
    const auto percent = double(integerAt(source, "target.averageUtilization"));
    setAt(source, "current.averageValue", formatMetric(used / measured.pods));
    if (percent > 0)
        setAt(
            source, "current.averageUtilization",
            qint64(std::clamp(percent * used / measured.target, 0.0, kMaxScaledValue)));
    const bool isUp = used > measured.target;
    const double fullLoad = missing.target * (percent > 0 ? std::max(1.0, 100 / percent) : 1);
    const double ratio = (used + (isUp ? 0 : fullLoad)) /
                         (measured.target + missing.target + (isUp ? starting.target : 0));
    if ((isUp ? ratio - 1 : 1 - ratio) <= kScalingTolerance)
        return scaled.replicas;
    const qint64 wanted =
        roundedUpReplicas(ratio * (measured.pods + missing.pods + (isUp ? starting.pods : 0)));
    return isUp ? std::max(wanted, scaled.replicas) : std::min(wanted, scaled.replicas);
}

/// For a metric of one object or from outside the cluster. Sets source.current.
Result<qint64>
replicasByTotal(QJsonObject &source, const QJsonArray &items, const ScaledPods &scaled)
{
    if (items.isEmpty())
        return fail(code::notFound, "no value of " + stringAt(source, "metric.name"));
    double total = 0;
    for (const QJsonValue item : items) {
        QD_TRY_ASSIGN(value, metricValueOf(item.toObject()));
        total += *value;
    }
    const auto average = double(milliOf(valueAt(source, "target.averageValue")));
    const auto absolute = double(milliOf(valueAt(source, "target.value")));
    const bool isAverage =
        absolute <= 0 || (average > 0 && stringAt(source, "target.type") == u"AverageValue");
    const double current = isAverage ? total / double(scaled.replicas) : total;
    setAt(source, isAverage ? "current.averageValue" : "current.value", formatMetric(current));
    const double ratio = current / std::max(1.0, isAverage ? average : absolute);
    if (std::abs(ratio - 1) <= kScalingTolerance)
        return scaled.replicas;
    if (isAverage)
        return roundedUpReplicas(total / std::max(1.0, average));
    const auto ready = std::ranges::count_if(
        scaled.pods, [](const ObjectPtr &pod) { return isPodReady(pod->json); });
    const qint64 wanted = roundedUpReplicas(ratio * double(ready));
    return ratio > 1 ? std::max(wanted, scaled.replicas) : std::min(wanted, scaled.replicas);
}

QByteArray urlEscaped(const QString &text)
{
    return text.toUtf8().toPercentEncoding();
}

/// The part of a path between the namespace and the metric's name.
Result<QByteArray>
describedPathOf(const State &state, const Object &workload, const QJsonObject &reference)
{
    QJsonObject versioned = reference;
    setIfAbsent(versioned, "apiVersion", "v1");
    const auto key = ownerKey(state, workload, versioned);
    if (!key)
        return fail(code::notFound, "the kind " + stringAt(reference, "kind") + " is not served");
    if (key->kind == Kind::Namespace) // always the autoscaler's own
        return QByteArray("metrics");
    return QByteArray(
        urlEscaped(resourceOf(key->kind).qualifiedName()) + '/' + urlEscaped(key->name));
}

} // namespace

bool needsMetricsApi(const QJsonObject &metric)
{
    return !stringAt(metric, "type").endsWith(u"Resource");
}

Result<MetricQuery>
metricQueryOf(const State &state, const ScaleTarget &scaled, const QJsonObject &metric)
{
    const Object &workload = *scaled.object;
    const std::string field = kinds::metricSourceField(stringAt(metric, "type"));
    const QJsonObject source = objectAt(metric, field);
    const QString group = field == "external" ? "external.metrics.k8s.io" : "custom.metrics.k8s.io";
    ObjectPtr service = state.find({kinds::kApiService, {}, "v1beta2." + group});
    if (!service)
        service = state.find({kinds::kApiService, {}, "v1beta1." + group});
    if (!service || !kinds::isForwarded(*service))
        return fail(code::notFound, "no APIService serves " + group);
    QD_TRY_ASSIGN(selector, Selector::fromLabelSelector(objectAt(source, "metric.selector")));
    const QByteArray name = urlEscaped(stringAt(source, "metric.name"));
    QByteArray target = "/apis/" + urlEscaped(group) + '/' +
                        urlEscaped(stringAt(service->json, "spec.version")) + "/namespaces/" +
                        urlEscaped(workload.key.ns) + '/';
    if (field == "external") {
        target += name + "?labelSelector=";
    } else if (field == "pods") {
        target += "pods/%2A/" + name +
                  "?labelSelector=" + urlEscaped(scaled.selector.value_or(Selector()).toString()) +
                  "&metricLabelSelector=";
    } else {
        QD_TRY_ASSIGN(path, describedPathOf(state, workload, objectAt(source, "describedObject")));
        target += *path + '/' + name + "?metricLabelSelector=";
    }
    return MetricQuery{service, target + urlEscaped(selector->toString())};
}

qint64 windowMsOf(const QJsonObject &item)
{
    return stringAt(item, "window").remove("ms").toInt();
}

Result<MetricProposal>
proposeReplicas(const QJsonObject &metric, const QJsonArray &items, const ScaledPods &scaled)
{
    Q_ASSERT(scaled.replicas > 0);
    const std::string field = kinds::metricSourceField(stringAt(metric, "type"));
    QJsonObject source = objectAt(metric, field);
    const auto calculate =
        field == "object" || field == "external" ? replicasByTotal : replicasByAverage;
    QD_TRY_ASSIGN(replicas, calculate(source, items, scaled));
    source.remove(u"target");
    QJsonObject status = metric;
    setAt(status, field, source);
    return MetricProposal{*replicas, status};
}

} // namespace qd::kube::controllers
