// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "agent/kube/kinds/storage.h"
#include "agent/kube/kinds/workloads.h"

namespace qd::kube::controllers {
namespace {

/// For what causes no change to the set or its pods: a name or a claim that is still taken.
constexpr qint64 kStatefulRetryMs = 1'000;
/// A finished pod is replaced once it is this old, which prevents a tight loop.
constexpr qint64 kMinStatefulPodAgeMs = 10'000;

/// A pod never runs twice because its name is fixed: its replacement cannot be created until its
/// node has confirmed the deletion.
class StatefulSetReconcile {
public:
    StatefulSetReconcile(const Input &input, Plan &plan)
        : m_input(input)
        , m_plan(plan)
        , m_set(*plan.subject)
        , m_spec(objectAt(m_set.json, "spec"))
        , m_first(integerAt(m_spec, "ordinals.start"))
        , m_end(m_first + integerAt(m_spec, "replicas"))
        , m_partition(m_first + integerAt(m_spec, "updateStrategy.rollingUpdate.partition"))
        , m_isOrdered(stringAt(m_spec, "podManagementPolicy") != u"Parallel")
        , m_update(revisionNameOf(m_set))
        , m_current(input.state.find(
              {kinds::kControllerRevision, m_set.key.ns,
               stringAt(m_set.json, "status.currentRevision")}))
    {
        for (const auto &[name, pod] : input.index.podsOf(m_set)) {
            if (const qint64 ordinal = ordinalOf(m_set, name); ordinal >= 0)
                m_pods[ordinal] = &pod;
        }
    }

    void run()
    {
        recordRevision(m_input, m_plan);
        updateStatus();
        if (!m_set.deleting && applyRetention() && scaleUp() && scaleDown() &&
            stringAt(m_spec, "updateStrategy.type") != u"OnDelete")
            replaceNextPod();
    }

private:
    static QString revisionOf(const PodInfo &pod)
    {
        return pod.object->labels.value(kRevisionHashLabel);
    }
    bool isUp(const PodInfo &pod) const
    {
        return isAvailable(m_input, pod, durationAt(m_spec, "minReadySeconds"), m_plan);
    }
    bool isWanted(qint64 ordinal) const { return ordinal >= m_first && ordinal < m_end; }
    bool deletesClaims(const char *when) const
    {
        return stringAt(objectAt(m_spec, "persistentVolumeClaimRetentionPolicy"), when) ==
               u"Delete";
    }
    QString podName(qint64 ordinal) const
    {
        return m_set.key.name + u'-' + QString::number(ordinal);
    }
    Key claimKey(const QJsonObject &claimTemplate, qint64 ordinal) const
    {
        return {
            kinds::kClaim, m_set.key.ns,
            stringAt(claimTemplate, "metadata.name") + u'-' + podName(ordinal)};
    }

    void updateStatus()
    {
        const PodCounts counts = countPods(m_input, m_set, m_plan);
        const auto countOf = [this](const QString &revision) {
            return qint64(std::ranges::count_if(m_pods, [&](const auto &entry) {
                return !entry.second->deleting && revisionOf(*entry.second) == revision;
            }));
        };
        const qint64 replicas = m_end - m_first;
        const qint64 existing = std::ssize(m_pods);
        const bool isComplete =
            existing == replicas && counts.ready == replicas && countOf(m_update) == replicas;
        const QString current = m_current && !isComplete ? m_current->key.name : m_update;
        QJsonObject json = m_set.json;
        setAt(json, "status.observedGeneration", generationOf(m_set));
        setAt(json, "status.replicas", existing);
        setOrOmit(json, "status.readyReplicas", counts.ready);
        setAt(json, "status.availableReplicas", counts.available);
        setAt(json, "status.currentRevision", current);
        setOrOmit(json, "status.currentReplicas", countOf(current));
        setAt(json, "status.updateRevision", m_update);
        setOrOmit(json, "status.updatedReplicas", countOf(m_update));
        setAt(json, "status.collisionCount", 0);
        reportReplicaFailure(m_input, existing == replicas, json);
        m_plan.update(m_plan.subject, json);
    }

    /// Makes a claim the dependent of what it is deleted with. Returns true if all of them are.
    bool applyRetention()
    {
        const Object *const usual = deletesClaims("whenDeleted") ? &m_set : nullptr;
        std::map<Key, const Object *> owners;
        for (const ObjectPtr &claim : controlledBy(m_input.state, m_set, kinds::kClaim))
            owners[claim->key] = usual;
        QSet<QString> ours{QString(), m_set.uid};
        for (const auto &[ordinal, pod] : m_pods) {
            ours.insert(pod->object->uid);
            for (const QJsonObject &each : objectsAt(m_spec, "volumeClaimTemplates"))
                owners[claimKey(each, ordinal)] =
                    !isWanted(ordinal) && deletesClaims("whenScaled") ? pod->object.get() : usual;
        }
        bool isSettled = true;
        for (const auto &[key, owner] : owners) {
            const ObjectPtr claim = m_input.state.find(key);
            if (!claim || !ours.contains(claim->controllerUid) ||
                claim->controllerUid == (owner ? owner->uid : QString()))
                continue;
            QJsonObject json = withoutOwners(claim->json, {claim->controllerUid});
            if (owner)
                setAt(
                    json, "metadata.ownerReferences",
                    arrayAt(json, "metadata.ownerReferences") << referenceTo(*owner));
            m_plan.updateInBulk(claim, json);
            isSettled = false;
        }
        return isSettled;
    }

