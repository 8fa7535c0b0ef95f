// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/volumes/engine/target_choice.h"

#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/nodes/engine/node_object.h"
#include "agent/kube/scheduling/engine/choice.h"

namespace qd::volumes {

using namespace kube;

QString nodeNameInTemplate(const State &state, const Object &pod)
{
    for (const Resource &resource : resources()) {
        for (const QJsonObject &reference : objectsAt(pod.json, "metadata.ownerReferences")) {
            const ObjectPtr owner =
                state.find({resource.kind, pod.key.ns, stringAt(reference, "name")});
            if (owner && owner->uid == pod.controllerUid)
                return stringAt(owner->json, "spec.template.spec.nodeName");
        }
    }
    return {};
}

ObjectPtr reachableNode(const State &state, const QString &name)
{
    const ObjectPtr node = state.find({Kind::Node, {}, name});
    const bool isMember = node && !scheduling::machineIdOf(node->json).isEmpty();
    return isMember && !nodes::isUnreachable(node->json) ? node : nullptr;
}

Objects podsOf(const State &state, const Objects &volumes)
{
    Objects pods;
    for (const ObjectPtr &volume : volumes) {
        for (const ObjectPtr &pod : kinds::podsOfVolume(state, *volume)) {
            if (std::ranges::find(pods, pod) == pods.end())
                pods.push_back(pod);
        }
    }
    return pods;
}

TargetChoice::TargetChoice(const State &state, const AddUnits &addUnits, fleet::Policy policy)
    : m_state(state)
    , m_policy(policy)
{
    for (const Kind kind : {Kind::Namespace, Kind::Node, Kind::Pod}) {
        for (const auto &entry : state.all(kind))
            m_ledger.apply({0, nullptr, entry.second});
    }
    if (addUnits)
        addUnits(m_ledger);
}

Result<QString> TargetChoice::choose(const Objects &volumes, QStringList candidates)
{
    QList<Key> claims;
    for (const ObjectPtr &volume : volumes)
        claims.append(kinds::claimKeyOf(*volume));
    return choose(podsOf(m_state, volumes), claims, std::move(candidates));
}

Result<QString> TargetChoice::choose(Objects pods, const QList<Key> &claims, QStringList candidates)
{
    if (pods.empty()) // a node that takes ordinary pods will do
        pods.push_back(makeObject(Kind::Pod, {}, 0));
    Result<void> placed = fail(code::conflict, "no other node is available");
    while (!candidates.isEmpty()) {
        for (const ObjectPtr &pod : pods)
            m_ledger.apply({0, pod, nullptr});
        QStringList tried = candidates;
        placed = place(pods, claims, tried);
        for (const ObjectPtr &pod : pods) {
            m_ledger.forget(pod->uid);
            m_ledger.apply({0, nullptr, pod});
        }
        if (placed)
            return tried.first();
        candidates.removeIf([&tried](const QString &name) { return tried.contains(name); });
    }
    return fail(placed.error());
}

Result<void> TargetChoice::place(const Objects &pods, const QList<Key> &claims, QStringList &nodes)
{
    for (const ObjectPtr &pod : pods) {
        auto needs = scheduling::PodNeeds::of(*pod, m_ledger);
        needs.constraints.nodeName = nodeNameInTemplate(m_state, *pod);
        QList<Key> otherClaims = needs.footprint.claims;
        for (const Key &claim : claims)
            otherClaims.removeAll(claim);
        needs.volumes = scheduling::VolumeNeeds::of(m_state, otherClaims, {});
        if (m_ledger.hasMesh()) // a restore excludes no site: one copy is better than none
            needs.sites.preferred = scheduling::SiteNeeds::of(m_state, *pod).preferred;
        QList<scheduling::NodeConstraints> &allowed = needs.volumes.choices.emplace_back();
        for (const QString &name : std::as_const(nodes))
            allowed.append(scheduling::NodeConstraints{.nodeName = name});
        const auto choice = scheduling::chooseNode(*pod, needs, m_ledger, m_policy);
        if (choice.nodeName.isEmpty())
            return fail(code::conflict, "its pods fit on no target: " + choice.explanation);
        nodes = QStringList{choice.nodeName};
        m_ledger.assume(*pod, choice.nodeName);
    }
    return {};
}

} // namespace qd::volumes
