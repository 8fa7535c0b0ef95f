// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/compose_services.h"
#include "agent/kube/controllers/engine/handovers.h"
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "shared/formats/kube/compose_pod.h"

#include <span>

namespace qd::kube::controllers {
namespace {

/// Pods that fail as soon as they are created, because their node rejects them for example, must
/// not be replaced in a tight loop. This many, or the replica count, may fail within the window.
constexpr qint64 kMaxQuickFailures = 10;
constexpr qint64 kQuickFailureWindowMs = 60'000;
/// Finished pods are kept for diagnosis, up to this many.
constexpr qsizetype kMaxFinishedReplicas = 100;

void updateReplicaSetStatus(const Input &input, const PodCounts &counts, bool isScaled, Plan &plan)
{
    const Object &set = *plan.subject;
    const Selector templateLabels =
        Selector::fromMap(stringMapAt(set.json, "spec.template.metadata.labels"));
    qint64 fullyLabeled = 0;
    for (const auto &[text, labelSet] : input.index.labelSetsOf(set))
        fullyLabeled += templateLabels.matches(labelSet.labels) ? labelSet.active : 0;

    QJsonObject json = set.json;
    setAt(json, "status.replicas", counts.active);
    setOrOmit(json, "status.fullyLabeledReplicas", fullyLabeled);
    setOrOmit(json, "status.readyReplicas", counts.ready);
    setOrOmit(json, "status.availableReplicas", counts.available);
    setOrOmit(json, "status.observedGeneration", generationOf(set));
    if (const qint64 succeeded = succeededReplicas(input, set);
        succeeded != annotationOf(json, composepod::kSucceeded).toLongLong())
        setEntry(json, "metadata.annotations", composepod::kSucceeded, QString::number(succeeded));
    reportReplicaFailure(input, isScaled, json);
    plan.update(plan.subject, json);
}

void createReplicas(const Input &input, qint64 replicas, qint64 missing, Plan &plan)
{
    qint64 quickFailures = 0;
    qint64 oldestMs = input.nowMs;
    for (const auto &[name, pod] : input.index.podsOf(*plan.subject)) {
        if (pod.isTerminal() && !pod.deleting &&
            pod.createdMs + kQuickFailureWindowMs > input.nowMs) {
            ++quickFailures;
            oldestMs = std::min(oldestMs, pod.createdMs);
        }
    }
    if (quickFailures > std::max(kMaxQuickFailures, replicas))
        return plan.requeueAt(oldestMs + kQuickFailureWindowMs);
    const QJsonObject pod = withHandover(*plan.subject, podFromTemplate(*plan.subject));
    for (; missing > 0 && !plan.isFull(); --missing)
        plan.createPod(withServiceState(input.state, plan, pod));
}

void removeReplicas(const Input &input, qint64 surplus, Plan &plan)
{
    std::vector<const PodInfo *> pods;
    for (const auto &[name, pod] : input.index.podsOf(*plan.subject)) {
        if (pod.isActive())
            pods.push_back(&pod);
    }
    if (surplus < std::ssize(pods))
        sortForDeletion(pods, input.nowMs - durationAt(plan.subject->json, "spec.minReadySeconds"));
    for (const PodInfo *pod : std::span(pods).first(surplus))
        plan.removePod(pod->object);
}

void trimFinishedReplicas(const Input &input, Plan &plan)
{
    std::vector<const PodInfo *> pods;
    for (const auto &[name, pod] : input.index.podsOf(*plan.subject)) {
        if (pod.isTerminal() && !pod.deleting &&
            pod.createdMs + kQuickFailureWindowMs <= input.nowMs)
            pods.push_back(&pod);
    }
    std::ranges::stable_sort(pods, {}, &PodInfo::finishedMs);
    for (qsizetype i = 0; i < std::ssize(pods) - kMaxFinishedReplicas; ++i)
        plan.remove(pods[i]->object);
}

} // namespace

void reconcileReplicaSet(const Input &input, Plan &plan)
{
    if (claimDependents(input, plan))
        return;
    const Object &set = *plan.subject;
    const qint64 replicas = std::max<qint64>(0, integerAt(set.json, "spec.replicas", 1));
    const PodCounts counts = countPods(input, set, plan);
    updateReplicaSetStatus(input, counts, counts.active == replicas, plan);
    if (set.deleting)
        return;
    if (counts.active < replicas)
        createReplicas(input, replicas, replicas - counts.active, plan);
    else if (counts.active > replicas)
        removeReplicas(input, counts.active - replicas, plan);
    trimFinishedReplicas(input, plan);
    maintainServicePods(input, plan);
    maintainHandovers(input, plan);
}

} // namespace qd::kube::controllers
