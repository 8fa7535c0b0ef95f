// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/formats/kube/quantity.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kAutoscalerFields = R"(
@autoscaling
HorizontalPodAutoscaler kind: 1 metadata ObjectMeta; 2 spec HorizontalPodAutoscalerSpec;
  3 status HorizontalPodAutoscalerStatus;
HorizontalPodAutoscalerSpec: 1 scaleTargetRef CrossVersionObjectReference !;
  2 minReplicas *int32 =1; 3 maxReplicas int32 !; 4 metrics []MetricSpec;
  5 behavior *HorizontalPodAutoscalerBehavior;
HorizontalPodAutoscalerStatus: 1 observedGeneration *int64; 2 lastScaleTime *time;
  3 currentReplicas int32; 4 desiredReplicas int32 !; 5 currentMetrics []MetricStatus keep;
  6 conditions []HorizontalPodAutoscalerCondition keys=type merge;
CrossVersionObjectReference: 1 kind string !; 2 name string !; 3 apiVersion string;
MetricSpec: 1 type string !; 2 object *ObjectMetricSource; 3 pods *PodsMetricSource;
  4 resource *ResourceMetricSource; 7 containerResource *ContainerResourceMetricSource;
  5 external *ExternalMetricSource;
HorizontalPodAutoscalerBehavior: 1 scaleUp *HPAScalingRules; 2 scaleDown *HPAScalingRules;
MetricStatus: 1 type string !; 2 object *ObjectMetricStatus; 3 pods *PodsMetricStatus;
  4 resource *ResourceMetricStatus; 7 containerResource *ContainerResourceMetricStatus;
  5 external *ExternalMetricStatus;
HorizontalPodAutoscalerCondition: 1 type string !; 2 status string !; 3 lastTransitionTime time;
  4 reason string; 5 message string;
ObjectMetricSource: 1 describedObject CrossVersionObjectReference !; 2 target MetricTarget !;
  3 metric MetricIdentifier !;
PodsMetricSource: 1 metric MetricIdentifier !; 2 target MetricTarget !;
ResourceMetricSource: 1 name string !; 2 target MetricTarget !;
ContainerResourceMetricSource: 1 name string !; 2 target MetricTarget !; 3 container string !;
ExternalMetricSource: 1 metric MetricIdentifier !; 2 target MetricTarget !;
HPAScalingRules: 3 stabilizationWindowSeconds *int32; 1 selectPolicy *string =Max;
  2 policies []HPAScalingPolicy; 4 tolerance *quantity;
ObjectMetricStatus: 1 metric MetricIdentifier !; 2 current MetricValueStatus !;
  3 describedObject CrossVersionObjectReference !;
PodsMetricStatus: 1 metric MetricIdentifier !; 2 current MetricValueStatus !;
ResourceMetricStatus: 1 name string !; 2 current MetricValueStatus !;
ContainerResourceMetricStatus: 1 name string !; 2 current MetricValueStatus !; 3 container string !;
ExternalMetricStatus: 1 metric MetricIdentifier !; 2 current MetricValueStatus !;
MetricTarget: 1 type string !; 2 value *quantity; 3 averageValue *quantity;
  4 averageUtilization *int32;
MetricIdentifier: 1 name string !; 2 selector *LabelSelector;
HPAScalingPolicy: 1 type string !; 2 value int32 !; 3 periodSeconds int32 !;
MetricValueStatus: 1 value *quantity; 2 averageValue *quantity; 3 averageUtilization *int32;
)";

constexpr qsizetype kMaxAutoscalerMetrics = 32;

void defaultAutoscalerSpec(QJsonObject &spec)
{
    QJsonObject cpu{{"type", "Resource"}};
    setAt(cpu, "resource.name", "cpu");
    setAt(cpu, "resource.target", QJsonObject{{"type", "Utilization"}, {"averageUtilization", 80}});
    setIfAbsent(spec, "metrics", QJsonArray{cpu});
    if (!spec.contains(u"behavior"))
        return;
    const QJsonObject all{{"type", "Percent"}, {"value", 100}, {"periodSeconds", 15}};
    const QJsonObject four{{"type", "Pods"}, {"value", 4}, {"periodSeconds", 15}};
    setIfAbsent(spec, "behavior.scaleUp.stabilizationWindowSeconds", 0);
    setIfAbsent(spec, "behavior.scaleUp.policies", QJsonArray{four, all});
    setIfAbsent(spec, "behavior.scaleDown.policies", QJsonArray{all});
}

void checkMetricSource(const QString &type, const Field &source)
{
    const Field target = source["target"];
    target["type"].expectOneOf({"AverageValue", "Utilization", "Value"});
    target["averageUtilization"].expectAtLeast(1);
    const Field average = target["averageValue"];
    for (const Field &amount : {target["value"], average}) {
        if (amount.isPresent() && milliOf(amount.value()) <= 0)
            amount.invalid("must be positive");
    }
    const bool isResource = type.endsWith(u"Resource");
    const Field other = target[isResource ? "averageUtilization" : "value"];
    if (type == u"Pods")
        average.require();
    else if (!average.isPresent() && !other.isPresent())
        (isResource ? other : average).missing("must set a target value or utilization");
    else if (other.isPresent() && type != u"Object")
        average.expectAbsent("may not be set together with another target");
    source[isResource ? "name" : "metric.name"].require();
    source["metric.name"].expectPathSegment();
    if (type == u"Object")
        admission::checkKindAndName(source["describedObject"]);
    if (type != u"ContainerResource")
        return;
    source["container"].require();
    source["container"].expectDnsLabel();
    source["name"].expectQualifiedName();
    if (!admission::isContainerResource(source["name"].text()))
        source["name"].invalid("must be a standard resource for containers");
}

