// SPDX-License-Identifier: GPL-3.0-or-later
// Who can reach each service, by the objects that the user may read.
#include "console/client/app_methods/target.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/formats/kube/status.h"

namespace qd::applications {

using namespace kube;

namespace {

Task<QList<isolation::Member>> networkMembers(const Target *target)
{
    kubeclient::Query query;
    const auto namespaces = co_await target->client.list(resourceOf(Kind::Namespace), query);
    if (!namespaces && !hasReason(namespaces.error(), "Forbidden"))
        co_return fail(namespaces.error());
    QStringList unconfined;
    for (const QJsonObject &each : namespaces ? namespaces->items : Objects()) {
        if (sharing::isUnconfined(stringMapAt(each, "metadata.labels")))
            unconfined += stringAt(each, "metadata.name");
    }
    query.ns = namespaces ? QString() : target->ns;
    QD_CO_TRY_ASSIGN(services, co_await target->client.list(resourceOf(Kind::Service), query));
    QList<isolation::Member> members;
    for (const QJsonObject &service : services->items) {
        if (const auto member = isolation::memberOf(service))
            members.emplace_back(*member).isUnconfined = unconfined.contains(member->ns);
    }
    co_return members;
}

/// The published ports and the domains that lead to the pods of this template.
QStringList entrancesOf(const Target &target, const QJsonObject &pod)
{
    QStringList entrances;
    QStringList backends;
    for (const QJsonObject &service : target.objectsOf(u"Service")) {
        const auto selector = podSelectorOf(service);
        if (!selector || !selector->matches(stringMapAt(pod, "metadata.labels")))
            continue;
        backends += stringAt(service, "metadata.name");
        const char *field = stringAt(service, "spec.type") == u"NodePort" ? "nodePort" : "port";
        for (const QJsonObject &port : unclosedPortsOf(service)) {
            if (isolation::isPublished(service))
                entrances += u':' + QString::number(integerAt(port, field));
        }
    }
    for (const QJsonObject &port : objectsAt(objectsAt(pod, "spec.containers").value(0), "ports")) {
        if (const qint64 number = integerAt(port, "hostPort"))
            entrances += stringAt(port, "hostIP") + u':' + QString::number(number);
    }
    for (const QJsonObject &ingress : target.objectsOf(u"Ingress")) {
        for (const QJsonObject &rule : objectsAt(ingress, "spec.rules")) {
            for (const QJsonObject &path : objectsAt(rule, "http.paths")) {
                if (backends.contains(stringAt(path, "backend.service.name")))
                    entrances += rule["host"].toString("*");
            }
        }
    }
    entrances.removeDuplicates();
    return entrances;
}

struct Reach {
    QString service;
    QString state = "open"; ///< or "isolated", "internal" or "custom"
    QStringList from = {};  ///< services and applications; for "custom", the policies that decide
    QStringList entrances = {};
    QD_FIELDS(service, state, from, entrances)
};

Reach reachOf(
    const Target &target, const QJsonObject &workload, const Objects &policies,
    const QList<isolation::Member> &members)
{
    const Objects &objects = target.group.objects;
    const QString owner = networkOwnerOf(workload);
    const QJsonObject pod = podTemplateOf(objects.value(indexOfWorkload(objects, owner)));
    Reach reach{.service = serviceNameOf(workload), .entrances = entrancesOf(target, pod)};
    StringMap labels = stringMapAt(pod, "metadata.labels");
    labels.insert(isolation::kMarker, isolation::kVersion);
    QStringList custom;
    bool hasOwnEgress = false;
    for (const QJsonObject &policy : boolAt(pod, "spec.hostNetwork") ? Objects() : policies) {
        const auto selector = Selector::fromLabelSelector(objectAt(policy, "spec.podSelector"));
        if (!selector || !selector->matches(labels))
            continue;
        const QStringList types = stringsAt(policy, "spec.policyTypes");
        hasOwnEgress |= types.contains(u"Egress");
        if (isolation::isMarked(policy)) {
            reach.state = "isolated";
            if (!arrayAt(policy, "spec.ingress").isEmpty())
                reach.from += stringMapAt(policy, "metadata.annotations")
                                  .value(isolation::kClient, deploy::nameOf(policy));
        } else if (types.contains(u"Ingress")) {
            custom += deploy::nameOf(policy);
        }
    }
    if (!custom.isEmpty())
        return {reach.service, "custom", custom, reach.entrances};
    const auto own = std::ranges::find_if(
        members, [&](const auto &each) { return each.ns == target.ns && each.service == owner; });
    if (reach.state == u"open" || own == members.end() ||
        boolAt(composepod::optionsOf(pod), "noNetwork"))
        return reach;
    if (!hasOwnEgress && isolation::isInternal(*own, members))
        reach.state = "internal";
    for (const isolation::Member &other : members) {
        const QString key = other.ns + u'/' + other.application;
        if (&other != &*own && isolation::admits(*own, other))
            reach.from += key == target.key() ? other.service : QString(key + u':' + other.service);
    }
    return reach;
}

} // namespace

QString networkOwnerOf(const QJsonObject &workload)
{
    const QJsonObject options = composepod::optionsOf(podTemplateOf(workload));
    return options["networkOf"].toString(serviceNameOf(workload));
}

Task<QJsonArray> reachRows(const Target *target, Objects workloads)
{
    const kubeclient::Query query{target->ns};
    const auto policies = co_await target->client.list(resourceOf(Kind::NetworkPolicy), query);
    if (!policies && QList{403, 404}.contains(httpCodeOf(policies.error())))
        co_return QJsonArray();
    QD_CO_TRY(policies);
    Result<QList<isolation::Member>> members;
    if (std::ranges::any_of(policies->items, isolation::isMarked))
        members = co_await networkMembers(target);
    QD_CO_TRY(members);
    QJsonArray rows;
    for (const QJsonObject &workload : std::as_const(workloads))
        rows += api::toMap(reachOf(*target, workload, policies->items, *members)).toJsonObject();
    co_return rows;
}

} // namespace qd::applications
