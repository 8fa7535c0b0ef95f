// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/workload_rules.h"

#include "agent/kube/core/settings.h"
#include "agent/kube/kinds/api_service.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/pod_fault.h"

#include <QSet>

namespace qd::health {
namespace {

using namespace kube;

/// These bound the work for one workload, and for all of them.
constexpr int kMaxExaminedPods = 10;
constexpr int kMaxExaminedWorkloads = 500;

QString pathOf(const Key &key)
{
    return key.ns + u'/' + key.name;
}

QString linkTo(const Key &key)
{
    return resourceOf(key.kind).plural + u'/' + pathOf(key);
}

struct Replicas {
    qint64 desired = 0;
    qint64 available = 0;
    bool isShort = false; ///< includes the new pods of a rollout
    bool isRollingOut = false;
    QString stall; ///< why its controller has given up; empty: it has not
};

Replicas replicasOf(const Object &workload)
{
    const QJsonObject status = objectAt(workload.json, "status");
    const bool isDaemon = workload.key.kind == Kind::DaemonSet;
    Replicas replicas{
        isDaemon ? integerAt(status, "desiredNumberScheduled")
                 : integerAt(workload.json, "spec.replicas", 1),
        integerAt(status, isDaemon ? "numberAvailable" : "availableReplicas")};
    replicas.isShort =
        replicas.available < replicas.desired || integerAt(status, "unavailableReplicas") > 0;
    if (!replicas.isShort)
        return replicas;
    const QJsonObject progress = findCondition(workload.json, QStringLiteral("Progressing"));
    const QJsonObject failure = findCondition(workload.json, QStringLiteral("ReplicaFailure"));
    if (stringAt(failure, "status") == u"True")
        replicas.stall = stringAt(failure, "message");
    else if (stringAt(progress, "status") == u"False")
        replicas.stall = stringAt(progress, "reason");
    replicas.isRollingOut = workload.key.kind == Kind::Deployment && replicas.stall.isEmpty() &&
                            stringAt(progress, "reason") != u"NewReplicaSetAvailable";
    return replicas;
}

/// Whether the pod has met an error, as opposed to merely being slow to start.
bool hasFailedToStart(const QJsonObject &pod)
{
    const PodFault fault = faultOf(pod);
    return fault.isCurrent && !fault.message.contains(u"is moving to another node");
}

class WorkloadChecks {
public:
    WorkloadChecks(const State &state, qint64 nowMs)
        : m_state(state)
        , m_nowMs(nowMs)
    {
    }

    Problems run()
    {
        for (const Kind kind :
             {Kind::Deployment, Kind::DaemonSet, kinds::kStatefulSet, Kind::ReplicaSet,
              Kind::ReplicationController}) {
            for (const auto &entry : m_state.all(kind)) {
                if (!entry.second->deleting &&
                    (kind != Kind::ReplicaSet || entry.second->controllerUid.isEmpty()))
                    checkWorkload(entry.second);
            }
        }
        if (const int skipped = m_examined - kMaxExaminedWorkloads; skipped > 0)
            m_problems.append(unlistedProblems("workload.unavailable", Severity::Warning, skipped));
        const QSet<QString> served = servedServices();
        for (const auto &[key, service] : m_state.all(Kind::Service)) {
            if (!served.contains(pathOf(key)))
                checkUnservedService(*service);
            checkCondition(*service, kBalancerCondition, 0);
        }
        for (const auto &entry : m_state.all(kinds::kAutoscaler)) {
            if (!checkCondition(*entry.second, "AbleToScale", kStartGraceMs))
                checkCondition(*entry.second, "ScalingActive", kStartGraceMs);
        }
        for (const auto &entry : m_state.all(kinds::kApiService))
            checkCondition(*entry.second, "Available", kStartGraceMs);
        for (const auto &entry : m_state.all(kinds::kClaim)) {
            if (stringAt(entry.second->json, "status.phase") == u"Lost")
                addFailing(entry.first, Severity::Error, "It has lost its PersistentVolume");
        }
        for (const auto &entry : m_state.all(kinds::kCronJob))
            checkLatestJob(*entry.second);
        for (const auto &entry : m_state.all(Kind::Node))
            checkPressure(*entry.second);
        return m_problems;
    }

private:
    /// A workload without available pods, which explains a Service without endpoints.
    struct EmptyWorkload {
        ObjectPtr object;
        Replicas replicas;
        bool isOverdue = false;
    };

    qint64 ageMs(const QJsonObject &object, std::string_view path) const
    {
        return m_nowMs - parseTime(stringAt(object, path)).value_or(0);
    }

    void addFailing(const Key &key, Severity severity, const QString &why)
    {
        m_problems.append(problemOf(
            "object.failing", severity,
            {linkTo(key), resourceOf(key.kind).kindName + u' ' + pathOf(key)}, why));
    }

