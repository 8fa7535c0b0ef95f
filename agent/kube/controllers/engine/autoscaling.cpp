// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/autoscaling.h"
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/scaling_metrics.h"
#include "agent/kube/kinds/custom_resources.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/quantity.h"

#include <set>

namespace qd::kube::controllers {
namespace {

constexpr qint64 kScaleDownWindowSeconds = 300;
constexpr qint64 kScalingHistoryMs = 3'600'000;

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
qint64
recommendReplicas(QJsonObject &json, const Measurements &measurements, const ScaledPods &scaled)
{
    QJsonObject active = makeCondition(
        "ScalingActive", "True", "ValidMetricFound", "the replica count has been calculated");
    QJsonArray statuses;
    qint64 wanted = 0;
    for (const QJsonObject &metric : objectsAt(json, "spec.metrics")) {
        const Result<QJsonArray> items = needsMetricsApi(metric)
                                             ? measurements.queried.value(statuses.size())
                                             : Result<QJsonArray>(measurements.usage);
        const auto proposal = items.and_then(
            [&](const QJsonArray &values) { return proposeReplicas(metric, values, scaled); });
        wanted = std::max(wanted, proposal ? proposal->replicas : scaled.replicas);
        statuses.append(proposal ? proposal->status : QJsonObject{{"type", ""}});
        if (!proposal)
            active = makeCondition(
                "ScalingActive", "False", "FailedGet" + stringAt(metric, "type") + "Metric",
                proposal.error().text());
    }
    setAt(json, "status.currentMetrics", statuses);
    setCondition(json, active, scaled.nowMs);
    return wanted;
}

Result<ScaleTarget> customTargetOf(const State &state, const ObjectPtr &object, QString apiVersion)
{
    // A conversion webhook may move the fields, so they are read in the version that is stored.
    QD_TRY_ASSIGN(storage, kinds::findVersion(state, object->key.kind, {}));
    if (storage->hasWebhook())
        apiVersion = stringAt(object->json, "apiVersion");
    QD_TRY_ASSIGN(
        version, kinds::findVersion(state, object->key.kind, apiVersion.section(u'/', 1)));
    const QJsonObject scale = objectAt(version->json, "subresources.scale");
    QD_TRY(
        require(!scale.isEmpty(), apiVersion + " has no subresource scale for the target's kind"));
    const auto pathOf = [&scale](const char *field) {
        return stringAt(scale, field).mid(1).toStdString();
    };
    ScaleTarget target{object, std::nullopt, pathOf("specReplicasPath"), version->name()};
    // An empty selector would match all pods of the namespace.
    if (const auto selector = Selector::parse(stringAt(object->json, pathOf("labelSelectorPath")));
        selector && !selector->isEmpty())
        target.selector = *selector;
    return target;
}

} // namespace

Result<ScaleTarget> scaleTargetOf(const State &state, const Object &autoscaler)
{
    const QJsonObject reference = objectAt(autoscaler.json, "spec.scaleTargetRef");
    const auto key = ownerKey(state, autoscaler, reference);
    const ObjectPtr object = key && key->ns == autoscaler.key.ns ? state.find(*key) : nullptr;
    if (!object)
        return fail(code::notFound, "the target does not exist in this namespace");
    const Resource &resource = resourceOf(key->kind);
    if (resource.has(Resource::Custom))
        return customTargetOf(state, object, stringAt(reference, "apiVersion"));
    QD_TRY(require(resource.has(Resource::Scale), "the target's kind has no subresource scale"));
    return ScaleTarget{object, podSelectorOf(object->json)};
}

std::vector<ObjectPtr> activePodsOf(const State &state, const ScaleTarget &target)
{
    const std::optional<Selector> &selector = target.selector;
    std::vector<ObjectPtr> pods = state.inNamespace(Kind::Pod, target.object->key.ns);
    std::erase_if(pods, [&](const ObjectPtr &pod) {
        return !selector || !selector->matches(pod->labels) || pod->deleting ||
               isPodTerminal(pod->json);
    });
    return pods;
}

Scaling decideScaling(
    const State &state, const Object &autoscaler, const Measurements &measurements,
    ScalingHistory &history, qint64 nowMs)
{
    QJsonObject json = autoscaler.json;
    const auto target = scaleTargetOf(state, autoscaler);
    if (!target) {
        setCondition(
            json, makeCondition("AbleToScale", "False", "FailedGetScale", target.error().text()),
            nowMs);
        return {objectAt(json, "status")};
    }
    setCondition(
        json,
        makeCondition(
            "AbleToScale", "True", "SucceededGetScale", "the target's scale has been read"),
        nowMs);
    const qint64 current = integerAt(target->object->json, target->replicasPath);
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
        qint64 wanted = current;
        if (target->selector)
            wanted = recommendReplicas(
                json, measurements, {activePodsOf(state, *target), current, nowMs});
        else
            setCondition(
                json,
                makeCondition(
                    "ScalingActive", "False", "InvalidSelector",
                    "the target's scale has no valid selector"),
                nowMs);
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
