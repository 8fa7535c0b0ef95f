// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/lost_sites.h"

#include "agent/kube/nodes/engine/node_plan.h"
#include "agent/node/health/engine/application_rules.h"
#include "shared/formats/kube/pod.h"

namespace qd::health {
namespace {

kube::ObjectPtr nodeOfMachine(const QString &machineId, const kube::State &state)
{
    for (const auto &[key, node] : state.all(kube::Kind::Node)) {
        if (kube::stringAt(node->json, "status.nodeInfo.machineID") == machineId)
            return node;
    }
    return nullptr;
}

/// The UIDs of the pods, by the UID of their workload.
QHash<QString, QSet<QString>> readyPodsOn(const QString &machineId, const kube::State &state)
{
    const kube::ObjectPtr node = nodeOfMachine(machineId, state);
    if (!node)
        return {};
    QHash<QString, QSet<QString>> pods;
    for (const kube::ObjectPtr &pod : state.podsOnNode(node->key.name)) {
        if (!pod->deleting && kube::isPodReady(pod->json))
            pods[controllingWorkload(state, controllingWorkload(state, pod))->uid] += pod->uid;
    }
    return pods;
}

} // namespace

QSet<QString> strandedPods(
    const QString &machineId, const kube::State &state, const QStringList &cordoned,
    volumes::TargetChoice &choice)
{
    const kube::ObjectPtr node = nodeOfMachine(machineId, state);
    if (!node)
        return {};
    QStringList others;
    for (const auto &[key, other] : state.all(kube::Kind::Node)) {
        if (other != node && volumes::reachableNode(state, key.name) &&
            !cordoned.contains(kube::stringAt(other->json, "status.nodeInfo.machineID")))
            others += key.name;
    }

    // A pod that moves with its volume keeps running until that has a target.
    const volumes::Objects following =
        volumes::podsOf(state, kube::nodes::volumesToDrain(state, node->key.name));
    QSet<QString> stranded;
    for (const kube::nodes::DrainStep &step : kube::nodes::planDrain(state, *node, 1, true, true)) {
        if (std::ranges::count(following, step.pod) == 0 && !choice.choose({step.pod}, {}, others))
            stranded += step.pod->uid;
    }
    return stranded;
}

QList<api::LostSite> lostSites(
    const QString &machineId, const kube::State &state, const QList<IngressRoute> &routes,
    const IngressSettings &ingress, const QSet<QString> &stranded)
{
    const QList<ServiceView> services = servicesOf(state, routes);
    const QHash<QString, QSet<QString>> readyHere = readyPodsOn(machineId, state);
    QHash<QString, QStringList> onlyHere; // the services of each application
    QHash<QString, QStringList> nowhereElse;
    for (const ServiceView &service : services) {
        const QSet<QString> pods = readyHere.value(service.workload->uid);
        if (service.desired == 0 || pods.isEmpty() || pods.size() < service.ready)
            continue;
        onlyHere[service.application] += service.workload->key.name;
        if (stranded.contains(pods))
            nowhereElse[service.application] += service.workload->key.name;
    }

    QMap<std::pair<QString, bool>, api::LostSite> lost;
    const QString entrance = ingress.publicNodes.isEmpty() ? "it is the only node of the ingress"
                                                           : "it is the only public node";
    const bool isOnlyEntrance = ingress.entrances() == QStringList{machineId};
    for (const IngressRoute &route : isOnlyEntrance ? routes : QList<IngressRoute>()) {
        if (route.state != IngressRoute::State::Rejected)
            lost.insert({route.host, true}, {route.host, {}, entrance, true});
    }
    for (const ServiceView &service : services) {
        const QStringList stopping = onlyHere.value(service.application);
        for (const Site &site : service.sites) {
            if (lost.contains({site.name, true}))
                lost[{site.name, true}].application = service.application;
            if (!stopping.isEmpty() && !site.isRejected)
                lost.insert(
                    {site.name, false},
                    {site.name, service.application, "only it runs " + stopping.join(", "), false,
                     nowhereElse.value(service.application)});
        }
    }
    return lost.values();
}

} // namespace qd::health