    /// Returns whether it has reported the condition.
    bool checkCondition(const Object &object, const QString &type, qint64 graceMs)
    {
        const QJsonObject condition = findCondition(object.json, type);
        const bool fails = stringAt(condition, "status") == u"False" &&
                           stringAt(condition, "reason") != u"ScalingDisabled" &&
                           ageMs(condition, "lastTransitionTime") >= graceMs;
        if (fails)
            addFailing(object.key, Severity::Warning, stringAt(condition, "message"));
        return fails;
    }

    void checkPressure(const Object &node)
    {
        QStringList causes;
        for (const QJsonObject &condition : objectsAt(node.json, "status.conditions")) {
            if (stringAt(condition, "type").endsWith(u"Pressure") &&
                stringAt(condition, "status") == u"True")
                causes += stringAt(condition, "type");
        }
        if (!causes.isEmpty() && isConditionTrue(node.json, "Ready"))
            m_problems.append(problemOf(
                "node.pressure", Severity::Warning,
                Subject::ofNode(stringAt(node.json, "status.nodeInfo.machineID"), node.key.name),
                causes.join(u", ")));
    }

    void checkLatestJob(const Object &cronJob)
    {
        for (const ObjectPtr &job : m_state.dependentsOf(cronJob.uid)) {
            const QJsonObject failure = findCondition(job->json, "Failed");
            if (stringAt(failure, "status") == u"True" &&
                stringAt(failure, "lastTransitionTime") >
                    stringAt(cronJob.json, "status.lastSuccessfulTime"))
                return addFailing(
                    cronJob.key, Severity::Warning,
                    job->key.name + ": " + stringAt(failure, "message"));
        }
    }

    bool isOverdue(const Object &pod) const
    {
        const QJsonObject ready = findCondition(pod.json, QStringLiteral("Ready"));
        if (hasFailedToStart(pod.json))
            return ageMs(pod.json, "metadata.creationTimestamp") >= kUnreadyGraceMs;
        if (stringAt(pod.json, "status.phase") != u"Running")
            return ageMs(pod.json, "metadata.creationTimestamp") >= kStartGraceMs;
        qint64 graceMs = 0;
        for (const QJsonObject &container : objectsAt(pod.json, "spec.containers")) {
            graceMs = std::max(
                {graceMs,
                 durationAt(container, "readinessProbe.initialDelaySeconds") +
                     durationAt(container, "readinessProbe.periodSeconds"),
                 container.contains(u"startupProbe") ? kStartGraceMs : 0});
        }
        return ageMs(ready, "lastTransitionTime") >= kUnreadyGraceMs &&
               ageMs(pod.json, "status.startTime") >= kUnreadyGraceMs + graceMs;
    }

    /// A pod that should have become ready by now; null if there is none.
    ObjectPtr findOverduePod(const Object &owner, int &budget) const
    {
        for (const ObjectPtr &child : m_state.dependentsOf(owner.uid)) {
            if (child->key.kind == Kind::ReplicaSet && owner.key.kind == Kind::Deployment) {
                if (ObjectPtr pod = findOverduePod(*child, budget))
                    return pod;
            } else if (
                child->key.kind == Kind::Pod && child->deleting &&
                owner.key.kind == kinds::kStatefulSet) {
                // Nothing replaces it until it is gone.
                if (ageMs(child->json, "metadata.deletionTimestamp") >= kUnreadyGraceMs ||
                    stringAt(findCondition(child->json, "Ready"), "reason") == u"NodeNotReady")
                    return child;
            } else if (
                child->key.kind == Kind::Pod && !child->deleting && budget > 0 &&
                !isPodReady(child->json) && !isPodTerminal(child->json)) {
                --budget;
                if (isOverdue(*child))
                    return child;
            }
        }
        return nullptr;
    }

    /// The pod's latest warning, such as its probe's output.
    QString whyUnready(const Object &pod) const
    {
        const QJsonObject ready = findCondition(pod.json, QStringLiteral("Ready"));
        if (stringAt(ready, "reason") == u"NodeNotReady")
            return stringAt(ready, "message");
        const State::Objects &events = m_state.all(Kind::Event);
        const QString prefix = pod.key.name + u'.';
        QString latest;
        QString message = summarizePod(pod.json).status;
        for (auto it = events.lower_bound({Kind::Event, pod.key.ns, prefix});
             it != events.end() && it->first.name.startsWith(prefix); ++it) {
            const Document &event = it->second->json;
            if (stringAt(event, "type") != u"Warning" ||
                stringAt(event, "involvedObject.uid") != pod.uid ||
                stringAt(event, "lastTimestamp") < latest)
                continue;
            latest = stringAt(event, "lastTimestamp");
            message = stringAt(event, "message");
        }
        return message;
    }

