// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/reconcile.h"
#include "agent/kube/core/pool_services.h"
#include "agent/kube/core/published_ports.h"
#include "agent/kube/core/service_ports.h"
#include "agent/kube/core/settings.h"

namespace qd::kube::controllers {
namespace {

constexpr qsizetype kMaxBalancerAddresses = 16;

bool usesNodeAddresses(const ObjectPtr &service)
{
    return service && stringAt(service->json, "spec.type") == u"LoadBalancer" &&
           annotationOf(service->json, kBalancerAnnotation) == u"nodes" &&
           findCondition(service->json, kPoolCondition).isEmpty();
}

/// Empty if the node takes no traffic.
QString balancerAddressOf(const ObjectPtr &node)
{
    if (!node || !isConditionTrue(node->json, "Ready") || publishesNoPorts(node))
        return {};
    return stringAt(objectsAt(node->json, "status.addresses").value(0), "address");
}

/// Empty if the Service can have its ports. One that has addresses keeps them.
QString balancerObstacle(const State &state, const Object &service)
{
    for (const QJsonObject &port : objectsAt(service.json, "spec.ports")) {
        const qint64 number = integerAt(port, "port");
        if (isReservedOnNodes(number))
            return QStringLiteral("port %1 is reserved on the nodes").arg(number);
    }
    const auto rank = [](const Object &each) {
        return std::tuple(
            !isConditionTrue(each.json, kBalancerCondition),
            stringAt(each.json, "metadata.creationTimestamp"), each.key);
    };
    const QSet<QString> ports = servicePortsOf(service.json);
    for (const auto &[key, other] : state.all(Kind::Service)) {
        if (usesNodeAddresses(other) && rank(*other) < rank(service) &&
            ports.intersects(servicePortsOf(other->json)) &&
            stringAt(findCondition(other->json, kBalancerCondition), "status") != u"False")
            return "Service " + key.ns + u'/' + key.name + " has the same port";
    }
    return {};
}

QJsonArray balancerAddresses(const Input &input, const Object &service)
{
    const bool isLocal = stringAt(service.json, "spec.externalTrafficPolicy") == u"Local";
    QSet<QString> serving;
    for (const auto &slice : input.index.slicesOf(service.key)) {
        for (const QJsonObject &endpoint : objectsAt(slice.second.object->json, "endpoints")) {
            if (boolAt(endpoint, "conditions.serving", true))
                serving.insert(stringAt(endpoint, "nodeName"));
        }
    }
    QJsonArray addresses;
    for (const auto &[key, node] : input.state.all(Kind::Node)) {
        if (addresses.size() == kMaxBalancerAddresses || (isLocal && !serving.contains(key.name)))
            continue;
        if (const QString address = balancerAddressOf(node); !address.isEmpty())
            addresses.append(QJsonObject{{"ip", address}, {"ipMode", "VIP"}});
    }
    return addresses;
}

} // namespace

void reconcileLoadBalancer(const Input &input, Plan &plan)
{
    QJsonObject json = plan.subject->json;
    if (wantsPoolAddress(poolModeOf(input.state), json))
        return;
    if (usesNodeAddresses(plan.subject)) {
        const QString obstacle = balancerObstacle(input.state, *plan.subject);
        const bool isFree = obstacle.isEmpty();
        setOrOmit(
            json, "status.loadBalancer.ingress",
            isFree ? balancerAddresses(input, *plan.subject) : QJsonArray());
        setCondition(
            json,
            makeCondition(
                kBalancerCondition, isFree ? "True" : "False", isFree ? "PortsFree" : "PortInUse",
                obstacle),
            input.nowMs);
    } else if (!findCondition(json, kBalancerCondition).isEmpty()) {
        removeAt(json, "status.loadBalancer.ingress");
        removeCondition(json, kBalancerCondition);
    }
    plan.update(plan.subject, json);
}

void addLoadBalancerWork(const State &state, const Change &change, std::vector<Work> &work)
{
    const Object &object = change.object();
    if (change.kind() == Kind::EndpointSlice)
        work.push_back(
            {Controller::LoadBalancer,
             {Kind::Service, object.key.ns, object.labels.value("kubernetes.io/service-name")}});
    // A leader's first pass has no revision, and visits every Service anyway.
    const bool affectsAll =
        change.revision != 0 &&
        (change.kind() == Kind::Node
             ? balancerAddressOf(change.before) != balancerAddressOf(change.after)
             : object.key == systemNamespaceKey() ||
                   (change.kind() == Kind::Service && usesNodeAddresses(change.before)));
    if (!affectsAll)
        return;
    for (const auto &[key, service] : state.all(Kind::Service)) {
        if (usesNodeAddresses(service))
            work.push_back({Controller::LoadBalancer, key});
    }
}

} // namespace qd::kube::controllers