void checkAutoscalerMetric(const Field &metric)
{
    static const QStringList types{"ContainerResource", "External", "Object", "Pods", "Resource"};
    metric["type"].expectOneOf(types);
    for (const QString &type : types) {
        const Field source = metric[metricSourceField(type)];
        if (type != metric["type"].text()) {
            source.expectAbsent("must populate the given metric source only");
        } else if (source.require()) {
            checkMetricSource(type, source);
            if (source["name"].isPresent() && source["name"].text() != u"cpu" &&
                source["name"].text() != u"memory")
                metric.warn("ignored: only CPU and memory are measured, so it will not scale down");
        }
    }
}

void validateAutoscaler(const Field &autoscaler, const QJsonObject &)
{
    const Field spec = autoscaler["spec"];
    admission::checkKindAndName(spec["scaleTargetRef"]);
    if (const Field version = spec["scaleTargetRef.apiVersion"];
        version.text().count(u'/') != 1 &&
        spec["scaleTargetRef.kind"].text() != u"ReplicationController")
        version.invalid("apiVersion must specify API group");
    spec["minReplicas"].expectAtLeast(1);
    if (spec["maxReplicas"].number() < spec["minReplicas"].number())
        spec["maxReplicas"].invalid("must be greater than or equal to `minReplicas`");
    const auto isShort = [](const Field &list) {
        const bool fits = list.value().toArray().size() <= kMaxAutoscalerMetrics;
        if (!fits)
            list.forbidden(QStringLiteral("must have at most %1 items").arg(kMaxAutoscalerMetrics));
        return fits;
    };
    if (isShort(spec["metrics"]))
        std::ranges::for_each(spec["metrics"].elements(), checkAutoscalerMetric);
    for (const Field &rules : {spec["behavior.scaleUp"], spec["behavior.scaleDown"]}) {
        rules["stabilizationWindowSeconds"].expectBetween(0, 3600);
        rules["selectPolicy"].expectOneOf({"Disabled", "Max", "Min"});
        if (rules["tolerance"].isPresent())
            rules["tolerance"].warn("ignored: the tolerance is 10%");
        if (!isShort(rules["policies"]))
            continue;
        for (const Field &policy : rules["policies"].elements()) {
            policy["type"].expectOneOf({"Percent", "Pods"});
            policy["value"].expectAtLeast(1);
            policy["periodSeconds"].expectBetween(1, 1800);
        }
    }
}

QJsonArray autoscalerCells(const Object &autoscaler, const QString &age, qint64)
{
    const QJsonObject spec = objectAt(autoscaler.json, "spec");
    const QList<QJsonObject> measured = objectsAt(autoscaler.json, "status.currentMetrics");
    const auto amount = [](const QJsonObject &value) {
        return value.contains(u"averageUtilization")
                   ? cellAt(value, "averageUtilization") + u'%'
                   : cellAt(
                         value, value.contains(u"averageValue") ? "averageValue" : "value",
                         "<unknown>");
    };
    QStringList targets;
    for (const QJsonObject &metric : objectsAt(spec, "metrics")) {
        const std::string source = metricSourceField(stringAt(metric, "type"));
        const QJsonObject target = objectAt(metric, source + ".target");
        QString text = amount(objectAt(measured.value(targets.size()), source + ".current")) +
                       u'/' + amount(target);
        if (const QString resource = stringAt(metric, source + ".name"); !resource.isEmpty())
            text.prepend(resource + ": ");
        else if (source != "pods" && target.contains(u"averageValue"))
            text += " (avg)";
        targets.append(text);
    }
    return {
        autoscaler.key.name,
        stringAt(spec, "scaleTargetRef.kind") + u'/' + stringAt(spec, "scaleTargetRef.name"),
        targets.join(", "),
        cellAt(spec, "minReplicas"),
        integerAt(spec, "maxReplicas"),
        integerAt(autoscaler.json, "status.currentReplicas"),
        age};
}

} // namespace

std::string metricSourceField(const QString &type)
{
    return QString(type.left(1).toLower() + type.mid(1)).toStdString();
}

const Kind kAutoscaler = define({
    .resource =
        {.kindName = "HorizontalPodAutoscaler",
         .group = "autoscaling",
         .plural = "horizontalpodautoscalers",
         .shortName = "hpa",
         .traits = Resource::Namespaced | Resource::Status | Resource::InCategoryAll,
         .version = "v2"},
    .fields = kAutoscalerFields,
    .defaults = {{"HorizontalPodAutoscalerSpec", defaultAutoscalerSpec}},
    .validate = validateAutoscaler,
    .columns = "Name,Reference,Targets,MinPods,MaxPods#,Replicas#,Age",
    .cells = autoscalerCells,
});

} // namespace qd::kube::kinds
