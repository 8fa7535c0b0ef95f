// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/pod_queue.h"

#include "agent/kube/core/compact_json.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kinds/priority_class.h"
#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"

#include <QCryptographicHash>

namespace qd::kube::scheduling {
namespace {

const QString kPodScheduled = QStringLiteral("PodScheduled");
constexpr std::string_view kNominatedNode = "status.nominatedNodeName";

/// Whether the pod's condition has this message, for its current spec.
bool showsFailure(const Object &pod, const QString &failure)
{
    const QJsonObject condition = findCondition(pod.json, kPodScheduled);
    return stringAt(condition, "message") == failure &&
           integerAt(condition, "observedGeneration") == integerAt(pod.json, "metadata.generation");
}

bool awaitsScheduling(const Object &pod)
{
    if (!pod.nodeName.isEmpty() || pod.deleting || isPodTerminal(pod.json))
        return false;
    const QString scheduler = stringAt(pod.json, "spec.schedulerName");
    return scheduler.isEmpty() || scheduler == kSchedulerName;
}

/// Without the random part of the name of the token's volume.
QByteArray classIdOf(const Object &pod)
{
    constexpr std::string_view kTokenVolume = R"("name":"kube-api-access-)";
    const auto stored = pod.json.textAt("spec");
    const std::string written =
        stored ? "" : compact::write(objectAt(pod.json, "spec")).toStdString();
    QByteArray id = pod.key.ns.toUtf8() + compact::write(toJsonObject(pod.labels));
    for (compact::Members each(stored.value_or(written)); each.next();) {
        const std::string_view key = each.key();
        std::string_view rest = each.value();
        id.append(',').append(key).append(':');
        if (key == "volumes" && rest.find(R"("ephemeral":)") != rest.npos)
            id += pod.uid.toUtf8(); // each pod has its own claim
        if (key == "volumes" || key == "containers" || key == "initContainers") {
            for (size_t at = rest.find(kTokenVolume); at != rest.npos;
                 at = rest.find(kTokenVolume)) {
                id.append(rest.substr(0, at));
                rest.remove_prefix(rest.find('"', at + kTokenVolume.size()));
            }
        }
        id.append(rest);
    }
    return id;
}

} // namespace

Result<void> Decision::applyTo(QJsonObject &current, qint64 nowMs) const
{
    if (!stringAt(current, "spec.nodeName").isEmpty() ||
        valueAt(current, "metadata.deletionTimestamp").isString())
        return fail(conflictError(pod->key, QStringLiteral("the pod is no longer pending")));
    QJsonObject condition{{"type", kPodScheduled}, {"lastProbeTime", QJsonValue()}};
    condition.insert(u"status", nodeName.isEmpty() ? "False" : "True");
    if (nodeName.isEmpty()) {
        condition.insert(u"reason", reason);
        condition.insert(u"message", message);
        setAt(condition, "observedGeneration", valueAt(pod->json, "metadata.generation"));
    } else {
        setAt(current, "spec.nodeName", nodeName);
    }
    if (preemption && !preemption->nodeName.isEmpty())
        setAt(current, kNominatedNode, preemption->nodeName);
    else if (preemption || !nodeName.isEmpty())
        removeAt(current, kNominatedNode);
    setCondition(current, condition, nowMs);
    return {};
}

void PodQueue::apply(const Change &change)
{
    const Object &changed = change.object();
    const bool mayEndSurplus =
        m_overfullSets.remove(changed.uid) ||
        (change.before && m_overfullSets.remove(change.before->controllerUid));
    if (mayEndSurplus || changed.key == systemNamespaceKey())
        wake({.mayFit = true});
    if (change.kind() != Kind::Pod)
        return;
    const ObjectPtr &pod = change.after;
    if (change.before && (!pod || pod->uid != change.before->uid))
        remove(change.before->uid);
    if (!pod)
        return;
    add(pod);
    if (pod->nodeName.isEmpty() || !change.before || !change.before->nodeName.isEmpty())
        return;
    // While its bind was in flight, the pod took room but could not be a victim.
    for (const ClassPtr &podClass : std::as_const(m_withoutVictims)) {
        if (podClass->priority > integerAt(pod->json, "spec.priority"))
            activate(podClass);
    }
}

