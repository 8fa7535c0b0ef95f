// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/handovers.h"
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "shared/formats/kube/compose_pod.h"

#include <cmath>

namespace qd::kube::controllers {
namespace {

const QString kPodTemplateHash = QStringLiteral("pod-template-hash");
const QString kRevision = QStringLiteral("deployment.kubernetes.io/revision");
const QString kRevisionHistory = QStringLiteral("deployment.kubernetes.io/revision-history");
/// The Deployment's replica count, and that plus the surge, when a ReplicaSet was last scaled.
const QString kDesiredReplicas = QStringLiteral("deployment.kubernetes.io/desired-replicas");
const QString kMaxReplicas = QStringLiteral("deployment.kubernetes.io/max-replicas");
constexpr qsizetype kMaxRevisionHistoryEntries = 200;
constexpr qsizetype kMaxSetPrefixLength = 242; ///< leaves space for the hash in a name

QJsonObject templateWithoutHash(const QJsonObject &workload)
{
    QJsonObject podTemplate = objectAt(workload, "spec.template");
    QJsonObject labels = objectAt(podTemplate, "metadata.labels");
    labels.remove(kPodTemplateHash);
    setAt(podTemplate, "metadata.labels", labels);
    return podTemplate;
}

/// A ReplicaSet of the Deployment, and the edits that this reconcile makes to it.
struct Revision {
    ObjectPtr stored; ///< null if it has yet to be created
    QJsonObject json;
    qint64 replicas = 0;
    PodCounts pods;

    QString name() const { return stringAt(json, "metadata.name"); }
    qint64 annotated(const QString &key) const { return annotationOf(json, key).toLongLong(); }
    void annotate(const QString &key, qint64 value)
    {
        setEntry(json, "metadata.annotations", key, QString::number(value));
    }
    /// Pods above the replica count are about to be deleted, so they do not count.
    qint64 available() const { return std::min(pods.available, replicas); }
    /// If so, no plan for an earlier replica count is still creating or deleting pods.
    bool isObserved() const
    {
        return !stored || integerAt(json, "status.observedGeneration") >= generationOf(*stored);
    }
};

/// One reconcile of a Deployment. It counts the pods itself, because a ReplicaSet's status lags.
class Rollout {
public:
    Rollout(const Input &input, Plan &plan);
    void run();

private:
    void allowOverlap();
    bool addCurrentRevision();
    void updateCurrentRevision();
    void scale(Revision &revision, qint64 replicas);
    bool isResized() const;
    void resize();
    void resizeProportionally(std::vector<Revision *> active);
    void rollingUpdate();
    void recreate();
    void writeRevisions();
    void trimHistory();
    void updateStatus();
    void updateProgress();
    void setDeploymentCondition(QJsonObject condition, bool touch = false);
    bool isComplete() const;

