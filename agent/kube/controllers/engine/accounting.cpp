// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/kinds/resource_limits.h"

namespace qd::kube::controllers {
namespace {

/// These statuses only inform users: admission counts for itself.
constexpr qint64 kAccountingCooldownMs = 200;

void spaceOutAccounting(const State &state, Plan &plan)
{
    plan.cooldownMs =
        kAccountingCooldownMs +
        std::ssize(state.inNamespace(Kind::Pod, plan.subject->key.ns)) / kPodsPerCooldownMs;
}

} // namespace

void reconcileDisruptionBudget(const Input &input, Plan &plan)
{
    const kinds::BudgetCounts counts = kinds::countBudget(input.state, *plan.subject);
    QJsonObject json = plan.subject->json;
    setAt(json, "status.observedGeneration", generationOf(*plan.subject));
    setAt(json, "status.expectedPods", counts.expected);
    setAt(json, "status.desiredHealthy", counts.desired);
    setAt(json, "status.currentHealthy", counts.healthy);
    setAt(json, "status.disruptionsAllowed", counts.allowed());
    const bool allows = counts.allowed() > 0;
    setCondition(
        json,
        makeCondition(
            "DisruptionAllowed", allows ? "True" : "False",
            allows ? "SufficientPods" : "InsufficientPods", ""),
        input.nowMs);
    plan.update(plan.subject, json);
    spaceOutAccounting(input.state, plan);
}

void reconcileResourceQuota(const Input &input, Plan &plan)
{
    QJsonObject json = plan.subject->json;
    setOrOmit(json, "status.hard", objectAt(json, "spec.hard"));
    setOrOmit(json, "status.used", kinds::quotaUsage(input.state, *plan.subject));
    plan.update(plan.subject, json);
    spaceOutAccounting(input.state, plan);
}

void addAccountingWork(const State &state, const Change &change, std::vector<Work> &work)
{
    const QString &ns = change.object().key.ns;
    for (const ObjectPtr &quota : state.inNamespace(kinds::kResourceQuota, ns)) {
        if (kinds::isCountedBy(*quota, change.kind()))
            work.push_back({Controller::ResourceQuota, quota->key});
    }
    if (change.kind() != Kind::Pod && !resourceOf(change.kind()).has(Resource::Scale))
        return;
    for (const ObjectPtr &budget : state.inNamespace(kinds::kDisruptionBudget, ns))
        work.push_back({Controller::DisruptionBudget, budget->key});
}

} // namespace qd::kube::controllers
