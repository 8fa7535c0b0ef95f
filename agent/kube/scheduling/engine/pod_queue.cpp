// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/scheduling/engine/pod_queue.h"

#include "shared/formats/kube/pod.h"
#include "shared/formats/kube/status.h"

namespace qd::kube::scheduling {
namespace {

const QString kPodScheduled = QStringLiteral("PodScheduled");

bool awaitsScheduling(const Object &pod)
{
    if (!pod.nodeName.isEmpty() || pod.deleting || isPodTerminal(pod.json))
        return false;
    const QString scheduler = stringAt(pod.json, "spec.schedulerName");
    return scheduler.isEmpty() || scheduler == kSchedulerName;
}

/// Without the volumes' names, because that of the token's volume is random.
QByteArray classIdOf(const Object &pod)
{
    QJsonObject spec = objectAt(pod.json, "spec");
    for (const char *list : {"containers", "initContainers", "volumes"}) {
        QJsonArray items;
        for (QJsonObject item : objectsAt(spec, list)) {
            item.remove(u"name");
            item.remove(u"volumeMounts");
            items.append(item);
        }
        setAt(spec, list, items);
    }
    return toCompactJson(QJsonObject{
        {QStringLiteral("namespace"), pod.key.ns},
        {QStringLiteral("labels"), valueAt(pod.json, "metadata.labels")},
        {QStringLiteral("spec"), spec}});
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
    } else {
        setAt(current, "spec.nodeName", nodeName);
    }
    setCondition(current, condition, nowMs);
    return {};
}

void PodQueue::apply(const Change &change)
{
    if (change.kind() != Kind::Pod)
        return;
    const ObjectPtr &pod = change.after;
    if (change.before && (!pod || pod->uid != change.before->uid))
        remove(change.before->uid);
    if (pod)
        add(pod);
}

void PodQueue::add(const ObjectPtr &pod)
{
    if (m_ledger.isPlaced(pod->uid) || !awaitsScheduling(*pod))
        return remove(pod->uid);
    const QByteArray id = classIdOf(*pod);
    if (const auto known = m_pods.constFind(pod->uid);
        known != m_pods.cend() && known->first->id != id)
        remove(pod->uid);

    ClassPtr podClass = m_classes.value(id);
    if (!podClass) {
        podClass = std::make_shared<PodClass>();
        podClass->id = id;
        podClass->needs = PodNeeds::of(*pod, m_ledger);
        podClass->priority = integerAt(pod->json, "spec.priority");
        podClass->isGated = !arrayAt(pod->json, "spec.schedulingGates").isEmpty();
        m_classes.insert(id, podClass);
        if (!podClass->needs.rules.isEmpty())
            m_withRules.insert(id, podClass);
    }
    if (!m_pods.contains(pod->uid))
        m_pods.insert(pod->uid, {podClass, ++m_arrivals});
    const quint64 arrival = m_pods.value(pod->uid).second;
    podClass->pods[arrival] = pod;
    // The scheduler's own report comes back as a change, which must not cause another attempt.
    const QString reported = stringAt(findCondition(pod->json, kPodScheduled), "message");
    if (reported.isEmpty() || reported != podClass->failure) {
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
        ++m_attempts;
        podClass->needs.volumes =
            VolumeNeeds::of(m_state, podClass->needs.footprint.claims, m_ledger.claimUsers());
        const NodeChoice choice = chooseNode(*pod, podClass->needs, m_ledger, policy);
        if (choice.nodeName.isEmpty()) {
            park(podClass, choice.explanation);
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
            if (stringAt(findCondition(pod->json, kPodScheduled), "message") != podClass.failure)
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