    /// Returns false if one of the pod's claims is about to go.
    bool createClaims(qint64 ordinal)
    {
        for (const QJsonObject &each : objectsAt(m_spec, "volumeClaimTemplates")) {
            const Key key = claimKey(each, ordinal);
            if (const ObjectPtr existing = m_input.state.find(key)) {
                if (existing->deleting || needsCollection(m_input.state, *existing))
                    return false;
                continue;
            }
            QJsonObject claim = newDependent(kinds::kClaim, m_set);
            if (!deletesClaims("whenDeleted"))
                removeAt(claim, "metadata.ownerReferences");
            StringMap labels = stringMapAt(each, "metadata.labels");
            labels.insert(stringMapAt(m_spec, "selector.matchLabels"));
            setAt(claim, "metadata.name", key.name);
            setAt(claim, "metadata.labels", toJsonObject(labels));
            for (const char *path : {"metadata.annotations", "spec"})
                setAt(claim, path, valueAt(each, path));
            m_plan.create(kinds::kClaim, claim);
        }
        return true;
    }

    QJsonObject newPod(qint64 ordinal) const
    {
        const bool isHeldBack = ordinal < m_partition && m_current;
        QJsonObject pod = podFromTemplate(
            m_set, isHeldBack ? objectAt(m_current->json, "data.spec.template")
                              : objectAt(m_spec, "template"));
        setAt(pod, "metadata.name", podName(ordinal));
        setEntry(
            pod, "metadata.labels", kRevisionHashLabel,
            isHeldBack ? m_current->key.name : m_update);
        setEntry(pod, "metadata.labels", "statefulset.kubernetes.io/pod-name", podName(ordinal));
        setEntry(pod, "metadata.labels", "apps.kubernetes.io/pod-index", QString::number(ordinal));
        setAt(pod, "spec.hostname", podName(ordinal));
        setAt(pod, "spec.subdomain", valueAt(m_spec, "serviceName"));
        QJsonArray volumes;
        QStringList claimed;
        for (const QJsonObject &each : objectsAt(m_spec, "volumeClaimTemplates")) {
            claimed.append(stringAt(each, "metadata.name"));
            const QJsonObject source{{"claimName", claimKey(each, ordinal).name}};
            volumes.append(
                QJsonObject{{"name", claimed.last()}, {"persistentVolumeClaim", source}});
        }
        for (const QJsonObject &volume : objectsAt(pod, "spec.volumes")) {
            if (!claimed.contains(stringAt(volume, "name")))
                volumes.append(volume);
        }
        setOrOmit(pod, "spec.volumes", volumes);
        return pod;
    }

    void maintainPod(qint64 ordinal, const PodInfo *pod)
    {
        if (!pod) {
            if (!m_input.state.find({Kind::Pod, m_set.key.ns, podName(ordinal)}) &&
                createClaims(ordinal))
                m_plan.createPod(newPod(ordinal));
            else
                m_plan.requeueAt(m_input.nowMs + kStatefulRetryMs);
        } else if (pod->isTerminal() && !pod->deleting) {
            if (pod->createdMs + kMinStatefulPodAgeMs <= m_input.nowMs)
                m_plan.removePod(pod->object);
            else
                m_plan.requeueAt(pod->createdMs + kMinStatefulPodAgeMs);
        } else if (pod->isActive() && pod->object->nodeName.isEmpty()) {
            createClaims(ordinal); // a user has deleted the claim of a lost node
        }
    }

    /// This and scaleDown() return whether the next step may follow.
    bool scaleUp()
    {
        for (qint64 ordinal = m_first; ordinal < m_end; ++ordinal) {
            const PodInfo *pod = m_pods.contains(ordinal) ? m_pods.at(ordinal) : nullptr;
            maintainPod(ordinal, pod);
            if (m_plan.isFull() || (m_isOrdered && !(pod && isUp(*pod))))
                return false;
        }
        return true;
    }

    /// In an ordered set, an unhealthy pod goes only if all pods before it are healthy.
    bool scaleDown()
    {
        const auto firstDown = std::ranges::find_if(
            m_pods, [this](const auto &entry) { return !isUp(*entry.second); });
        for (auto it = m_pods.rbegin(); it != m_pods.rend(); ++it) {
            if (isWanted(it->first))
                continue;
            if (m_isOrdered && !isUp(*it->second) && it->first != firstDown->first)
                return false;
            if (!it->second->deleting)
                m_plan.removePod(it->second->object);
            if (m_isOrdered)
                return false;
        }
        return true;
    }

    void replaceNextPod()
    {
        for (qint64 ordinal = m_end - 1; ordinal >= m_partition && m_pods.contains(ordinal);
             --ordinal) {
            const PodInfo &pod = *m_pods.at(ordinal);
            if (revisionOf(pod) != m_update && pod.isActive())
                return m_plan.removePod(pod.object);
            if (!isUp(pod))
                return;
        }
    }

    const Input &m_input;
    Plan &m_plan;
    const Object &m_set;
    QJsonObject m_spec;
    qint64 m_first;
    qint64 m_end;
    qint64 m_partition; ///< the first ordinal that is updated
    bool m_isOrdered;
    QString m_update;
    ObjectPtr m_current; ///< the revision before the update; may be null
    std::map<qint64, const PodInfo *> m_pods;
};

} // namespace

void reconcileStatefulSet(const Input &input, Plan &plan)
{
    if (!claimDependents(input, plan))
        StatefulSetReconcile(input, plan).run();
}

} // namespace qd::kube::controllers
