// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "agent/kube/scheduling/engine/fit.h"

namespace qd::kube::controllers {
namespace {

constexpr std::string_view kRequiredNodeTerms =
    "spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution.nodeSelectorTerms";
/// A failed pod is replaced once it is this old, which prevents a tight loop.
constexpr qint64 kMinFailedDaemonAgeMs = 10'000;

QJsonObject daemonPodOf(const Object &daemonSet, const QString &hash)
{
    QJsonObject pod = podFromTemplate(daemonSet);
    setEntry(pod, "metadata.labels", kRevisionHashLabel, hash);
    QJsonArray tolerations = arrayAt(pod, "spec.tolerations");
    const auto tolerate = [&](const char *name, const QString &effect) {
        const QJsonObject toleration{
            {"key", QString(QStringLiteral("node.kubernetes.io/") + name)},
            {"operator", "Exists"},
            {"effect", effect}};
        if (!tolerations.contains(toleration))
            tolerations.append(toleration);
    };
    for (const char *name : {"not-ready", "unreachable"})
        tolerate(name, scheduling::kNoExecute);
    for (const char *name : {"disk-pressure", "memory-pressure", "pid-pressure", "unschedulable"})
        tolerate(name, scheduling::kNoSchedule);
    if (boolAt(pod, "spec.hostNetwork"))
        tolerate("network-unavailable", scheduling::kNoSchedule);
    setAt(pod, "spec.tolerations", tolerations);
    return pod;
}

QJsonObject pinnedToNode(QJsonObject pod, const QString &node)
{
    const QJsonObject field{
        {"key", "metadata.name"}, {"operator", "In"}, {"values", QJsonArray{node}}};
    setAt(pod, kRequiredNodeTerms, QJsonArray{QJsonObject{{"matchFields", QJsonArray{field}}}});
    return pod;
}

QString targetNodeOf(const Object &pod)
{
    if (!pod.nodeName.isEmpty())
        return pod.nodeName;
    const QJsonObject term = objectsAt(pod.json, kRequiredNodeTerms).value(0);
    return stringsAt(objectsAt(term, "matchFields").value(0), "values").value(0);
}

/// What a DaemonSet has on one node.
struct DaemonNode {
    bool canSchedule = false;
    bool canKeepRunning = false;
    const PodInfo *updated = nullptr;  ///< the best active pod of the current template
    const PodInfo *outdated = nullptr; ///< the best active pod of any other template
    bool hasInactivePod = false;       ///< terminating, failed or surplus
};

class DaemonSetReconcile {
public:
    DaemonSetReconcile(const Input &input, Plan &plan);
    void run();

private:
    void assignPod(const PodInfo &pod);
    void updateStatus();
    void replaceInPlace(qint64 maxUnavailable);
    void replaceWithSurge(qint64 maxSurge);
    bool isUp(const PodInfo *pod)
    {
        return pod && isAvailable(m_input, *pod, m_minReadyMs, m_plan);
    }

