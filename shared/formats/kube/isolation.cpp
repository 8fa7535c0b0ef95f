// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/isolation.h"

#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/drill.h"

namespace qd::kube::isolation {

std::optional<Member> memberOf(const QJsonObject &service)
{
    const StringMap selector = stringMapAt(service, "spec.selector");
    Member member{
        stringAt(service, "metadata.namespace"), selector["app.kubernetes.io/instance"],
        selector["app.kubernetes.io/component"]};
    if (stringAt(service, "spec.clusterIP") != u"None" || drill::isNamespace(member.ns) ||
        member.service != stringAt(service, "metadata.name"))
        return std::nullopt;
    const QString given = annotationOf(service, sharing::kNetworks);
    member.networks = given.isEmpty() ? QStringList(member.ns + "-default")
                                      : sharing::objectIn(given).keys().mid(0, kMaxNetworks);
    member.internal = annotationOf(service, kInternal).split(u',').mid(0, kMaxNetworks);
    return member;
}

bool admits(const Member &server, const Member &client)
{
    // Anyone can name any network, so a confined user's choice counts only in that namespace.
    if (client.ns != server.ns && !client.isUnconfined)
        return false;
    const bool isReplica = client.ns == server.ns && client.application == server.application &&
                           client.service == server.service;
    return isReplica || std::ranges::any_of(server.networks, [&client](const QString &network) {
               return client.networks.contains(network);
           });
}

bool isInternal(const Member &member, const QList<Member> &all)
{
    QStringList open = member.networks;
    open.removeIf([&](const QString &network) {
        return member.internal.contains(network) ||
               std::ranges::any_of(all, [&](const Member &other) {
                   return other.internal.contains(network) && admits(member, other);
               });
    });
    return open.isEmpty() && !member.networks.isEmpty();
}

bool isPublished(const QJsonObject &service)
{
    const QString type = stringAt(service, "spec.type");
    return type == u"LoadBalancer" || type == u"NodePort" ||
           !arrayAt(service, "spec.externalIPs").isEmpty();
}

bool isMarked(const QJsonObject &object)
{
    return stringAt(object, "kind") == u"NetworkPolicy" &&
           stringMapAt(object, "spec.podSelector.matchLabels").value(kMarker) == kVersion;
}

} // namespace qd::kube::isolation
