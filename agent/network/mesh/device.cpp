// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/device.h"

#include "agent/network/firewall/iptables.h"
#include "agent/network/mesh/engine/table.h"
#include "agent/network/overlay/driver/wireguard.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"

#include <QNetworkAddressEntry>
#include <QRegularExpression>
#include <ifaddrs.h>
#include <net/if.h>

namespace qd::mesh {
namespace {

using network::Netlink;
using network::Route;

constexpr quint8 kMeshRouteProtocol = 115;

Result<void> syncMeshAddresses(Netlink &netlink, int device, Ipv4 address)
{
    QList<network::Address> missing{
        {device, {address, networkOf(address).length}, api::kMeshDevice},
        {device, {linkAddress(address), 32}, api::kMeshDevice}};
    QD_TRY_ASSIGN(present, netlink.addresses());
    for (const network::Address &each : *present) {
        if (each.link == device && !missing.removeOne(each))
            QD_TRY(netlink.remove(each));
    }
    for (const network::Address &each : std::as_const(missing))
        QD_TRY(netlink.add(each));
    return {};
}

/// Gives the routes to each peer and its pods the MTU of its path. Returns the pods' routes.
Result<QMap<Subnet, Ipv4>> syncMeshRoutes(int device, const QList<PeerPlan> &peers)
{
    QMap<Ipv4, int> mtus;
    QList<Route> missing;
    for (const PeerPlan &peer : peers) {
        mtus.insert(peer.address, peer.mtu);
        missing.append({{peer.address, 32}, 0, device, false, kMeshRouteProtocol, peer.mtu});
    }
    QD_TRY_ASSIGN(netlink, Netlink::open());
    QD_TRY_ASSIGN(routes, (*netlink)->routes());
    QMap<Subnet, Ipv4> pods;
    for (Route route : *routes) {
        if (route.link != device || missing.removeOne(route))
            continue;
        if (route.protocol == kMeshRouteProtocol && !mtus.contains(route.destination.address))
            QD_TRY((*netlink)->remove(route));
        if (route.protocol != network::kRouteProtocol || !mtus.contains(route.gateway))
            continue;
        pods.insert(route.destination, route.gateway);
        if (const int mtu = mtus.value(route.gateway); std::exchange(route.mtu, mtu) != mtu)
            missing << route;
    }
    for (const Route &route : std::as_const(missing))
        QD_TRY((*netlink)->add(route));
    return pods;
}

Result<Ipv4> routeVisitors(int device, const DeviceDump &dump, const DevicePlan &plan)
{
    const auto entry = std::ranges::find_if(plan.peers, &PeerPlan::isEntry);
    if (entry == plan.peers.end() || !carriesVisitors(dump, plan, *entry))
        return 0;
    QD_TRY_ASSIGN(netlink, Netlink::open());
    QD_TRY_ASSIGN(routes, (*netlink)->routes());
    // The loose reverse path filter overrides a strict one, but still needs a route to the visitor.
    if (std::ranges::count(*routes, Subnet{0, 0}, &Route::destination) == 0)
        return 0;
    const QString filter = QString("/proc/sys/net/ipv4/conf/%1/rp_filter").arg(api::kMeshDevice);
    if (readOrEmpty(filter, 1) != "2" && !writeKernelFile(filter, "2"))
        return errnoFailure("Cannot write " + filter);
    const Route back{{0, 0}, 0, device, false, kMeshRouteProtocol, entry->mtu};
    QD_TRY((*netlink)->addMarkedRoute(back, kVisitorMark));
    return entry->address;
}

} // namespace

QStringList localAddresses()
{
    static const QRegularExpression inner(
        R"(\A(qd[-0:]|flannel|docker|br-[0-9a-f]{12}|veth|cali|cni|podman|virbr|lxcbr))");
    ifaddrs *first = nullptr;
    if (getifaddrs(&first) != 0)
        return {};
    const std::unique_ptr<ifaddrs, void (*)(ifaddrs *)> owner(first, freeifaddrs);
    QStringList addresses;
    for (const ifaddrs *each = first; each; each = each->ifa_next) {
        if (!each->ifa_addr || !each->ifa_netmask || QString(each->ifa_name).contains(inner) ||
            (each->ifa_flags & (IFF_UP | IFF_LOOPBACK)) != IFF_UP)
            continue;
        QNetworkAddressEntry entry;
        entry.setIp(QHostAddress(each->ifa_addr));
        entry.setNetmask(QHostAddress(each->ifa_netmask));
        // A VPN's subnet is not a LAN. ZeroTier's interfaces look like Ethernet.
        if ((each->ifa_flags & IFF_POINTOPOINT) != 0 || QString(each->ifa_name).startsWith(u"zt"))
            entry.setPrefixLength(each->ifa_addr->sa_family == AF_INET ? 32 : 128);
        if (entry.ip().isGlobal() && entry.prefixLength() > 0)
            addresses << entry.ip().toString() + u'/' + QString::number(entry.prefixLength());
    }
    return addresses.mid(0, kMaxAddresses);
}

Result<int> ensureDevice(Ipv4 address)
{
    QD_TRY_ASSIGN(netlink, Netlink::open());
    if (if_nametoindex(api::kMeshDevice) == 0)
        QD_TRY(network::WireGuard::createDevice(**netlink, api::kMeshDevice));
    const network::Link wanted{
        .index = int(if_nametoindex(api::kMeshDevice)),
        .name = api::kMeshDevice,
        .alias = "Quarterdeck mesh",
        .mtu = kDeviceMtu,
        .isUp = true};
    QD_TRY_ASSIGN(links, (*netlink)->links());
    if (!links->contains(wanted))
        QD_TRY((*netlink)->configure(wanted));
    QD_TRY(syncMeshAddresses(**netlink, wanted.index, address));
    return wanted.index;
}

Result<DeviceReport>
syncDevice(const DevicePlan &plan, const QString &keyFile, const QString &publicKey)
{
    QD_TRY_ASSIGN(device, ensureDevice(plan.address));
    QD_TRY(network::enableForwarding());
    QD_TRY_ASSIGN(pods, syncMeshRoutes(*device, plan.peers));
    QD_TRY_ASSIGN(text, network::runWg({"show", api::kMeshDevice, "dump"}));
    const DeviceDump dump = parseDump(*text);
    const QStringList set{"set", api::kMeshDevice};
    if (dump.publicKey != publicKey || dump.port != api::kMeshPort) {
        // AppArmor may keep wg from reading files outside /etc/wireguard.
        QD_TRY_ASSIGN(key, readTextFile(keyFile, kMaxConfigFileBytes));
        const QStringList words{
            "listen-port", QString::number(api::kMeshPort), "private-key", "/dev/stdin"};
        QD_TRY(network::runWg(set + words, *key));
    }
    QMap<Subnet, Ipv4> allowedPods = plan.expectedPods;
    allowedPods.insert(*pods);
    if (const QStringList words = peerChanges(dump, plan, allowedPods); !words.isEmpty())
        QD_TRY(network::runWg(set + words));
    DeviceReport report{{}, pods->keys(), localAddresses(), routeVisitors(*device, dump, plan)};
    for (const PeerPlan &peer : plan.peers)
        report.endpoints.insert(peer.address, dump.peers.value(peer.publicKey).endpoint);
    return report;
}

Result<void> removeDevice()
{
    const network::Link link{.index = int(if_nametoindex(api::kMeshDevice))};
    if (link.index == 0)
        return {};
    QD_TRY_ASSIGN(netlink, Netlink::open());
    QD_TRY((*netlink)->removeMarkRule(kVisitorMark));
    return (*netlink)->remove(link);
}

Result<int> limitToPaths(int mtu)
{
    QD_TRY_ASSIGN(netlink, Netlink::open());
    QD_TRY_ASSIGN(routes, (*netlink)->routes());
    for (const Route &route : *routes) {
        if (route.protocol == kMeshRouteProtocol && route.mtu > 0)
            mtu = std::min(mtu, route.mtu);
    }
    return mtu;
}

} // namespace qd::mesh
