// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/engine/lost_sites.h"

#include "agent/node/health/engine/application_rules.h"
#include "shared/formats/kube/pod.h"

namespace qd::health {
namespace {

/// By the UID of their workload.
QHash<QString, qint64> readyPodsOn(const QString &machineId, const kube::State &state)
{
    QHash<QString, qint64> counts;
    for (const auto &[key, node] : state.all(kube::Kind::Node)) {
        if (kube::stringAt(node->json, "status.nodeInfo.machineID") != machineId)
            continue;
        for (const kube::ObjectPtr &pod : state.podsOnNode(key.name)) {
            if (!pod->deleting && kube::isPodReady(pod->json))
                ++counts[controllingWorkload(state, controllingWorkload(state, pod))->uid];
        }
    }
    return counts;
}

} // namespace

QList<api::LostSite> lostSites(
    const QString &machineId, const kube::State &state, const QList<IngressRoute> &routes,
    const IngressSettings &ingress)
{
    const QList<ServiceView> services = servicesOf(state, routes);
    const QHash<QString, qint64> readyHere = readyPodsOn(machineId, state);
    QHash<QString, QStringList> onlyHere; // the services of each application
    for (const ServiceView &service : services) {
        if (service.desired > 0 && readyHere.value(service.workload->uid, -1) >= service.ready)
            onlyHere[service.application] += service.workload->key.name;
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
                    {site.name, service.application, "only it runs " + stopping.join(", ")});
        }
    }
    return lost.values();
}

} // namespace qd::health
