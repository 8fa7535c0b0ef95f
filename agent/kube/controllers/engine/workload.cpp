// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/workload.h"

#include "agent/kube/controllers/engine/compose_services.h"
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/formats/kube/pod.h"

namespace qd::kube::controllers {
namespace {

void adopt(const ObjectPtr &orphan, Plan &plan)
{
    const Object &owner = *plan.subject;
    QJsonObject json = withoutOwners(orphan->json, {owner.uid});
    const auto append = [&json](const char *path, const QJsonValue &value) {
        QJsonArray array = arrayAt(json, path);
        if (!array.contains(value))
            setAt(json, path, array << value);
    };
    append("metadata.ownerReferences", referenceTo(owner));
    if (owner.key.kind == Kind::Job)
        append("metadata.finalizers", kJobFinalizer);
    plan.updateInBulk(orphan, json);
}

} // namespace

bool claimDependents(const Input &input, Plan &plan)
{
    const Object &owner = *plan.subject;
    const Selector *selector = input.index.selectorOf(owner.key);
    if (owner.deleting || !selector)
        return false;
    for (const Key &key : input.index.orphansFor(owner.key)) {
        const ObjectPtr orphan = input.state.find(key);
        const bool isWanted = owner.key.kind == kinds::kStatefulSet
                                  ? ordinalOf(owner, key.name) >= 0
                                  : owner.key.kind == Kind::Job || !isPodTerminal(orphan->json);
        if (!plan.isFull() && isWanted)
            adopt(orphan, plan);
    }
    const auto releaseIfUnmatched = [&](const ObjectPtr &dependent) {
        if (!plan.isFull() && !dependent->deleting && !selector->matches(dependent->labels))
            plan.updateInBulk(dependent, withoutOwners(dependent->json, {owner.uid}));
    };
    const auto matches = [&](const auto &entry) { return selector->matches(entry.second.labels); };
    if (owner.key.kind == Kind::Deployment) {
        std::ranges::for_each(
            controlledBy(input.state, owner, Kind::ReplicaSet), releaseIfUnmatched);
    } else if (!std::ranges::all_of(input.index.labelSetsOf(owner), matches)) {
        for (const auto &entry : input.index.podsOf(owner))
            releaseIfUnmatched(entry.second.object);
    }
    return !plan.actions.empty();
}

std::vector<ObjectPtr> controlledBy(const State &state, const Object &owner, Kind kind)
{
    std::vector<ObjectPtr> objects = state.dependentsOf(owner.uid);
    std::erase_if(objects, [&](const ObjectPtr &each) {
        return each->key.kind != kind || each->key.ns != owner.key.ns ||
               each->controllerUid != owner.uid;
    });
    std::ranges::stable_sort(objects, {}, [](const ObjectPtr &each) {
        return stringAt(each->json, "metadata.creationTimestamp");
    });
    return objects;
}

void reportReplicaFailure(const Input &input, bool isScaled, QJsonObject &json)
{
    // The first message is kept: later ones differ in the generated pod name.
    if (!input.podFailure || isScaled) {
        removeCondition(json, "ReplicaFailure");
    } else if (!isConditionTrue(json, "ReplicaFailure")) {
        const Notice &failure = *input.podFailure;
        setCondition(
            json, makeCondition("ReplicaFailure", "True", failure.reason, failure.message),
            input.nowMs);
    }
}

qint64 ordinalOf(const Object &set, const QString &podName)
{
    const qint64 ordinal = podName.section(u'-', -1).toUInt();
    return podName == set.key.name + u'-' + QString::number(ordinal) ? ordinal : -1;
}

bool isAvailable(const Input &input, const PodInfo &pod, qint64 minReadyMs, Plan &plan)
{
    if (!pod.ready || !pod.isActive())
        return false;
    if (minReadyMs == 0 || pod.readySinceMs + minReadyMs <= input.nowMs)
        return true;
    plan.requeueAt(pod.readySinceMs + minReadyMs);
    return false;
}

PodCounts countPods(const Input &input, const Object &owner, Plan &plan)
{
    const qint64 minReadyMs = durationAt(owner.json, "spec.minReadySeconds");
    const auto &pods = input.index.podsOf(owner);
    PodCounts counts;
    for (const auto &[name, pod] : pods) {
        counts.active += pod.isActive();
        counts.ready += pod.isActive() && pod.ready;
        counts.available += isAvailable(input, pod, minReadyMs, plan);
        counts.terminating += pod.isTerminating();
    }
    if (const qint64 succeeded = succeededReplicas(input, owner); succeeded > 0) {
        const qint64 missing = integerAt(owner.json, "spec.replicas", 1) - counts.active;
        for (qint64 *count : {&counts.active, &counts.ready, &counts.available})
            *count += std::clamp<qint64>(missing, 0, succeeded);
    }
    plan.cooldownMs += qint64(pods.size()) / kPodsPerCooldownMs;
    return counts;
}

void sortForDeletion(std::vector<const PodInfo *> &pods, qint64 availableIfReadySinceMs)
{
    // Availability comes before the deletion cost, because a Deployment assumes that scaling down
    // removes unavailable pods first.
    const auto health = [&](const PodInfo *pod) {
        return std::tuple(
            pod->ready, pod->ready && pod->readySinceMs <= availableIfReadySinceMs,
            !pod->object->nodeName.isEmpty(), pod->phase, pod->deletionCost);
    };
    const auto age = [](const PodInfo *pod) {
        return std::tuple(-pod->readySinceMs, -pod->restarts, -pod->createdMs);
    };
    std::ranges::stable_sort(
        pods, {}, [&](const PodInfo *pod) { return std::tuple(health(pod), age(pod)); });
    // Among equally healthy pods, a node's third pod goes before any node's second pod.
    QHash<QString, int> podsPerNode;
    QHash<const PodInfo *, int> rank;
    for (auto it = pods.rbegin(); it != pods.rend(); ++it)
        rank[*it] = podsPerNode[(*it)->object->nodeName]++;
    std::ranges::stable_sort(
        pods, {}, [&](const PodInfo *pod) { return std::tuple(health(pod), -rank.value(pod)); });
}

} // namespace qd::kube::controllers
