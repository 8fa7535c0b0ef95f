// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/destinations.h"

#include "agent/kube/kinds/storage.h"
#include "agent/operations/backup/engine/namespace_plan.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "shared/formats/kube/pod.h"

namespace qd::backup {

QJsonObject schedulingPartOf(const QJsonObject &pod)
{
    const auto pick = [](const QJsonObject &from, std::initializer_list<const char *> paths) {
        QJsonObject part;
        for (const char *path : paths)
            kube::setAt(part, path, kube::valueAt(from, path));
        return part;
    };
    QJsonObject part = pick(
        pod, {"metadata.namespace", "metadata.labels", "metadata.ownerReferences",
              "spec.nodeSelector", "spec.affinity", "spec.topologySpreadConstraints",
              "spec.tolerations", "spec.volumes", "spec.resources", "spec.overhead"});
    for (const char *path : {"spec.containers", "spec.initContainers"}) {
        QJsonArray containers;
        for (const QJsonObject &container : kube::objectsAt(pod, path))
            containers.append(pick(container, {"resources", "ports", "restartPolicy"}));
        kube::setAt(part, path, containers);
    }
    return part;
}

Destinations::Destinations(
    const kube::State &state, const QStringList &liveMachines, const QList<QJsonObject> &savedPods,
    volumes::TargetChoice choice)
    : m_state(state)
    , m_choice(std::move(choice))
{
    QHash<QString, int> counts;
    for (const auto &[key, volume] : state.all(kube::kinds::kVolume)) {
        const QString node = kube::kinds::managingNodeOf(*volume);
        // An interrupted restore has filled it. Its pod's other volumes must wait for that node.
        const bool isReserved = !kube::annotationOf(volume->json, kSnapshotAnnotation).isEmpty() &&
                                kube::stringAt(volume->json, "spec.claimRef.uid").isEmpty() &&
                                state.find({kube::Kind::Node, {}, node});
        if ((!liveMachines.contains(machineOf(*volume)) && !isReserved) ||
            kube::stringAt(volume->json, "status.phase") == u"Released")
            continue;
        ++counts[node];
        if (const kube::Key claim = kube::kinds::claimKeyOf(*volume); !claim.name.isEmpty())
            m_homes.insert(claim, node);
    }
    for (const auto &[key, node] : state.all(kube::Kind::Node)) {
        if (liveMachines.contains(kube::scheduling::machineIdOf(node->json)) &&
            kube::isConditionTrue(node->json, "Ready"))
            m_nodes.append(key.name);
    }
    std::ranges::stable_sort(m_nodes, {}, [&](const QString &node) { return counts.value(node); });
    for (const auto &[key, pod] : state.all(kube::Kind::Pod)) {
        // One that is being deleted, as on a lost node, counts only until it has a replacement.
        if (!kube::isPodTerminal(pod->json) && !pod->deleting)
            addPod(pod->json);
    }
    QList<QJsonObject> standIns;
    for (const auto &[key, pod] : state.all(kube::Kind::Pod)) {
        if (pod->deleting)
            standIns.append(pod->json);
    }
    for (QJsonObject pod : standIns + savedPods) {
        kube::setIfAbsent(pod, "metadata.uid", QString::number(m_pods.size()));
        if (std::ranges::any_of(kube::kinds::claimsOf(pod), [this](const kube::Key &claim) {
                return !m_pods.contains(claim);
            }))
            addPod(pod);
    }
}

void Destinations::addPod(QJsonObject json)
{
    const QList<kube::Key> claims = kube::kinds::claimsOf(json);
    if (claims.isEmpty())
        return;
    for (const kube::Key &claim : claims) {
        if (m_homes.contains(claim))
            kube::setAt(json, "spec.nodeName", m_homes.value(claim));
    }
    const kube::ObjectPtr pod = kube::makeObject(kube::Kind::Pod, json, 0);
    m_choice.expect(pod);
    for (const kube::Key &claim : claims) {
        if (std::ranges::count(m_pods[claim], pod) == 0)
            m_pods[claim].push_back(pod);
    }
}

Result<kube::ObjectPtr> Destinations::choose(const kube::Object &volume)
{
    const volumes::Objects pods = m_pods.value(kube::kinds::claimKeyOf(volume));
    const QString lastNode = kube::kinds::managingNodeOf(volume);
    QStringList candidates = m_nodes;
    QList<kube::Key> following;
    for (const kube::ObjectPtr &pod : pods) {
        for (const kube::Key &key : kube::kinds::claimsOf(pod->json)) {
            const kube::ObjectPtr other = m_state.find(key);
            const auto bound = other ? kube::kinds::boundVolumeOf(m_state, *other) : nullptr;
            if (!bound || !kube::kinds::managingNodeOf(*bound).isEmpty())
                following.append(key);
            if (m_homes.contains(key))
                candidates.removeIf(
                    [&](const QString &node) { return node != m_homes.value(key); });
        }
    }
    // Volumes without pods give the scheduler no load to spread.
    for (const QString &preferred :
         QStringList(lastNode) + (pods.empty() ? m_nodes : QStringList())) {
        if (candidates.contains(preferred) && m_choice.choose(pods, following, {preferred}))
            return m_state.find({kube::Kind::Node, {}, preferred});
    }
    const auto node = m_choice.choose(pods, following, candidates);
    if (!node)
        return fail(
            code::conflict,
            "no ready node meets the constraints of its pod (" + node.error().message +
                "); add or label one, or choose one with `qdctl backup restore --node`");
    return m_state.find({kube::Kind::Node, {}, *node});
}

} // namespace qd::backup
