// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/core/owners.h"
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/definition.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kBudgetFields = R"(
@policy
PodDisruptionBudget kind: 1 metadata ObjectMeta; 2 spec PodDisruptionBudgetSpec;
  3 status PodDisruptionBudgetStatus;
PodDisruptionBudgetSpec: 1 minAvailable *intstr; 2 selector *LabelSelector;
  3 maxUnavailable *intstr; 4 unhealthyPodEvictionPolicy *string;
PodDisruptionBudgetStatus: 1 observedGeneration int64; 2 disruptedPods {}time;
  3 disruptionsAllowed int32 !; 4 currentHealthy int32 !; 5 desiredHealthy int32 !;
  6 expectedPods int32 !; 7 conditions []Condition keys=type merge;
)";

void validateBudget(const Field &budget, const QJsonObject &)
{
    const Field spec = budget["spec"];
    if (spec["minAvailable"].isPresent() && spec["maxUnavailable"].isPresent())
        spec.invalid("minAvailable and maxUnavailable cannot be both set");
    for (const Field &amount : {spec["minAvailable"], spec["maxUnavailable"]}) {
        admission::checkRolloutAmount(amount);
        if (amount.value().isString() && scaledValue(amount.value(), 100, true) > 100)
            amount.invalid("must not be greater than 100%");
    }
    admission::checkLabelSelector(spec["selector"]);
    spec["unhealthyPodEvictionPolicy"].expectOneOf({"AlwaysAllow", "IfHealthyBudget"});
}

QJsonArray budgetCells(const Object &budget, const QString &age, qint64)
{
    return {
        budget.key.name, cellAt(budget.json, "spec.minAvailable", "N/A"),
        cellAt(budget.json, "spec.maxUnavailable", "N/A"),
        integerAt(budget.json, "status.disruptionsAllowed"), age};
}

/// An empty selector selects all pods, and a missing one none.
std::optional<Selector> budgetSelectorOf(const Object &budget)
{
    if (!valueAt(budget.json, "spec.selector").isObject())
        return std::nullopt;
    return podSelectorOf(budget.json).value_or(Selector());
}

/// The object that has the number of the pod's replicas; null if there is none.
ObjectPtr scaledOwnerOf(const State &state, const Object &pod)
{
    const ObjectPtr owner = controllerOf(state, pod);
    if (!owner || !valueAt(owner->json, "spec.replicas").isDouble())
        return nullptr;
    const ObjectPtr parent = controllerOf(state, *owner);
    return parent && parent->key.kind == Kind::Deployment ? parent : owner;
}

} // namespace

const Kind kDisruptionBudget = define({
    .resource =
        {.kindName = "PodDisruptionBudget",
         .group = "policy",
         .plural = "poddisruptionbudgets",
         .shortName = "pdb",
         .traits = Resource::Namespaced | Resource::Status | Resource::Generation |
                   Resource::PathSegmentName},
    .fields = kBudgetFields,
    .validate = validateBudget,
    .columns = "Name,Min Available,Max Unavailable,Allowed Disruptions#,Age",
    .cells = budgetCells,
});

std::vector<ObjectPtr> budgetsOf(const State &state, const Object &pod)
{
    std::vector<ObjectPtr> budgets = state.inNamespace(kDisruptionBudget, pod.key.ns);
    std::erase_if(budgets, [&](const ObjectPtr &budget) {
        const auto selector = budgetSelectorOf(*budget);
        return !selector || !selector->matches(pod.labels);
    });
    return budgets;
}

BudgetCounts countBudget(const State &state, const Object &budget)
{
    const auto selector = budgetSelectorOf(budget);
    const QJsonValue minAvailable = valueAt(budget.json, "spec.minAvailable");
    const QJsonValue maxUnavailable = valueAt(budget.json, "spec.maxUnavailable");
    BudgetCounts counts;
    QSet<QString> owners;
    for (const ObjectPtr &pod : state.inNamespace(Kind::Pod, budget.key.ns)) {
        if (!selector || !selector->matches(pod->labels))
            continue;
        counts.healthy += !pod->deleting && isPodReady(pod->json);
        const ObjectPtr owner = minAvailable.isDouble() ? nullptr : scaledOwnerOf(state, *pod);
        if (!owner) {
            counts.expected += !isPodTerminal(pod->json);
        } else if (!owners.contains(owner->uid)) {
            owners.insert(owner->uid);
            counts.expected += valueAt(owner->json, "spec.replicas").toInt();
        }
    }
    counts.desired =
        maxUnavailable.isUndefined()
            ? scaledValue(minAvailable, counts.expected, true)
            : std::max<qint64>(
                  0, counts.expected - scaledValue(maxUnavailable, counts.expected, true));
    return counts;
}

QString evictionObstacle(const State &state, const Object &pod)
{
    if (pod.deleting || isPodTerminal(pod.json) || stringAt(pod.json, "status.phase") == u"Pending")
        return {};
    const bool isHealthy = isPodReady(pod.json);
    for (const ObjectPtr &budget : budgetsOf(state, pod)) {
        if (!isHealthy &&
            stringAt(budget->json, "spec.unhealthyPodEvictionPolicy") == u"AlwaysAllow")
            continue;
        if (const BudgetCounts counts = countBudget(state, *budget);
            counts.healthy - int(isHealthy) < counts.desired)
            return QStringLiteral(
                       "The disruption budget %1 needs %2 healthy pods and has %3 currently")
                .arg(budget->key.name)
                .arg(counts.desired)
                .arg(counts.healthy);
    }
    return {};
}

} // namespace qd::kube::kinds
