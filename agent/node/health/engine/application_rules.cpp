// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/application_rules.h"

#include "agent/kube/kinds/workloads.h"
#include "agent/store/raft/check.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/pod_fault.h"

#include <QRegularExpression>

namespace qd::health {
namespace {

using namespace kube;

/// From the most specific cause to the most remote effect.
const QStringList kCausalOrder{"pod.failing",          "pod.unschedulable", "workload.stalled",
                               "workload.unavailable", "service.endpoints", "ingress.route"};

/// Searches the first type whose `field` is `type`.
ObjectPtr findByType(
    const State &state, QString Resource::*field, const QString &type, const QString &ns,
    const QString &name)
{
    const auto found = std::ranges::find(resources(), type, field);
    return found == resources().end() ? nullptr : state.find({found->kind, ns, name});
}

} // namespace

ObjectPtr controllingWorkload(const State &state, const ObjectPtr &object)
{
    static const QStringList groups{"apps/v1", "batch/v1"};
    for (const QJsonObject &owner : objectsAt(object->json, "metadata.ownerReferences")) {
        if (!boolAt(owner, "controller") || !groups.contains(stringAt(owner, "apiVersion")))
            continue;
        if (ObjectPtr found = findByType(
                state, &Resource::kindName, stringAt(owner, "kind"), object->key.ns,
                stringAt(owner, "name")))
            return found;
    }
    return object;
}

QString applicationOf(const Object &workload)
{
    if (const QString release = annotationOf(workload.json, "meta.helm.sh/release-name");
        !release.isEmpty())
        return annotationOf(workload.json, "meta.helm.sh/release-namespace") + u'/' + release;
    if (QString owner = annotationOf(workload.json, "app.quarterdeck/owner"); !owner.isEmpty())
        return owner;
    const QString fallback = workload.labels.value("app", workload.key.name);
    return workload.key.ns + u'/' + workload.labels.value("app.kubernetes.io/instance", fallback);
}

namespace {

/// Empty unless the kernel has killed a container that is not ready again.
QString memoryCause(const QJsonObject &pod)
{
    const PodFault fault = faultOf(pod);
    const QString &limit = fault.container.memoryLimit;
    if (fault.kind != PodFault::Memory || fault.container.isReady)
        return {};
    return limit.isEmpty() ? QString("Out of memory") : "Out of memory at its limit of " + limit;
}

class ApplicationProblems {
public:
    explicit ApplicationProblems(const State &state)
        : m_state(state)
    {
    }

    /// Call it in kCausalOrder.
    void add(HealthProblem problem)
    {
        const ObjectPtr object = objectOf(problem);
        const ObjectPtr workload = object ? workloadOf(object, problem) : nullptr;
        if (!workload)
            return m_result.append(withClaimName(std::move(problem)));
        m_workloads.insert(problem.id, workload);
        if (!kCausalOrder.contains(problem.rule)) // it keeps its released name
            return m_result.append(std::move(problem));
        if (const auto known = m_rows.constFind(workload->uid); known != m_rows.cend()) {
            m_result[*known].severity = std::max(m_result[*known].severity, problem.severity);
            return;
        }
        const QString application = applicationOf(*workload).left(kMaxTextLength);
        const Key &key = workload->key;
        const QString part = resourceOf(key.kind).kindName + u' ' + key.name;
        HealthProblem row = problemOf(
            "application.unhealthy", problem.severity, {application, application},
            joinFacts(
                {problem.cause.startsWith(part) ? QString() : part, memoryCause(object->json),
                 problem.cause}));
        row.id = QStringList{row.rule, resourceOf(key.kind).plural, key.ns, key.name}.join(u'/');
        m_workloads.insert(row.id, workload);
        m_rows.insert(workload->uid, m_result.size());
        m_result.append(row);
    }

