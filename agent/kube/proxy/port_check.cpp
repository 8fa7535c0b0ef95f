// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/port_check.h"

#include "agent/cluster/control/peers.h"
#include "agent/kube/core/pool_services.h"
#include "agent/kube/core/published_ports.h"
#include "shared/async/run_all.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/api/methods/ports.h"

namespace qd::kube::proxy {
namespace {

constexpr int kPortCheckDeadlineMs = 3000;

QSet<QString> requestedPorts(const State &state, const QJsonObject &service)
{
    const QString type = stringAt(service, "spec.type");
    const bool isBalancer = type == u"LoadBalancer" &&
                            annotationOf(service, kBalancerAnnotation) == u"nodes" &&
                            !wantsPoolAddress(poolModeOf(state), service);
    if (!isBalancer && !(type == u"NodePort" && hasDockerPorts(service)))
        return {};
    QSet<QString> ports;
    for (const QJsonObject &port : objectsAt(service, "spec.ports")) {
        const qint64 number = integerAt(port, isBalancer ? "port" : "nodePort");
        if (!isBalancer || !isReservedOnNodes(number)) // the controller reports those
            ports += QString::number(number) + u'/' + stringAt(port, "protocol");
    }
    return ports;
}

/// There, the listener may be the Service's own pod, which the same deployment replaces.
QSet<QString> nodesWithOwnListeners(
    const State &state, const Key &key, const QJsonObject &service, const QSet<QString> &ports)
{
    const auto selector = podSelectorOf(service);
    QSet<QString> names;
    for (const ObjectPtr &pod : state.inNamespace(Kind::Pod, key.ns)) {
        if (!selector || !selector->matches(pod->labels))
            continue;
        bool listens = boolAt(pod->json, "spec.hostNetwork");
        for (const QJsonObject &container : objectsAt(pod->json, "spec.containers")) {
            for (const QJsonObject &port : objectsAt(container, "ports"))
                listens |= ports.contains(
                    QString::number(integerAt(port, "hostPort")) + u'/' +
                    stringAt(port, "protocol"));
        }
        if (listens)
            names += pod->nodeName;
    }
    return names;
}

} // namespace

Task<> checkNewPorts(control::NodeLookup nodes, const Cache &cache, Key key, QJsonObject service)
{
    const State &state = cache.state();
    QSet<QString> ports = requestedPorts(state, service);
    if (const ObjectPtr current = state.find(key))
        ports -= requestedPorts(state, current->json);
    if (ports.isEmpty() || annotationOf(service, api::kPortCheckAnnotation) == u"off")
        co_return {};
    const QSet<QString> exempt = nodesWithOwnListeners(state, key, service, ports);
    QStringList names;
    std::vector<Task<api::PortsInUse>> calls;
    for (const auto &[nodeKey, node] : state.all(Kind::Node)) {
        if (!isConditionTrue(node->json, "Ready") || publishesNoPorts(node) ||
            exempt.contains(nodeKey.name))
            continue;
        names << nodeKey.name;
        const QString id = stringAt(node->json, "status.nodeInfo.machineID");
        calls.push_back(
            control::callPeer(nodes, id, api::kNodePortsInUse, {}, kPortCheckDeadlineMs));
    }
    auto all = runAll(std::move(calls));
    QD_CO_TRY_ASSIGN(replies, co_await all);
    for (qsizetype i = 0; i < names.size(); ++i) {
        const QStringList used = replies->at(i).value_or(api::PortsInUse()).ports;
        const auto taken = std::ranges::find_first_of(used, ports);
        if (taken == used.end())
            continue;
        QString why = "Port " + *taken + " is already in use on " + names[i] +
                      "; stop that program, or choose another port";
        if (*taken == u"80/TCP" || *taken == u"443/TCP")
            why += ". If it is the ingress, give the service a domain instead";
        co_return fail(invalidError(key, {{"FieldValueInvalid", "spec.ports", why}}));
    }
    co_return {};
}

} // namespace qd::kube::proxy
