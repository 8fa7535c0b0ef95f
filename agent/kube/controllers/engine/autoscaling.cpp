// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/autoscaling.h"
#include "agent/kube/controllers/engine/objects.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

#include <cmath>
#include <set>

namespace qd::kube::controllers {
namespace {

constexpr double kScalingTolerance = 0.1;
constexpr qint64 kScaleDownWindowSeconds = 300;
constexpr qint64 kScalingHistoryMs = 3'600'000;
constexpr double kMaxScaledValue = std::numeric_limits<qint32>::max();

using UsageByPod = QHash<QString, QList<QJsonObject>>;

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

/// The replicas that one metric asks for. Sets source.current. A pod without a figure counts as
/// idle when scaling up, and as on target when scaling down.
Result<qint64> replicasForMetric(
    QJsonObject &source, const std::vector<ObjectPtr> &pods, const UsageByPod &usage,
    qint64 current)
{
    const QString name = stringAt(source, "name");
    if (name != u"cpu" && name != u"memory")
        return fail(code::unsupported, "only CPU and memory are measured");
    const auto percent = double(integerAt(source, "target.averageUtilization"));
    double used = 0;
    double target = 0;
    double unmeasuredTarget = 0;
    int measured = 0;
    for (const ObjectPtr &pod : pods) {
        QList<QJsonObject> containers = objectsAt(pod->json, "spec.initContainers");
        containers.removeIf(
            [](const QJsonObject &each) { return stringAt(each, "restartPolicy") != u"Always"; });
        const double request =
            containerSum(
                containers + objectsAt(pod->json, "spec.containers"), "resources.requests", source)
                .value_or(0);
        const double share = percent > 0 ? request * percent / 100
                                         : double(milliOf(valueAt(source, "target.averageValue")));
        if (share <= 0)
            return fail(code::badInput, "missing request for " + name + " in Pod " + pod->key.name);
        const auto amount = isPodReady(pod->json)
                                ? containerSum(usage.value(pod->key.name), "usage", source)
                                : std::nullopt;
        used += amount.value_or(0);
        measured += amount.has_value();
        (amount ? target : unmeasuredTarget) += share;
    }
    if (measured == 0)
        return fail(code::notFound, "no ready pod has reported its use of " + name);
    setAt(source, "current.averageValue", formatMilli(qint64(used / measured)));
    if (percent > 0)
        setAt(
            source, "current.averageUtilization",
            qint64(std::min(kMaxScaledValue, percent * used / target)));
    const bool isUp = used > target;
    const double ratio = (used + (isUp ? 0 : unmeasuredTarget)) / (target + unmeasuredTarget);
    if ((isUp ? ratio - 1 : 1 - ratio) <= kScalingTolerance)
        return current;
    const auto wanted = qint64(std::min(kMaxScaledValue, std::ceil(ratio * double(pods.size()))));
    return isUp ? std::max(wanted, current) : std::min(wanted, current);
}

/// Applies the stabilization window and the policies of the change's direction.
qint64 limitScaling(
    const QJsonObject &spec, const ScalingHistory &history, qint64 current, qint64 wanted,
    qint64 nowMs)
{
    const int sign = wanted > current ? 1 : -1;
    const QJsonObject rules = objectAt(spec, sign > 0 ? "behavior.scaleUp" : "behavior.scaleDown");
    const qint64 windowMs =
        durationAt(rules, "stabilizationWindowSeconds", sign > 0 ? 0 : kScaleDownWindowSeconds);
    qint64 step = sign * (wanted - current);
    for (const auto &[timeMs, replicas] : history.recommendations) {
        if (nowMs - timeMs < windowMs)
            step = std::min(step, sign * (replicas - current));
    }
    std::set<qint64> limits;
    for (const QJsonObject &policy : objectsAt(rules, "policies")) {
        const auto first = std::ranges::find_if(history.sizes, [&](const auto &size) {
            return nowMs - size.first < durationAt(policy, "periodSeconds");
        });
        const qint64 start = first == history.sizes.end() ? current : first->second;
        const qint64 value = integerAt(policy, "value");
        limits.insert(
            (stringAt(policy, "type") == u"Pods" ? value : (start * value + 99) / 100) -
            sign * (current - start));
    }
    if (limits.empty())
        limits.insert(std::max(current, 4 - current));
    const QString select = stringAt(rules, "selectPolicy");
    step = std::min(step, select == u"Min" ? *limits.begin() : *limits.rbegin());
    return select == u"Disabled" ? current : current + sign * std::max<qint64>(step, 0);
}

/// Sets the status of the metrics. One that fails prevents scaling down.
qint64 recommendReplicas(
    QJsonObject &json, const std::vector<ObjectPtr> &pods, const QJsonArray &metrics,
    qint64 current, qint64 nowMs)
{
    UsageByPod usage;
    for (const QJsonValue item : metrics)
        usage.insert(
            stringAt(item.toObject(), "metadata.name"), objectsAt(item.toObject(), "containers"));
    QJsonObject active = makeCondition(
        "ScalingActive", "True", "ValidMetricFound", "the replica count has been calculated");
    QJsonArray statuses;
    qint64 wanted = 0;
    for (const QJsonObject &metric : objectsAt(json, "spec.metrics")) {
        const char *field = metric.contains(u"resource") ? "resource" : "containerResource";
        QJsonObject source = objectAt(metric, field);
        const auto replicas = replicasForMetric(source, pods, usage, current);
        wanted = std::max(wanted, replicas.value_or(current));
        source.remove(u"target");
        statuses.append(
            replicas ? QJsonObject{{"type", metric.value(u"type")}, {field, source}}
                     : QJsonObject{{"type", ""}});
        if (!replicas)
            active = makeCondition(
                "ScalingActive", "False", "FailedGetResourceMetric", replicas.error().message);
    }
    setAt(json, "status.currentMetrics", statuses);
    setCondition(json, active, nowMs);
    return wanted;
}

} // namespace

ObjectPtr scaleTargetOf(const State &state, const Object &autoscaler)
{
    const auto key = ownerKey(state, autoscaler, objectAt(autoscaler.json, "spec.scaleTargetRef"));
    return key && resourceOf(key->kind).has(Resource::Scale) ? state.find(*key) : nullptr;
}

std::vector<ObjectPtr> activePodsOf(const State &state, const Object &workload)
{
    const auto selector = podSelectorOf(workload.json);
    std::vector<ObjectPtr> pods = state.inNamespace(Kind::Pod, workload.key.ns);
    std::erase_if(pods, [&](const ObjectPtr &pod) {
        return !selector || !selector->matches(pod->labels) || pod->deleting ||
               isPodTerminal(pod->json);
    });
    return pods;
}

Scaling decideScaling(
    const State &state, const Object &autoscaler, const QJsonArray &metrics,
    ScalingHistory &history, qint64 nowMs)
{
    QJsonObject json = autoscaler.json;
    const ObjectPtr target = scaleTargetOf(state, autoscaler);
    if (!target) {
        setCondition(
            json,
            makeCondition(
                "AbleToScale", "False", "FailedGetScale",
                "the target does not exist, or is not a built-in workload with replicas"),
            nowMs);
        return {objectAt(json, "status")};
    }
    setCondition(
        json,
        makeCondition(
            "AbleToScale", "True", "SucceededGetScale", "the target's scale has been read"),
        nowMs);
    const qint64 current = integerAt(target->json, "spec.replicas");
    qint64 desired = 0;
    if (current == 0) {
        setCondition(
            json,
            makeCondition(
                "ScalingActive", "False", "ScalingDisabled", "the target has been scaled to zero"),
            nowMs);
    } else {
        for (auto *entries : {&history.recommendations, &history.sizes})
            std::erase_if(*entries, [&](const auto &entry) {
                return nowMs - entry.first > kScalingHistoryMs;
            });
        if (history.recommendations.empty()) // a new leader does not scale down at once
            history.recommendations.emplace_back(nowMs, current);
        const QJsonObject spec = objectAt(json, "spec");
        const qint64 wanted =
            recommendReplicas(json, activePodsOf(state, *target), metrics, current, nowMs);
        history.recommendations.emplace_back(nowMs, wanted);
        desired = std::clamp(
            limitScaling(spec, history, current, wanted, nowMs), integerAt(spec, "minReplicas"),
            integerAt(spec, "maxReplicas"));
    }
    setOrOmit(json, "status.currentReplicas", current);
    setAt(json, "status.desiredReplicas", desired);
    if (desired == current)
        return {objectAt(json, "status")};
    history.sizes.emplace_back(nowMs, current);
    setAt(json, "status.lastScaleTime", formatTime(nowMs));
    return {objectAt(json, "status"), desired};
}

} // namespace qd::kube::controllers
