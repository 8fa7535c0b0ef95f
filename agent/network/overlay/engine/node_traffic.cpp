// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/node_traffic.h"

#include "shared/protocol/api/methods/mesh.h"

#include <QRegularExpression>

namespace qd::network {
namespace {

QString portSet(const QList<quint16> &ports)
{
    QStringList numbers;
    for (const quint16 port : ports)
        numbers << QString::number(port);
    numbers.removeDuplicates();
    return "{ " + numbers.join(u',') + " }";
}

QStringList markRequests(const NetworkConfig &config, const NodeTraffic &traffic)
{
    QStringList peers;
    for (const Ipv4 peer : traffic.peers)
        peers << formatIpv4(peer);
    peers.removeDuplicates();
    const QString toPeer = "ip daddr { " + peers.join(u',') + " } ";
    const QString mark = " meta mark set " + QString::number(kNodeTrafficMark);
    const QList<quint16> tunnels{
        config.listenPort, config.port, api::kMeshPort, api::kMeshReportPort};

    // A ping stays on the LAN, but an ICMP error quotes the data of its packet.
    return {
        "tcp dport " + portSet(traffic.directPorts) + " accept",
        "udp dport " + portSet(tunnels) + " accept",
        "udp sport " + QString::number(config.listenPort) + " accept",
        toPeer + "meta l4proto { tcp, udp, sctp }" + mark, toPeer + "ct state related" + mark};
}

} // namespace

NodeTrafficRules nodeTrafficRules(const NetworkConfig &config, const NodeTraffic &traffic)
{
    if (!config.receives(Backend::WireGuard) || traffic.peers.isEmpty())
        return {};
    const QString mark = QString::number(kNodeTrafficMark);
    const QString device = u'"' + kWireGuardDevice + u'"';
    const QString address = formatIpv4(traffic.address);
    NodeTrafficRules rules;

    rules.marking = {
        "ct direction reply ct mark " + mark + " meta mark set " + mark,
        "ct direction reply accept"};
    if (config.tunnelsNodes())
        rules.marking += markRequests(config, traffic);

    // What the node only routes for another machine must not get the node's address.
    rules.arriving << "iifname " + device + " ip saddr != " + config.network.text() +
                          " ct direction original ct mark set " + mark;
    for (const char *match :
         {R"(iifname "qd0")", R"(iifname "docker0")", R"(iifname "br-*")", "ct status dnat"})
        rules.arriving << QString(match) + " goto " + kMarkingChain;
    rules.sourceNat << "meta mark " + mark + " snat to " + address;

    // Without the tunnel, the packet would take the main table's route. And a socket has chosen its
    // segment size by that route.
    rules.leaving = {
        "meta mark " + mark + " oifname != " + device + " counter drop",
        "meta mark " + mark + " tcp flags & (syn | rst) == syn tcp option maxseg size set rt mtu"};

    if (traffic.publicIp != traffic.address) { // the tunnel bypasses the router that does this
        const QString outside = formatIpv4(traffic.publicIp);
        rules.beforeTracking << "iifname " + device + " ip daddr " + outside + " ip daddr set " +
                                    address;
        rules.leaving << "oifname " + device + " ip saddr " + address + " ip saddr set " + outside;
    }
    return rules;
}

bool admitsOnlyOnUplink(QString rules, const QString &uplink)
{
    static const QRegularExpression notInput(
        R"((?ms)^table \w+ quarterdeck.*?^\}|^\tchain \S*(?i:forward).*?^\t\})"
        R"(|^-A \S*(?i:forward).*?$)");
    rules.remove(notInput);
    // firewalld gives an interface without a zone the zone "public".
    const QRegularExpression accepts(
        R"((?<!! )(-i |iif(name)? (\{[^}]*)?"))" + QRegularExpression::escape(uplink) +
        R"([ "].*(accept|ACCEPT|filter_IN_(?!public)))");
    return rules.contains(accepts) && !rules.contains(kWireGuardDevice);
}

} // namespace qd::network