void PodQueue::add(const ObjectPtr &pod)
{
    if (m_ledger.isPlaced(pod->uid) || !awaitsScheduling(*pod))
        return remove(pod->uid);
    const QString nominated = stringAt(pod->json, kNominatedNode);
    QByteArray id = classIdOf(*pod);
    if (!nominated.isEmpty())
        id += pod->uid.toUtf8() + nominated.toUtf8();
    if (const auto known = m_pods.constFind(pod->uid);
        known != m_pods.cend() && known->first->id != id)
        remove(pod->uid);

    ClassPtr podClass = m_classes.value(id);
    if (!podClass) {
        podClass = std::make_shared<PodClass>();
        podClass->id = id;
        podClass->digest = QCryptographicHash::hash(id, QCryptographicHash::Blake2b_256);
        podClass->needs = PodNeeds::of(*pod, m_ledger);
        podClass->priority = integerAt(pod->json, "spec.priority");
        podClass->isGated = !arrayAt(pod->json, "spec.schedulingGates").isEmpty();
        podClass->nominatedNode = nominated;
        m_classes.insert(id, podClass);
        if (!nominated.isEmpty() && !podClass->isGated)
            m_nominees.insert(id, podClass);
        if (!podClass->needs.rules.isEmpty())
            m_withRules.insert(id, podClass);
    }
    if (!m_pods.contains(pod->uid))
        m_pods.insert(pod->uid, {podClass, ++m_arrivals});
    const quint64 arrival = m_pods.value(pod->uid).second;
    podClass->pods[arrival] = pod;
    // The scheduler's own report comes back as a change, which must not cause another attempt.
    if (podClass->failure.isEmpty() || !showsFailure(*pod, podClass->failure)) {
        podClass->unreported.insert(arrival);
        activate(podClass);
    }
}

void PodQueue::remove(const QString &uid)
{
    const auto [podClass, arrival] = m_pods.take(uid);
    if (!podClass)
        return;
    podClass->pods.erase(arrival);
    podClass->unreported.erase(arrival);
    if (podClass->pods.empty()) {
        m_classes.remove(podClass->id);
        m_withRules.remove(podClass->id);
        m_withoutVictims.remove(podClass->id);
        if (m_nominees.remove(podClass->id))
            wake({.mayFit = true});
    }
}

void PodQueue::wake(const Ledger::News &news)
{
    if (!news.mayFit && !news.podsAdded)
        return;
    QList<ClassPtr> woken = (news.mayFit ? m_classes : m_withRules).values();
    std::ranges::sort(woken, {}, [](const ClassPtr &each) { return each->pods.begin()->first; });
    for (const ClassPtr &podClass : std::as_const(woken))
        activate(podClass);
}

void PodQueue::activate(const ClassPtr &podClass)
{
    if (!std::exchange(podClass->isActive, true))
        m_active.emplace(podClass->priority, podClass);
}

void PodQueue::park(const ClassPtr &podClass, const QString &failure)
{
    if (std::exchange(podClass->failure, failure) != failure) {
        for (const auto &entry : podClass->pods)
            podClass->unreported.insert(entry.first);
    }
    if (!podClass->unreported.empty() && !std::exchange(podClass->isReporting, true))
        m_reporting.push_back(podClass);
}

/// A nominee's room is kept from the pods that do not outrank it.
void PodQueue::reserveForNominees(Ledger::Trial &trial, const PodClass &other) const
{
    for (const ClassPtr &nominee : m_nominees) {
        if (nominee.get() != &other && nominee->priority >= other.priority &&
            m_ledger.nodes().contains(nominee->nominatedNode))
            trial.add(
                *nominee->pods.begin()->second, nominee->nominatedNode, nominee->needs.footprint,
                nominee->needs.rules);
    }
}

Ranking &PodQueue::rankingFor(const Object &pod, const PodClass &podClass, fleet::Policy policy)
{
    constexpr qsizetype kMaxRankings = 128;
    const QByteArray key = podClass.digest + char(policy) + pod.controllerUid.toUtf8();
    if (m_rankings.size() >= kMaxRankings && !m_rankings.contains(key))
        m_rankings.clear();
    return m_rankings[key];
}