    Problems result() const { return m_result; }
    ProblemWorkloads workloads() const { return m_workloads; }

private:
    ObjectPtr objectOf(const HealthProblem &problem) const
    {
        const QStringList path = problem.object.section(u'#', 0, 0).split(u'/');
        const bool isSlowCrash = problem.rule == u"object.failing" && path[0] == u"pods";
        if ((!kCausalOrder.contains(problem.rule) && !isSlowCrash) || path.size() != 3)
            return nullptr;
        const QString plural = path[0] == u"ingress" ? QString("ingresses") : path[0];
        return findByType(m_state, &Resource::plural, plural, path[1], path[2]);
    }

    ObjectPtr workloadOf(const ObjectPtr &object, const HealthProblem &problem)
    {
        const QString prefix = object->key.ns + u'/';
        if (problem.rule == u"ingress.route") {
            // Any other fault of the route stays a problem of its own.
            static const QRegularExpression unserved(
                R"re(^\S+: no endpoints available for service "([^"]+)"$)re");
            return m_backends.value(prefix + unserved.match(problem.cause).captured(1));
        }
        if (object->key.kind == Kind::Service) {
            if (m_backends.size() >= kMaxProblems)
                return nullptr;
            return m_backends[prefix + object->key.name] = backendOf(*object);
        }
        ObjectPtr top = controllingWorkload(m_state, controllingWorkload(m_state, object));
        const bool isListed = top->key.kind != Kind::Pod && top->key.kind != Kind::ReplicaSet &&
                              top->key.kind != Kind::ReplicationController;
        return isListed ? top : nullptr;
    }

    /// Prefers a workload that already has a problem.
    ObjectPtr backendOf(const Object &service)
    {
        const auto [candidates, isNew] = m_templates.try_emplace(service.key.ns);
        for (const Kind kind : {Kind::Deployment, Kind::DaemonSet, kinds::kStatefulSet}) {
            if (!isNew)
                break;
            for (const ObjectPtr &each : m_state.inNamespace(kind, service.key.ns)) {
                if (integerAt(each->json, "spec.replicas", 1) > 0)
                    candidates->second.emplace_back(
                        each, stringMapAt(each->json, "spec.template.metadata.labels"));
            }
        }
        const Selector selector = Selector::fromMap(stringMapAt(service.json, "spec.selector"));
        ObjectPtr found;
        for (const auto &[workload, labels] : candidates->second) {
            if (selector.matches(labels) && (!found || m_rows.contains(workload->uid)))
                found = workload;
        }
        return found;
    }

    HealthProblem withClaimName(HealthProblem problem) const
    {
        const ObjectPtr volume =
            problem.rule.startsWith(u"volume.")
                ? findByType(m_state, &Resource::plural, "persistentvolumes", {}, problem.name)
                : nullptr;
        const QJsonObject claim = volume ? objectAt(volume->json, "spec.claimRef") : QJsonObject();
        if (!claim.isEmpty()) {
            const QString name = stringAt(claim, "namespace") + u'/' + stringAt(claim, "name");
            problem.summary.replace(u' ' + std::exchange(problem.name, name), u' ' + name);
        }
        return problem;
    }

    const State &m_state;
    Problems m_result;
    ProblemWorkloads m_workloads;
    QHash<QString, qsizetype> m_rows;     ///< in m_result, by the workload's UID
    QHash<QString, ObjectPtr> m_backends; ///< by the NAMESPACE/NAME of a Service
    std::map<QString, std::vector<std::pair<ObjectPtr, StringMap>>> m_templates; ///< by namespace
};

} // namespace

GroupedProblems groupedByApplication(const Problems &problems, const kube::State &state)
{
    Problems ordered = problems;
    std::ranges::stable_sort(
        ordered, {}, [](const HealthProblem &each) { return kCausalOrder.indexOf(each.rule); });
    ApplicationProblems groups(state);
    for (const HealthProblem &problem : std::as_const(ordered))
        groups.add(problem);
    QD_INVARIANT(statusOf(groups.result()) == statusOf(problems), "grouping hides no severity");
    return {groups.result(), groups.workloads()};
}

} // namespace qd::health