    const Input &m_input;
    Plan &m_plan;
    const Object &m_set;
    QString m_hash;
    QJsonObject m_pod;
    qint64 m_minReadyMs = 0;
    qint64 m_desired = 0;
    std::map<QString, DaemonNode> m_nodes;
    std::vector<const PodInfo *> m_unwanted;
};

DaemonSetReconcile::DaemonSetReconcile(const Input &input, Plan &plan)
    : m_input(input)
    , m_plan(plan)
    , m_set(*plan.subject)
    , m_hash(templateHash(objectAt(m_set.json, "spec.template"), 0))
    , m_pod(daemonPodOf(m_set, m_hash))
    , m_minReadyMs(durationAt(m_set.json, "spec.minReadySeconds"))
{
    const auto constraints = scheduling::NodeConstraints::of(objectAt(m_pod, "spec"));
    for (const auto &[key, node] : input.state.all(Kind::Node)) {
        const auto traits = scheduling::NodeTraits::of(node->json);
        const bool canSchedule = constraints.canSchedule(traits);
        m_nodes[key.name] = {canSchedule, constraints.canKeepRunning(traits)};
        m_desired += canSchedule;
    }
    for (const auto &entry : input.index.podsOf(m_set))
        assignPod(entry.second);
    plan.cooldownMs = qint64(m_nodes.size()) / kPodsPerCooldownMs;
}

void DaemonSetReconcile::assignPod(const PodInfo &pod)
{
    DaemonNode &node = m_nodes[targetNodeOf(*pod.object)];
    if (!pod.isActive()) {
        node.hasInactivePod = true;
        if (pod.deleting)
            return;
        if (pod.createdMs + kMinFailedDaemonAgeMs > m_input.nowMs)
            return m_plan.requeueAt(pod.createdMs + kMinFailedDaemonAgeMs);
        return m_unwanted.push_back(&pod);
    }
    const bool isUpdated = pod.object->labels.value(kRevisionHashLabel) == m_hash;
    const PodInfo *&best = isUpdated ? node.updated : node.outdated;
    const PodInfo *other = &pod;
    const auto order = [this](const PodInfo *p) { return std::pair(!isUp(p), p->createdMs); };
    if (!best || order(other) < order(best))
        std::swap(best, other);
    if (other) {
        node.hasInactivePod = true;
        m_unwanted.push_back(other);
    }
}

void DaemonSetReconcile::run()
{
    updateStatus();
    if (m_set.deleting)
        return;
    for (const PodInfo *pod : m_unwanted)
        m_plan.removePod(pod->object);
    for (const auto &[name, node] : m_nodes) {
        if (!node.canKeepRunning) {
            for (const PodInfo *pod : {node.updated, node.outdated}) {
                if (pod)
                    m_plan.removePod(pod->object);
            }
        } else if (node.outdated && node.updated) {
            if (isUp(node.updated) || !isUp(node.outdated))
                m_plan.removePod(node.outdated->object);
        } else if (node.canSchedule && !node.updated && !node.outdated && !node.hasInactivePod) {
            m_plan.createPod(pinnedToNode(m_pod, name));
        }
    }
    if (stringAt(m_set.json, "spec.updateStrategy.type") == "OnDelete")
        return;
    const QJsonObject limits = objectAt(m_set.json, "spec.updateStrategy.rollingUpdate");
    if (const qint64 maxSurge = scaledValue(limits["maxSurge"], m_desired, true); maxSurge > 0)
        replaceWithSurge(maxSurge);
    else
        replaceInPlace(std::max<qint64>(1, scaledValue(limits["maxUnavailable"], m_desired, true)));
}

/// Deletes outdated pods; a later reconcile creates their replacements.
void DaemonSetReconcile::replaceInPlace(qint64 maxUnavailable)
{
    qint64 budget = maxUnavailable;
    for (const auto &[name, node] : m_nodes)
        budget -= node.canSchedule && !isUp(node.updated) && !isUp(node.outdated);
    for (const auto &[name, node] : m_nodes) {
        if (node.canSchedule && node.outdated && !node.updated &&
            (!isUp(node.outdated) || budget-- > 0))
            m_plan.removePod(node.outdated->object);
    }
}

/// Creates updated pods; a later reconcile deletes the outdated ones.
void DaemonSetReconcile::replaceWithSurge(qint64 maxSurge)
{
    qint64 budget = maxSurge - std::ranges::count_if(m_unwanted, &PodInfo::isActive);
    for (const auto &[name, node] : m_nodes)
        budget -= node.canSchedule && node.updated && node.outdated;
    for (const auto &[name, node] : m_nodes) {
        if (!node.canSchedule || !node.outdated || node.updated)
            continue;
        if (!isUp(node.outdated))
            m_plan.removePod(node.outdated->object);
        else if (!node.hasInactivePod && budget-- > 0)
            m_plan.createPod(pinnedToNode(m_pod, name));
    }
}

void DaemonSetReconcile::updateStatus()
{
    qint64 scheduled = 0, misscheduled = 0, ready = 0, available = 0, updated = 0;
    for (const auto &[name, node] : m_nodes) {
        // During a surge, a node counts as updated only when its outdated pod is gone.
        const PodInfo *pod = node.outdated ? node.outdated : node.updated;
        if (!pod)
            continue;
        misscheduled += !node.canSchedule;
        if (node.canSchedule) {
            ++scheduled;
            ready += pod->ready;
            available += isUp(pod);
            updated += pod == node.updated;
        }
    }
    QJsonObject json = m_set.json;
    setAt(json, "status.desiredNumberScheduled", m_desired);
    setAt(json, "status.currentNumberScheduled", scheduled);
    setAt(json, "status.numberMisscheduled", misscheduled);
    setAt(json, "status.numberReady", ready);
    setOrOmit(json, "status.numberAvailable", available);
    setOrOmit(json, "status.numberUnavailable", m_desired - available);
    setOrOmit(json, "status.updatedNumberScheduled", updated);
    setOrOmit(json, "status.observedGeneration", generationOf(m_set));
    m_plan.update(m_plan.subject, json);
}

} // namespace

void reconcileDaemonSet(const Input &input, Plan &plan)
{
    if (claimDependents(input, plan))
        return;
    recordRevision(input, plan);
    DaemonSetReconcile(input, plan).run();
}

} // namespace qd::kube::controllers
