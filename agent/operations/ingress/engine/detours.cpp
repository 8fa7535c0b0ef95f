// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/detours.h"

#include "agent/kube/core/service_endpoints.h"
#include "agent/operations/ingress/engine/table.h"
#include "shared/base/invalid.h"

#include <QHostAddress>

namespace qd::ingress {
namespace {

/// Only endpoints that were written by hand, which a confined user may not do.
QStringList outsideServersOf(const kube::State &state, const kube::Object &service)
{
    QStringList servers;
    if (!kube::objectAt(service.json, "spec.selector").isEmpty())
        return servers;
    for (const QJsonObject &port : kube::objectsAt(service.json, "spec.ports")) {
        const auto ready = kube::readyEndpoints(state, service.key, kube::stringAt(port, "name"));
        for (const kube::ReadyEndpoint &endpoint : ready.value_or(QList<kube::ReadyEndpoint>())) {
            const QString server = endpoint.address + u':' + QString::number(endpoint.port);
            if (endpoint.node.isEmpty() && isServerAddress(server) &&
                QHostAddress(endpoint.address).isGlobal())
                servers << server;
        }
    }
    return servers;
}

/// Empty if the server is on no node's LAN. Two homes often have the same range, and a guess
/// would send requests to a stranger's device.
Result<QStringList>
gatewaysOf(const QString &server, const QString &via, const QList<api::MeshMember> &members)
{
    const auto contains = [ip = QHostAddress(server.section(u':', 0, 0))](const QString &range) {
        return ip.isInSubnet(QHostAddress::parseSubnet(range));
    };
    QStringList addresses;
    QSet<QString> sites;
    for (const api::MeshMember &member : members) {
        const bool isGateway = via.isEmpty() ? std::ranges::any_of(member.local, contains)
                                             : via.split(u',').contains(member.name);
        if (isGateway && isServerAddress(member.address + ":1")) {
            addresses << member.address;
            sites += member.site;
        }
    }
    if (via.isEmpty() && sites.size() > 1)
        return invalid(
            "Several sites have the network of " + server +
            "; name its nodes with --via or the annotation " + kViaAnnotation);
    QD_TRY(require(
        via.isEmpty() || !addresses.isEmpty(),
        "The nodes that lead to " + server + " are not in the cluster"));
    return addresses;
}

} // namespace

Detours planDetours(
    const kube::State &state, const QList<api::MeshMember> &members, const QString &ownAddress)
{
    Detours detours;
    if (members.isEmpty())
        return detours;
    for (const auto &[key, service] : state.all(kube::Kind::Service)) {
        for (const QString &server : outsideServersOf(state, *service)) {
            const auto gateways =
                gatewaysOf(server, kube::annotationOf(service->json, kViaAnnotation), members);
            if (gateways && gateways->contains(ownAddress))
                detours.relayed += server;
            else if (!gateways || !gateways->isEmpty())
                detours.gateways[{key, server}] = gateways;
        }
    }
    return detours;
}

} // namespace qd::ingress
