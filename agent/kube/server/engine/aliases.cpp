// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/server/engine/aliases.h"

#include "agent/kube/schema/schema.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::server {
namespace {

/// The kinds that are served but not stored, for OpenAPI and for requests in protobuf.
constexpr const char *kAliasFields = R"(
@events
events.k8s.io/v1.Event kind: 1 metadata ObjectMeta; 2 eventTime microtime required;
  3 series *EventSeries;
  4 reportingController string; 5 reportingInstance string; 6 action string; 7 reason string;
  8 regarding ObjectReference; 9 related *ObjectReference; 10 note string; 11 type string;
  12 deprecatedSource EventSource; 13 deprecatedFirstTimestamp time;
  14 deprecatedLastTimestamp time; 15 deprecatedCount int32;
@autoscaling/v1
autoscaling/v1.HorizontalPodAutoscaler kind: 1 metadata ObjectMeta;
  2 spec v1.HorizontalPodAutoscalerSpec; 3 status v1.HorizontalPodAutoscalerStatus;
v1.HorizontalPodAutoscalerSpec: 1 scaleTargetRef CrossVersionObjectReference required;
  2 minReplicas *int32; 3 maxReplicas int32 required; 4 targetCPUUtilizationPercentage *int32;
v1.HorizontalPodAutoscalerStatus: 1 observedGeneration *int64; 2 lastScaleTime *time;
  3 currentReplicas int32 !; 4 desiredReplicas int32 !; 5 currentCPUUtilizationPercentage *int32;
@core
ComponentStatus kind: 1 metadata ObjectMeta; 2 conditions []ComponentCondition keys=type merge;
ComponentCondition: 1 type string !; 2 status string !; 3 message string; 4 error string;
@metrics
NodeMetrics kind: 1 metadata ObjectMeta; 2 timestamp time !; 3 window string !;
  4 usage {}quantity !;
PodMetrics kind: 1 metadata ObjectMeta; 2 timestamp time !; 3 window string !;
  4 containers []ContainerMetrics !;
ContainerMetrics: 1 name string !; 2 usage {}quantity !;
)";
[[maybe_unused]] const bool kHasAliasFields = [] {
    schema::addMessages(kAliasFields, {});
    return true;
}();

constexpr std::pair<QStringView, QStringView> kEventRenames[] = {
    {u"involvedObject", u"regarding"},
    {u"message", u"note"},
    {u"reportingComponent", u"reportingController"},
    {u"source", u"deprecatedSource"},
    {u"firstTimestamp", u"deprecatedFirstTimestamp"},
    {u"lastTimestamp", u"deprecatedLastTimestamp"},
    {u"count", u"deprecatedCount"}};
constexpr std::string_view kCpuTarget = "spec.targetCPUUtilizationPercentage";

QJsonValue cpuUtilization(const QJsonObject &autoscaler, bool isCurrent)
{
    for (const QJsonObject &metric :
         objectsAt(autoscaler, isCurrent ? "status.currentMetrics" : "spec.metrics")) {
        if (stringAt(metric, "resource.name") == u"cpu")
            return valueAt(
                objectAt(metric, isCurrent ? "resource.current" : "resource.target"),
                "averageUtilization");
    }
    return QJsonValue::Undefined;
}

} // namespace

QJsonObject toAlias(Kind kind, QJsonObject stored)
{
    stored.insert(u"apiVersion", kind == Kind::Event ? "events.k8s.io/v1" : "autoscaling/v1");
    if (kind == Kind::Event) {
        for (const auto &[core, alias] : kEventRenames)
            stored.insert(alias, stored.take(core));
        return stored;
    }
    setAt(stored, kCpuTarget, cpuUtilization(stored, false));
    setAt(stored, "status.currentCPUUtilizationPercentage", cpuUtilization(stored, true));
    setIfAbsent(stored, "status.currentReplicas", 0);
    for (const char *path :
         {"spec.metrics", "spec.behavior", "status.currentMetrics", "status.conditions"})
        removeAt(stored, path);
    return stored;
}

Result<QJsonObject> fromAlias(Kind kind, QJsonObject sent, const ObjectPtr &current)
{
    if (sent.contains(u"apiVersion"))
        sent.insert(u"apiVersion", resourceOf(kind).apiVersion());
    if (kind == Kind::Event) {
        for (const auto &[core, alias] : kEventRenames) {
            if (sent.contains(alias))
                sent.insert(core, sent.take(alias));
        }
        return sent;
    }
    if (current && sent.contains(u"spec") &&
        (valueAt(current->json, "spec.behavior").isObject() ||
         arrayAt(current->json, "spec.metrics").size() > 1 ||
         cpuUtilization(current->json, false).isUndefined()))
        return fail(badRequestError(
            "autoscaling/v1 cannot express this autoscaler's settings; use autoscaling/v2"));
    sent.remove(u"status");
    if (const QJsonValue target = valueAt(sent, kCpuTarget); !target.isUndefined()) {
        QJsonObject cpu{{"type", "Resource"}};
        setAt(cpu, "resource.name", "cpu");
        setAt(
            cpu, "resource.target",
            QJsonObject{{"type", "Utilization"}, {"averageUtilization", target}});
        setAt(sent, "spec.metrics", target.isNull() ? target : QJsonValue(QJsonArray{cpu}));
        removeAt(sent, kCpuTarget);
    }
    return sent;
}

} // namespace qd::kube::server