    const Input &m_input;
    Plan &m_plan;
    const Object &m_deployment;
    QJsonObject m_json; ///< with the new annotations and status
    qint64 m_replicas = 0;
    qint64 m_maxSurge = 0;
    qint64 m_maxUnavailable = 0;
    bool m_isRolling = true;
    bool m_isPaused = false;
    std::vector<Revision> m_revisions; ///< oldest first
    Revision *m_current = nullptr;     ///< has the Deployment's template; null only while paused
    PodCounts m_total;
};

Rollout::Rollout(const Input &input, Plan &plan)
    : m_input(input)
    , m_plan(plan)
    , m_deployment(*plan.subject)
    , m_json(m_deployment.json)
    , m_replicas(integerAt(m_json, "spec.replicas", 1))
    , m_isRolling(stringAt(m_json, "spec.strategy.type") != "Recreate")
    , m_isPaused(boolAt(m_json, "spec.paused"))
{
    if (m_isRolling && m_replicas > 0) {
        const QJsonObject limits = objectAt(m_json, "spec.strategy.rollingUpdate");
        m_maxSurge = scaledValue(limits["maxSurge"], m_replicas, true);
        m_maxUnavailable = std::clamp<qint64>(
            scaledValue(limits["maxUnavailable"], m_replicas, false), m_maxSurge == 0, m_replicas);
    }
    for (const ObjectPtr &set : controlledBy(input.state, m_deployment, Kind::ReplicaSet)) {
        const PodCounts pods = countPods(input, *set, plan);
        m_revisions.push_back({set, set->json, integerAt(set->json, "spec.replicas"), pods});
        m_total.active += pods.active;
        m_total.ready += pods.ready;
        m_total.available += pods.available;
    }
    std::ranges::stable_sort(
        m_revisions, {}, [](const Revision &revision) { return revision.annotated(kRevision); });
    const QJsonObject podTemplate = templateWithoutHash(m_json);
    for (Revision &revision : m_revisions) {
        if (templateWithoutHash(revision.json) == podTemplate)
            m_current = &revision;
    }
    if (!m_isRolling && m_replicas > 0 && startsFirst(input.state, m_deployment))
        allowOverlap();
}

/// One pod at a time. Without room for another, an old one has to stop first after all.
void Rollout::allowOverlap()
{
    m_isRolling = true;
    m_maxSurge = 1;
    for (const Revision &old : m_revisions) {
        if (m_current && &old != m_current && old.replicas > 0 &&
            waitsForRoom(m_input, *m_current->stored, *old.stored))
            m_maxUnavailable = 1;
    }
}

void Rollout::run()
{
    if (!m_deployment.deleting) {
        if (!m_current && !m_isPaused && !addCurrentRevision())
            return m_plan.update(m_plan.subject, m_json);
        if (m_current)
            updateCurrentRevision();
        if (m_isPaused || isResized())
            resize();
        else if (m_isRolling)
            rollingUpdate();
        else
            recreate();
        writeRevisions();
    }
    updateStatus();
    m_plan.update(m_plan.subject, m_json);
    if (!m_deployment.deleting && (m_isPaused || isComplete()))
        trimHistory();
}

/// Returns false if the name is taken. The next reconcile then computes another hash.
bool Rollout::addCurrentRevision()
{
    const qint64 collisions = integerAt(m_json, "status.collisionCount");
    const QString hash = templateHash(templateWithoutHash(m_json), collisions);
    const QString name = m_deployment.key.name.left(kMaxSetPrefixLength) + u'-' + hash;
    if (m_input.state.find({Kind::ReplicaSet, m_deployment.key.ns, name})) {
        setAt(m_json, "status.collisionCount", collisions + 1);
        return false;
    }
    QJsonObject set = newDependent(Kind::ReplicaSet, m_deployment);
    setAt(set, "metadata.name", name);
    setAt(set, "metadata.labels", valueAt(m_json, "spec.template.metadata.labels"));
    for (const char *path : {"spec.selector", "spec.template"})
        setAt(set, path, valueAt(m_json, path));
    for (const char *path :
         {"metadata.labels", "spec.selector.matchLabels", "spec.template.metadata.labels"})
        setEntry(set, path, kPodTemplateHash, hash);
    // A Compose service that had ended must not run again over the data that is restored with it.
    if (const QString succeeded = annotationOf(m_json, composepod::kSucceeded);
        m_revisions.empty() && !succeeded.isEmpty())
        setEntry(set, "metadata.annotations", composepod::kSucceeded, succeeded);
    m_current = &m_revisions.emplace_back(Revision{nullptr, set});
    scale(*m_current, 0);
    return true;
}

/// Gives the current ReplicaSet the highest revision number and the Deployment's annotations.
void Rollout::updateCurrentRevision()
{
    static const QStringList notCopied{
        "kubectl.kubernetes.io/last-applied-configuration",
        kRevision,
        kRevisionHistory,
        kDesiredReplicas,
        kMaxReplicas,
        composepod::kSucceeded};
    QJsonObject &set = m_current->json;
    const QJsonObject annotations = objectAt(m_json, "metadata.annotations");
    for (auto it = annotations.begin(); it != annotations.end(); ++it) {
        if (!notCopied.contains(it.key()))
            setEntry(set, "metadata.annotations", it.key(), it.value());
    }
    setOrOmit(set, "spec.minReadySeconds", integerAt(m_json, "spec.minReadySeconds"));

    qint64 highest = 0;
    for (const Revision &revision : m_revisions) {
        if (&revision != m_current)
            highest = std::clamp<qint64>(revision.annotated(kRevision), highest, LLONG_MAX - 1);
    }
    if (const qint64 previous = m_current->annotated(kRevision); previous <= highest) {
        m_current->annotate(kRevision, highest + 1);
        if (previous > 0) {
            QStringList history =
                annotationOf(set, kRevisionHistory).split(u',', Qt::SkipEmptyParts);
            history.append(QString::number(previous));
            history = history.last(std::min(history.size(), kMaxRevisionHistoryEntries));
            setEntry(set, "metadata.annotations", kRevisionHistory, history.join(u','));
        }
    }
    setEntry(m_json, "metadata.annotations", kRevision, annotationOf(set, kRevision));
    if (const QString succeeded = annotationOf(set, composepod::kSucceeded);
        succeeded != annotationOf(m_json, composepod::kSucceeded))
        setEntry(m_json, "metadata.annotations", composepod::kSucceeded, succeeded);
}

void Rollout::scale(Revision &revision, qint64 replicas)
{
    revision.replicas = std::clamp<qint64>(replicas, 0, INT_MAX);
    setAt(revision.json, "spec.replicas", revision.replicas);
    revision.annotate(kDesiredReplicas, m_replicas);
    revision.annotate(kMaxReplicas, m_replicas + m_maxSurge);
}

bool Rollout::isResized() const
{
    return std::ranges::any_of(m_revisions, [this](const Revision &revision) {
        return revision.replicas > 0 && !annotationOf(revision.json, kDesiredReplicas).isEmpty() &&
               revision.annotated(kDesiredReplicas) != m_replicas;
    });
}

/// Applies the replica count without advancing the rollout.
void Rollout::resize()
{
    std::vector<Revision *> active;
    for (Revision &revision : m_revisions) {
        if (revision.replicas > 0)
            active.push_back(&revision);
    }
    if (active.size() == 1) {
        scale(*active.front(), m_replicas);
    } else if (active.empty()) {
        // A Recreate rollout that was paused halfway must still wait for the old pods.
        if (m_current && !m_isRolling)
            recreate();
        else if (!m_revisions.empty())
            scale(m_current ? *m_current : m_revisions.back(), m_replicas);
    } else if (m_current && m_current->available() >= m_replicas) {
        for (Revision *revision : active)
            scale(*revision, revision == m_current ? m_replicas : 0);
    } else if (isResized()) {
        resizeProportionally(std::move(active));
    }
}

void Rollout::resizeProportionally(std::vector<Revision *> active)
{
    const qint64 allowed = m_replicas + m_maxSurge;
    qint64 total = 0;
    for (const Revision *revision : active)
        total += revision->replicas;
    qint64 remaining = allowed - total;
    // The largest gets the remainder. On a tie, the newest grows and the oldest shrinks.
    if (remaining > 0)
        std::ranges::reverse(active);
    std::ranges::stable_sort(active, std::greater(), &Revision::replicas);
    for (Revision *revision : active) {
        const qint64 annotated = revision->annotated(kMaxReplicas);
        const double factor = double(allowed) / double(annotated > 0 ? annotated : total);
        const qint64 change = std::clamp<qint64>(
            std::llround(double(revision->replicas) * factor) - revision->replicas,
            std::min<qint64>(remaining, 0), std::max<qint64>(remaining, 0));
        scale(*revision, revision->replicas + change);
        remaining -= change;
    }
    scale(*active.front(), active.front()->replicas + remaining);
}

void Rollout::rollingUpdate()
{
    if (!std::ranges::all_of(m_revisions, &Revision::isObserved))
        return;
    qint64 occupied = 0;
    qint64 removable = m_current->available() - (m_replicas - m_maxUnavailable);
    for (const Revision &revision : m_revisions) {
        occupied += std::max(revision.replicas, revision.pods.active);
        removable += &revision == m_current ? 0 : revision.replicas;
    }
    const qint64 headroom = std::max<qint64>(0, m_replicas + m_maxSurge - occupied);
    const qint64 target = std::min(m_replicas, m_current->replicas + headroom);
    if (target != m_current->replicas)
        scale(*m_current, target);

    for (const bool onlyUnavailable : {true, false}) {
        for (Revision &revision : m_revisions) {
            const qint64 count = std::min(
                removable, revision.replicas - (onlyUnavailable ? revision.available() : 0));
            if (&revision != m_current && count > 0) {
                scale(revision, revision.replicas - count);
                removable -= count;
            }
        }
    }
}

void Rollout::recreate()
{
    bool oldPodsAreGone = true;
    for (Revision &revision : m_revisions) {
        if (&revision == m_current)
            continue;
        if (revision.replicas + revision.pods.active + revision.pods.terminating > 0 ||
            !revision.isObserved())
            oldPodsAreGone = false;
        if (revision.replicas > 0)
            scale(revision, 0);
    }
    if (oldPodsAreGone && m_current->replicas != m_replicas)
        scale(*m_current, m_replicas);
}

void Rollout::writeRevisions()
{
    for (auto it = m_revisions.rbegin(); it != m_revisions.rend(); ++it) {
        const qint64 before = it->stored ? integerAt(it->stored->json, "spec.replicas") : 0;
        if (it->replicas > 0)
            passHandover(m_json, it->json, &*it == m_current);
        QList<Notice> events;
        if (before != it->replicas) {
            events.push_back(
                {"ScalingReplicaSet", QStringLiteral("Scaled %1 replica set %2 from %3 to %4")
                                          .arg(before < it->replicas ? "up" : "down", it->name())
                                          .arg(before)
                                          .arg(it->replicas)});
        }
        if (it->stored)
            m_plan.update(it->stored, it->json, events);
        else
            m_plan.create(Kind::ReplicaSet, it->json, events);
    }
}

void Rollout::trimHistory()
{
    std::vector<const Revision *> old;
    for (const Revision &revision : m_revisions) {
        if (&revision != m_current && !revision.stored->deleting)
            old.push_back(&revision);
    }
    const qint64 excess = std::ssize(old) - integerAt(m_json, "spec.revisionHistoryLimit", 10);
    for (qint64 i = 0; i < std::min<qint64>(excess, std::ssize(old)); ++i) {
        if (old[i]->replicas == 0 && old[i]->pods.active == 0 && old[i]->isObserved())
            m_plan.remove(old[i]->stored);
    }
}

bool Rollout::isComplete() const
{
    return m_current && m_current->pods.available == m_replicas && m_total.active == m_replicas;
}

void Rollout::updateStatus()
{
    qint64 requested = 0;
    QJsonObject failure;
    for (const Revision &revision : m_revisions) {
        requested += revision.replicas;
        if (isConditionTrue(revision.json, "ReplicaFailure"))
            failure = findCondition(revision.json, "ReplicaFailure");
    }
    setOrOmit(m_json, "status.observedGeneration", generationOf(m_deployment));
    setOrOmit(m_json, "status.replicas", m_total.active);
    setOrOmit(m_json, "status.updatedReplicas", m_current ? m_current->pods.active : 0);
    setOrOmit(m_json, "status.readyReplicas", m_total.ready);
    setOrOmit(m_json, "status.availableReplicas", m_total.available);
    setOrOmit(
        m_json, "status.unavailableReplicas", std::max<qint64>(0, requested - m_total.available));

    if (m_total.available >= m_replicas - m_maxUnavailable) {
        setDeploymentCondition(makeCondition(
            "Available", "True", "MinimumReplicasAvailable",
            "Deployment has minimum availability."));
    } else {
        setDeploymentCondition(makeCondition(
            "Available", "False", "MinimumReplicasUnavailable",
            "Deployment does not have minimum availability."));
    }
    if (integerAt(m_json, "spec.progressDeadlineSeconds", INT_MAX) == INT_MAX)
        removeCondition(m_json, "Progressing");
    else if (!m_deployment.deleting)
        updateProgress();
    if (failure.isEmpty())
        removeCondition(m_json, "ReplicaFailure");
    else
        setDeploymentCondition(failure);
}

/// The progress deadline counts from the lastUpdateTime of the Progressing condition.
void Rollout::updateProgress()
{
    const QString previous = findCondition(m_json, "Progressing").value("reason").toString();
    const auto set = [this](const char *status, const char *reason, const QString &message) {
        setDeploymentCondition(makeCondition("Progressing", status, reason, message), true);
    };
    if (m_isPaused) {
        if (previous != "DeploymentPaused" && previous != "ProgressDeadlineExceeded")
            set("Unknown", "DeploymentPaused", "Deployment is paused");
        return;
    }
    const QString name = u'"' + m_current->name() + u'"';
    const auto change = [this](const char *path) {
        return integerAt(m_json, path) - integerAt(m_deployment.json, path);
    };
    const bool isNewRevision = previous.isEmpty() || annotationOf(m_json, kRevision) !=
                                                         annotationOf(m_deployment.json, kRevision);
    // Losing a pod after a rollout has finished does not start the deadline.
    if (!isNewRevision && previous == "NewReplicaSetAvailable" &&
        m_total.active == m_current->pods.active)
        return;
    if (isComplete()) {
        return set(
            "True", "NewReplicaSetAvailable",
            "ReplicaSet " + name + " has successfully progressed.");
    }
    if (!m_current->stored) {
        set("True", "NewReplicaSetCreated", "Created new replica set " + name);
    } else if (isNewRevision) {
        set("True", "FoundNewReplicaSet", "Found new replica set " + name);
    } else if (previous == "DeploymentPaused") {
        set("Unknown", "DeploymentResumed", "Deployment is resumed");
    } else if (
        previous == "NewReplicaSetAvailable" || change("status.updatedReplicas") > 0 ||
        change("status.replicas") < change("status.updatedReplicas") ||
        change("status.readyReplicas") > 0 || change("status.availableReplicas") > 0) {
        set("True", "ReplicaSetUpdated", "ReplicaSet " + name + " is progressing.");
    } else if (previous == "ProgressDeadlineExceeded") {
        return;
    }
    // The stored time is truncated to seconds, so one second is added.
    const qint64 deadlineMs = timeAt(findCondition(m_json, "Progressing"), "lastUpdateTime") +
                              durationAt(m_json, "spec.progressDeadlineSeconds") + 1000;
    if (m_input.nowMs < deadlineMs)
        return m_plan.requeueAt(deadlineMs);
    set("False", "ProgressDeadlineExceeded", "ReplicaSet " + name + " has timed out progressing.");
}

void Rollout::setDeploymentCondition(QJsonObject condition, bool touch)
{
    const QJsonObject previous = findCondition(m_json, condition.value("type").toString());
    if (!touch && previous["reason"] == condition.value("reason"))
        return;
    condition["lastUpdateTime"] = formatTime(m_input.nowMs);
    setCondition(m_json, condition, m_input.nowMs);
}

} // namespace

void reconcileDeployment(const Input &input, Plan &plan)
{
    if (!claimDependents(input, plan))
        Rollout(input, plan).run();
}

} // namespace qd::kube::controllers