NodeChoice PodQueue::choose(const Object &pod, const PodClass &podClass, fleet::Policy policy)
{
    NodeChoice choice;
    {
        Ledger::Trial trial(m_ledger);
        reserveForNominees(trial, podClass);
        choice =
            chooseNode(pod, podClass.needs, m_ledger, policy, &rankingFor(pod, podClass, policy));
    }
    // A nominee may never arrive, so it satisfies no affinity.
    if (!m_nominees.isEmpty() && !choice.nodeName.isEmpty() &&
        !fitsOn(pod, podClass.needs, m_ledger, m_ledger.nodes().at(choice.nodeName)))
        return {{}, "Waiting for a pod that is nominated for " + choice.nodeName};
    return choice;
}

std::optional<Decision> PodQueue::preemptOrPark(const ClassPtr &podClass, QString failure)
{
    const ObjectPtr pod = podClass->pods.begin()->second;
    const QString &nominated = podClass->nominatedNode;
    Preemption plan;
    m_withoutVictims.remove(podClass->id);
    if (m_ledger.hasPodsBelow(podClass->priority) && kinds::mayPreempt(m_state, pod->json)) {
        if (upgradeHistoryOf(m_state).awaits(upgrade::Rule::Preemption)) {
            failure += " Preemption waits for the upgrade to end; see qdctl cluster upgrade check.";
        } else if (!m_isPreempting && (!nominated.isEmpty() || m_nominees.size() < kMaxNominees)) {
            Ledger::Trial trial(m_ledger);
            reserveForNominees(trial, *podClass);
            plan = planPreemption(*pod, podClass->needs, nominated, m_ledger, m_state);
            if (plan.nodeName.isEmpty())
                m_withoutVictims.insert(podClass->id, podClass);
        }
    }
    park(podClass, failure);
    if (m_isPreempting || (plan.nodeName == nominated && plan.victims.empty()))
        return std::nullopt;
    m_isPreempting = true;
    podClass->unreported.erase(podClass->pods.begin()->first);
    return Decision{pod, {}, QStringLiteral("Unschedulable"), failure, plan};
}

void PodQueue::endPreemption()
{
    m_isPreempting = false;
    wake({.mayFit = true});
}

std::optional<Decision> PodQueue::next(fleet::Policy policy)
{
    while (!m_active.empty()) {
        const ClassPtr podClass = m_active.extract(m_active.begin()).mapped();
        podClass->isActive = false;
        if (podClass->pods.empty())
            continue;
        if (podClass->isGated) {
            park(
                podClass,
                QStringLiteral("Scheduling is blocked due to non-empty scheduling gates"));
            continue;
        }
        const ObjectPtr pod = podClass->pods.begin()->second;
        if (!podClass->needs.footprint.claims.isEmpty() && isSurplusReplica(m_state, *pod)) {
            m_overfullSets += pod->controllerUid;
            park(podClass, QStringLiteral("Its ReplicaSet has more pods than replicas"));
            continue;
        }
        ++m_attempts;
        podClass->needs.volumes =
            VolumeNeeds::of(m_state, podClass->needs.footprint.claims, m_ledger.claimUsers());
        podClass->needs.sites = m_ledger.hasMesh() ? SiteNeeds::of(m_state, *pod) : SiteNeeds();
        const NodeChoice choice = choose(*pod, *podClass, policy);
        if (choice.nodeName.isEmpty()) {
            if (auto preemption = preemptOrPark(podClass, choice.explanation))
                return preemption;
            continue;
        }
        m_ledger.assume(*pod, choice.nodeName);
        remove(pod->uid);
        activate(podClass); // at the back, so that a large workload does not delay the others
        return Decision{
            pod, choice.nodeName, QStringLiteral("Scheduled"),
            QStringLiteral("Successfully assigned %1/%2 to %3: %4")
                .arg(pod->key.ns, pod->key.name, choice.nodeName, choice.explanation)};
    }
    return nextReport();
}

std::optional<Decision> PodQueue::nextReport()
{
    for (; !m_reporting.empty(); m_reporting.pop_front()) {
        PodClass &podClass = *m_reporting.front();
        while (!podClass.unreported.empty()) {
            const quint64 arrival =
                podClass.unreported.extract(podClass.unreported.begin()).value();
            const ObjectPtr &pod = podClass.pods.at(arrival);
            if (!showsFailure(*pod, podClass.failure))
                return Decision{
                    pod, QString(),
                    QLatin1String(podClass.isGated ? "SchedulingGated" : "Unschedulable"),
                    podClass.failure};
        }
        podClass.isReporting = false;
    }
    return std::nullopt;
}

} // namespace qd::kube::scheduling
