// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/host.h"

#include "agent/containers/native/blocking.h"
#include "agent/containers/native/network_config.h"
#include "agent/network/firewall/iptables.h"
#include "agent/network/overlay/driver/netlink.h"
#include "shared/os/socket_table.h"

#include <QFile>
#include <QJsonArray>
#include <QJsonDocument>
#include <net/if.h>

namespace qd::policy {
namespace {

/// Marks this module's routes. The overlay uses 113.
constexpr quint8 kCalicoRouteProtocol = 114;

Result<void> runLine(const QString &line)
{
    return runPrograms({line.split(u' ')});
}

/// The kernel chooses the link of a route with a gateway.
QMap<Ipv4, network::Route>
plannedCalicoRoutes(const Calico &calico, const QString &host, const QList<Ipv4> &nodes)
{
    QMap<Ipv4, network::Route> routes;
    for (const Workload &workload :
         calico.hosts.contains(host) ? calico.workloads : QList<Workload>()) {
        const bool isLocal = workload.host == host;
        const Ipv4 gateway = isLocal ? 0 : calico.hosts.value(workload.host).address;
        const int link = isLocal ? int(if_nametoindex(qPrintable(workload.interface))) : 0;
        for (const Ipv4 address : workload.addresses) {
            if ((gateway != 0 || link != 0) && calico.poolOf(address) && !nodes.contains(address) &&
                (isLocal || !routes.contains(address)))
                routes[address] = {{address, 32}, gateway, link, false, kCalicoRouteProtocol};
        }
    }
    return routes;
}

} // namespace

Result<void> runPrograms(const QList<QStringList> &programs)
{
    for (const QStringList &arguments : programs) {
        if (const auto output = nativeruntime::runProgram({arguments, {}, {}}); !output)
            return fail(output.error().during(arguments.join(u' ')));
    }
    return {};
}

Result<void> removeInterfaces(const QStringList &names)
{
    for (const QString &name : names) {
        auto removed = runLine("ip link delete " + name);
        if (!removed && if_nametoindex(qPrintable(name)) != 0)
            return removed;
    }
    return {};
}

Result<QList<network::Subnet>> readLocalSubnets()
{
    const auto netlink = network::Netlink::open();
    const auto addresses = netlink.and_then([](const auto &open) { return open->addresses(); });
    if (!addresses)
        return fail(addresses.error().during("Cannot read this node's addresses"));
    QList<network::Subnet> subnets;
    for (const network::Address &each : *addresses)
        subnets.append(each.address);
    return subnets;
}

Result<bool> filterBridge()
{
    const QString bridge = QLatin1String(nativeruntime::kBridgeName);
    if (if_nametoindex(qPrintable(bridge)) == 0)
        return false;
    const QString setting = "/proc/sys/net/bridge/bridge-nf-call-iptables";
    if (!QFile::exists(setting))
        QD_TRY(runLine("modprobe br_netfilter"));
    if (!QFile::exists(setting)) // modprobe.d can disable a module without an error
        return fail(code::unsupported, "The kernel module br_netfilter is disabled; load it");
    return runLine("ip link set " + bridge + " type bridge nf_call_iptables 1 nf_call_ip6tables 1")
        .map([] { return true; });
}

Result<std::pair<int, QString>> findPort(const QString &namespacePath)
{
    Result<QByteArray> links;
    // A namespace that is gone has no port.
    ignore(os::inNetworkNamespace(namespacePath, [&] {
        links = nativeruntime::runProgram({{"ip", "-json", "link", "show", "type", "veth"}});
        return Result<void>();
    }));
    QD_TRY(links);
    // A pod with NET_ADMIN can add and rename links, but only this one leaves its namespace.
    for (const QJsonValue link : QJsonDocument::fromJson(*links).array()) {
        if (link["link_netnsid"].isDouble())
            return std::pair{link["link_index"].toInt(), link["address"].toString()};
    }
    return {};
}

Result<void> setCalicoForwarding(bool isOn)
{
    for (const char *direction : {"-i", "-o"}) {
        const QString rule =
            QStringLiteral("FORWARD %1 cali+ -m comment --comment quarterdeck-policy -j ACCEPT")
                .arg(direction);
        QD_TRY(network::setFirewallRule(rule, isOn));
    }
    return isOn ? network::enableForwarding() : Result<void>();
}

Result<void> syncCalicoRoutes(const Calico &calico, const QString &host, const QList<Ipv4> &nodes)
{
    const auto netlink = network::Netlink::open();
    const auto present = netlink.and_then([](const auto &open) { return open->routes(); });
    QD_TRY(present);
    QMap<Ipv4, network::Route> missing = plannedCalicoRoutes(calico, host, nodes);
    Result<void> outcome;
    const auto note = [&outcome](const network::Route &route, const Result<void> &changed) {
        if (!changed)
            outcome = fail(changed.error().during("Cannot route " + route.destination.text()));
    };
    for (const network::Route &route : *present) {
        if (route.protocol != kCalicoRouteProtocol)
            continue;
        const auto planned = missing.find(route.destination.address);
        if (planned == missing.end())
            note(route, (*netlink)->remove(route));
        else if (
            planned->gateway == route.gateway && (route.gateway || planned->link == route.link))
            missing.erase(planned);
    }
    for (const network::Route &route : std::as_const(missing))
        note(route, (*netlink)->add(route));
    return outcome;
}

} // namespace qd::policy
