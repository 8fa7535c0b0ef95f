// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/engine/endpoints.h"

#include "shared/base/host_port.h"

#include <QHostAddress>

namespace qd::mesh {
namespace {

QHostAddress ipOfEndpoint(const QString &endpoint)
{
    return QHostAddress(parseHostPort(endpoint, 0).value_or(HostPort()).host);
}

QList<QHostAddress> ipsOf(const QStringList &local)
{
    QList<QHostAddress> ips;
    for (const QString &each : local)
        ips << QHostAddress(each.section(u'/', 0, 0));
    return ips;
}

bool isPrivateIp(const QHostAddress &ip)
{
    return ip.protocol() == QAbstractSocket::IPv4Protocol ? !network::isPublic(ip.toIPv4Address())
                                                          : ip.isUniqueLocalUnicast();
}

bool isWorthTrying(const QHostAddress &ip, const Surroundings &around)
{
    const QList<QHostAddress> own = ipsOf(around.local);
    // Hosting companies take packets for private addresses on a public interface as abuse.
    const auto canSend = [&ip](const QHostAddress &source) {
        return source.protocol() == ip.protocol() && (isPrivateIp(source) || !isPrivateIp(ip));
    };
    const auto hasIt = [&ip](const Subnet &range) { return range.contains(ip.toIPv4Address()); };
    return ip.isGlobal() && ip.scopeId().isEmpty() && !own.contains(ip) &&
           std::ranges::any_of(own, canSend) && std::ranges::none_of(around.tunnelled, hasIt);
}

} // namespace

QString endpointAt(const QString &ip)
{
    return formatHostPort(ip, api::kMeshPort);
}

bool isOnLink(const QString &endpoint, const QStringList &local)
{
    return std::ranges::any_of(local, [ip = ipOfEndpoint(endpoint)](const QString &each) {
        return ip.isInSubnet(QHostAddress::parseSubnet(each));
    });
}

bool isPrivateEndpointOf(const QString &endpoint, const Member &peer)
{
    const QHostAddress ip = ipOfEndpoint(endpoint);
    return isPrivateIp(ip) && ipsOf(peer.local).contains(ip);
}

QStringList endpointsOf(const Member &peer, const QStringList &seen, const Surroundings &around)
{
    QStringList all;
    for (const QString &host : around.hints + peer.outside) {
        for (const QString &ip : around.lookups.value(host, {host}))
            all << endpointAt(ip);
    }
    all << seen;
    for (const QHostAddress &ip : ipsOf(peer.local))
        all << endpointAt(ip.toString());

    QStringList endpoints;
    for (const QString &each : std::as_const(all)) {
        const HostPort place = parseHostPort(each, api::kMeshPort).value_or(HostPort());
        if (const QHostAddress ip(place.host); isWorthTrying(ip, around))
            endpoints << formatHostPort(ip.toString(), place.port);
    }
    endpoints.removeDuplicates();
    std::ranges::stable_partition(
        endpoints, [&around](const QString &each) { return isOnLink(each, around.local); });
    return endpoints;
}

QStringList hostsOf(const Member &peer, const QStringList &local)
{
    QStringList hosts = peer.outside;
    for (const QHostAddress &ip : ipsOf(peer.local)) {
        if (isWorthTrying(ip, {local}))
            hosts << ip.toString();
    }
    return hosts;
}

} // namespace qd::mesh