    void checkWorkload(const ObjectPtr &workload)
    {
        const Replicas replicas = replicasOf(*workload);
        int budget =
            replicas.isShort && ++m_examined <= kMaxExaminedWorkloads ? kMaxExaminedPods : 0;
        const bool isExamined = budget > 0;
        const ObjectPtr pod = isExamined ? findOverduePod(*workload, budget) : nullptr;
        const bool isStalled = !replicas.stall.isEmpty();
        if (replicas.available == 0) {
            const StringMap labels = stringMapAt(workload->json, "spec.template.metadata.labels");
            for (auto it = labels.begin(); it != labels.end(); ++it)
                m_empty.insert(
                    labelKey(workload->key.ns, it), {workload, replicas, isStalled || pod});
        }
        if (!isExamined || (!pod && !isStalled))
            return;
        const bool isDown = replicas.available == 0 && !replicas.isRollingOut;
        const QString kind = resourceOf(workload->key.kind).kindName;
        m_problems.append(problemOf(
            isStalled ? RuleId("workload.stalled") : RuleId("workload.unavailable"),
            isStalled || isDown ? Severity::Error : Severity::Warning,
            {linkTo(workload->key), kind + u' ' + pathOf(workload->key)},
            joinFacts(
                {QStringLiteral("%1 of %2 available").arg(replicas.available).arg(replicas.desired),
                 pod ? pod->key.name + " is not ready: " + whyUnready(*pod) : replicas.stall})));
    }

    static QString labelKey(const QString &ns, StringMap::const_iterator label)
    {
        return ns + u' ' + label.key() + u'=' + label.value();
    }

    QSet<QString> servedServices() const
    {
        QSet<QString> served;
        for (const auto &[key, slice] : m_state.all(Kind::EndpointSlice)) {
            const QJsonArray endpoints = arrayAt(slice->json, "endpoints");
            const auto isServing = [](const QJsonValue &endpoint) {
                return boolAt(endpoint.toObject(), "conditions.ready", true) ||
                       boolAt(endpoint.toObject(), "conditions.serving");
            };
            if (std::any_of(endpoints.begin(), endpoints.end(), isServing))
                served.insert(key.ns + u'/' + slice->labels.value("kubernetes.io/service-name"));
        }
        return served;
    }

    /// Prefers one that should have pods. Null if the selector matches no such workload.
    const EmptyWorkload *findEmptyWorkload(const QString &ns, const StringMap &labels) const
    {
        auto rarest = labels.begin();
        for (auto it = labels.begin(); it != labels.end(); ++it) {
            if (m_empty.count(labelKey(ns, it)) < m_empty.count(labelKey(ns, rarest)))
                rarest = it;
        }
        const Selector selector = Selector::fromMap(labels);
        const EmptyWorkload *found = nullptr;
        auto [it, end] = m_empty.equal_range(labelKey(ns, rarest));
        for (int budget = kMaxExaminedPods; it != end && budget > 0; ++it, --budget) {
            if ((!found || found->replicas.desired == 0) &&
                selector.matches(stringMapAt(it->object->json, "spec.template.metadata.labels")))
                found = &*it;
        }
        return found;
    }

    void checkUnservedService(const Object &service)
    {
        const StringMap labels = stringMapAt(service.json, "spec.selector");
        if (labels.isEmpty() || service.deleting ||
            !annotationOf(service.json, "quarterdeck/address-of").isEmpty() || // that one reports
            stringAt(service.json, "spec.type") == u"ExternalName" ||
            ageMs(service.json, "metadata.creationTimestamp") < kUnreadyGraceMs)
            return;
        const EmptyWorkload *workload = findEmptyWorkload(service.key.ns, labels);
        if (workload && workload->replicas.desired == 0) // scaled down on purpose
            return;
        // The replacement of a pod that a drain has evicted gets the time to start.
        if (workload && !workload->isOverdue && m_hasCordonedNode)
            return;
        const bool isStarting = workload &&
                                (workload->replicas.isRollingOut ||
                                 workload->object->key.kind == kinds::kStatefulSet) &&
                                !workload->isOverdue;
        m_problems.append(problemOf(
            "service.endpoints", isStarting ? Severity::Warning : Severity::Error,
            {linkTo(service.key), pathOf(service.key)},
            workload ? QStringLiteral("%1 %2 has no ready pod")
                           .arg(
                               resourceOf(workload->object->key.kind).kindName,
                               workload->object->key.name)
                     : "No ready pod matches " + Selector::fromMap(labels).toString()));
    }

    const State &m_state;
    qint64 m_nowMs;
    bool m_hasCordonedNode = std::ranges::any_of(m_state.all(Kind::Node), [](const auto &entry) {
        return boolAt(entry.second->json, "spec.unschedulable");
    });
    int m_examined = 0;
    QMultiHash<QString, EmptyWorkload> m_empty; ///< by each label of their pods
    Problems m_problems;
};

} // namespace

Problems workloadProblems(const kube::State &state, qint64 nowMs)
{
    return WorkloadChecks(state, nowMs).run();
}

} // namespace qd::health
