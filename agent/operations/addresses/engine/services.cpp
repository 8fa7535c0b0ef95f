// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/engine/services.h"

#include "agent/kube/scheduling/engine/sites.h"
#include "agent/network/overlay/engine/json_object.h"

#include <QSet>

namespace qd::addresses {
namespace {

using kube::Kind;
using kube::stringAt;

/// Longer than any pool's name or address.
constexpr qsizetype kMaxStoredRequestLength = 64;

/// The machine ID; empty if the node takes no traffic.
QString candidateIdOf(const kube::ObjectPtr &node)
{
    if (!node || !kube::isConditionTrue(node->json, "Ready") ||
        node->labels.contains("node.kubernetes.io/exclude-from-external-load-balancers"))
        return {};
    return stringAt(node->json, "status.nodeInfo.machineID");
}

kube::Key serviceKeyOf(const kube::Object &slice)
{
    return {Kind::Service, slice.key.ns, slice.labels.value("kubernetes.io/service-name")};
}

bool hasLocalPolicy(const kube::ObjectPtr &service)
{
    return service && stringAt(service->json, "spec.externalTrafficPolicy") == u"Local";
}

/// The nodes with a ready endpoint or, if there is none, with one that serves while it terminates.
QSet<QString> nodesWithEndpoints(const kube::State &state, const kube::Key &service)
{
    QSet<QString> ready;
    QSet<QString> serving;
    for (const kube::ObjectPtr &slice : state.inNamespace(Kind::EndpointSlice, service.ns)) {
        if (serviceKeyOf(*slice) != service)
            continue;
        for (const QJsonObject &endpoint : kube::objectsAt(slice->json, "endpoints")) {
            if (kube::boolAt(endpoint, "conditions.ready", true))
                ready.insert(stringAt(endpoint, "nodeName"));
            else if (kube::boolAt(endpoint, "conditions.serving"))
                serving.insert(stringAt(endpoint, "nodeName"));
        }
    }
    return ready.isEmpty() ? serving : ready;
}

QStringList candidatesOf(const kube::State &state, const kube::ObjectPtr &service)
{
    const bool isLocal = hasLocalPolicy(service);
    const QSet<QString> local = isLocal ? nodesWithEndpoints(state, service->key) : QSet<QString>();
    QStringList ids;
    for (const auto &[key, node] : state.all(Kind::Node)) {
        if (ids.size() == kMaxCandidates)
            break;
        if (isLocal && !local.contains(key.name))
            continue;
        if (const QString id = candidateIdOf(node); !id.isEmpty())
            ids.append(id);
    }
    return ids;
}

void dropCondition(QJsonObject &service, const QString &type)
{
    QJsonArray kept;
    for (const QJsonObject &condition : kube::objectsAt(service, "status.conditions")) {
        if (stringAt(condition, "type") != type)
            kept.append(condition);
    }
    kube::setAt(
        service, "status.conditions",
        kept.isEmpty() ? QJsonValue(QJsonValue::Undefined) : QJsonValue(kept));
}

} // namespace

QString ownerOf(const kube::Key &service)
{
    return "service/" + service.ns + u'/' + service.name;
}

bool concernsAddresses(const kube::State &state, const kube::Change &change)
{
    const auto isBalancer = [](const kube::ObjectPtr &each) {
        return each && stringAt(each->json, "spec.type") == u"LoadBalancer";
    };
    const auto siteOf = [](const kube::ObjectPtr &node) {
        return node ? node->labels.value(kube::scheduling::kFoundSiteLabel) : QString();
    };
    if (change.kind() == Kind::Service)
        return isBalancer(change.before) || isBalancer(change.after);
    if (change.kind() == Kind::Node)
        return candidateIdOf(change.before) != candidateIdOf(change.after) ||
               siteOf(change.before) != siteOf(change.after);
    if (change.kind() == Kind::EndpointSlice)
        return hasLocalPolicy(state.find(serviceKeyOf(change.object())));
    return change.object().key == kube::systemNamespaceKey();
}

QList<Allocation> serviceRequests(const kube::State &state, const Table &table)
{
    const QString mode = table.mode();
    QList<Allocation> requests;
    for (const auto &[key, service] : state.all(Kind::Service)) {
        if (!kube::wantsPoolAddress(mode, service->json))
            continue;
        const QString pool = kube::annotationOf(service->json, kube::kPoolAnnotation);
        const QString address = stringAt(service->json, "spec.loadBalancerIP");
        Allocation request{
            ownerOf(key), (address.isEmpty() ? pool : address).left(kMaxStoredRequestLength),
            candidatesOf(state, service)};
        if (!address.isEmpty() && !pool.isEmpty() && !table.pools.value(pool).contains(address))
            request.message =
                "The pool " + network::quoted(pool) + " does not contain the loadBalancerIP";
        requests.append(request);
    }
    return requests;
}

void setServiceStatus(QJsonObject &service, const Allocation *allocation, qint64 nowMs)
{
    if (!allocation) {
        if (!kube::findCondition(service, kube::kPoolCondition).isEmpty()) {
            kube::removeAt(service, "status.loadBalancer.ingress");
            dropCondition(service, kube::kPoolCondition);
        }
        return;
    }
    const bool isAssigned = !allocation->address.isEmpty();
    const QJsonObject ingress{{"ip", allocation->address}, {"ipMode", "VIP"}};
    if (isAssigned)
        kube::setAt(service, "status.loadBalancer.ingress", QJsonArray{ingress});
    else
        kube::removeAt(service, "status.loadBalancer.ingress");
    dropCondition(service, kube::kBalancerCondition);
    const QJsonObject condition = kube::makeCondition(
        kube::kPoolCondition, isAssigned ? "True" : "False", isAssigned ? "Assigned" : "NoAddress",
        allocation->message);
    kube::setCondition(service, condition, nowMs);
}

} // namespace qd::addresses
