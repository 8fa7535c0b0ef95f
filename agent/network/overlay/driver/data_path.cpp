// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/data_path.h"

#include "agent/network/overlay/engine/json_object.h"
#include "agent/network/overlay/engine/node_traffic.h"
#include "agent/network/overlay/engine/visitors.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/methods/mesh.h"

#include <net/if.h>
#include <set>

namespace qd::network {
namespace {

/// Marks the overlay's devices, and the address that host-gw puts on the loopback interface.
constexpr QLatin1String kDeviceAlias("Quarterdeck overlay");
constexpr QLatin1String kLoopbackLabel("lo:flannel");
/// That of vxlan on Ethernet, so that moving onto the mesh changes nothing for containers.
constexpr int kContainerMtuOnMesh = 1450;

template <class Item, class Predicate>
std::optional<Item> firstWhere(const QList<Item> &items, Predicate matches)
{
    const auto found = std::find_if(items.begin(), items.end(), matches);
    return found == items.end() ? std::nullopt : std::optional(*found);
}

Result<std::optional<Link>> findLink(Netlink &netlink, const QString &name)
{
    return netlink.links().map([&name](const QList<Link> &links) {
        return firstWhere(links, [&name](const Link &link) { return link.name == name; });
    });
}

/// The node's own address in the overlay, which also answers probes, is its subnet's first.
std::optional<Address> overlayAddress(const Assignment &assignment, const Link &device)
{
    const NetworkConfig &config = assignment.config;
    if (config.backend == Backend::Alloc)
        return std::nullopt;
    const int length = config.backend == Backend::Udp ? config.network.length : 32;
    const Subnet address{assignment.subnet.address, length};
    constexpr int loopbackIndex = 1;
    if (config.backend == Backend::HostGateway)
        return Address{loopbackIndex, address, kLoopbackLabel};
    return Address{device.index, address, device.name};
}

Result<void> syncAddress(Netlink &netlink, int device, const std::optional<Address> &wanted)
{
    QD_TRY_ASSIGN(addresses, netlink.addresses());
    for (const Address &address : *addresses) {
        if ((address.link != device && address.label != kLoopbackLabel) || address == wanted)
            continue;
        if (const auto removed = netlink.remove(address); !removed)
            return fail(
                removed.error().during("Cannot remove the address " + address.address.text()));
    }
    if (!wanted || addresses->contains(*wanted))
        return {};
    return netlink.add(*wanted).map_error([text = wanted->address.text()](const Error &error) {
        return error.during("Cannot add the address " + text);
    });
}

Result<void> syncNeighbours(
    Netlink &netlink, Neighbour::Table table, int device, const QList<Peer> &peers,
    DataPathState &state)
{
    auto surplus = netlink.neighbours(table, device);
    QD_TRY(surplus);
    QMap<Subnet, Neighbour> missing;
    QList<Neighbour> seen;
    for (const Peer &peer : peers) {
        const bool isArp = table == Neighbour::Table::Arp;
        const Neighbour wanted{
            table, device, isArp ? peer.subnet.address : peer.holder.publicIp, peer.holder.vtepMac};
        // Two leases may claim one entry. The first wins, or each pass would swap them.
        const auto sameKey = [&](const Neighbour &other) {
            return isArp ? other.address == wanted.address : other.mac == wanted.mac;
        };
        if (const auto other = firstWhere(seen, sameKey)) {
            if (*other != wanted)
                state.peerErrors.insert(peer.subnet, "it conflicts with another lease");
            continue;
        }
        seen.append(wanted);
        if (!surplus->removeOne(wanted))
            missing.insert(peer.subnet, wanted);
    }
    for (const Neighbour &neighbour : std::as_const(*surplus)) {
        if (const auto removed = netlink.remove(neighbour); !removed)
            return fail(removed.error().during(QStringLiteral("Cannot remove a neighbour entry")));
    }
    for (auto it = missing.cbegin(); it != missing.cend(); ++it) {
        if (const auto added = netlink.add(*it); !added)
            state.peerErrors.insert(it.key(), added.error().text());
    }
    return {};
}

QList<Route> plannedRoutes(const Plan &plan, int device)
{
    const NetworkConfig &config = plan.assignment.config;
    if (config.backend == Backend::Udp)
        return {{config.network, 0, device}};
    QList<Route> routes;
    const int meshDevice = plan.mesh ? int(if_nametoindex(api::kMeshDevice)) : 0;
    for (const Peer &peer : plan.assignment.peers) {
        const Ipv4 meshGateway =
            plan.mesh ? plan.mesh->gateway(plan.uplink.address, peer.holder.publicIp) : 0;
        if (meshGateway != 0)
            routes.append({peer.subnet, meshGateway, meshDevice});
        else if (config.backend == Backend::Vxlan)
            routes.append({peer.subnet, peer.subnet.address, device, true});
        else if (config.backend == Backend::WireGuard)
            routes.append({peer.subnet, 0, device});
        else if (config.backend == Backend::HostGateway)
            routes.append({peer.subnet, peer.holder.publicIp, plan.uplink.index});
    }
    return routes;
}

Result<void> syncRoutes(Netlink &netlink, const QList<Route> &planned, DataPathState &state)
{
    QD_TRY_ASSIGN(routes, netlink.routes());
    std::set<Route> missing(planned.begin(), planned.end());
    for (Route route : *routes) {
        route.mtu = 0; // the mesh sets it
        if (route.protocol != kRouteProtocol || missing.erase(route) != 0)
            continue;
        // A route that changes is replaced below, without a gap.
        const auto next = missing.lower_bound({route.destination});
        if (next != missing.end() && next->destination == route.destination &&
            next->link != route.link)
            continue;
        if (const auto removed = netlink.remove(route); !removed)
            return fail(
                removed.error().during("Cannot remove the route to " + route.destination.text()));
    }
    for (const Route &route : missing) {
        if (const auto added = netlink.add(route); !added) {
            const bool isDirect = route.gateway != 0 && !route.isOnLink;
            state.peerErrors.insert(
                route.destination,
                added.error().text() +
                    (isDirect ? " (host-gw needs all nodes on one layer 2 network)" : ""));
        }
    }
    return {};
}

/// The main table keeps its routes to the peers, which a strict reverse path filter would insist
/// on.
Result<void> routeNodeTraffic(Netlink &netlink, int device)
{
    const QString filter = "/proc/sys/net/ipv4/conf/" + kWireGuardDevice + "/rp_filter";
    if (readOrEmpty(filter, 1) != "2" && !writeKernelFile(filter, "2"))
        return errnoFailure("Cannot write " + filter);
    const auto added = netlink.addMarkedRoute({{0, 0}, 0, device}, kNodeTrafficMark);
    return added ? added : fail(added.error().during("Cannot route the nodes' traffic"));
}

Result<Address> uplinkAddress(Netlink &netlink, const QString &interface, const QString &nodeIp)
{
    QD_TRY_ASSIGN(addresses, netlink.addresses());
    const auto wanted = parseIpv4(interface.isEmpty() ? nodeIp : interface);
    const auto named = firstWhere(*addresses, [&](const Address &each) {
        return wanted ? each.address.address == *wanted : each.label == interface;
    });
    if (named)
        return *named;
    if (!interface.isEmpty()) {
        return fail(
            code::notFound,
            "FLANNELD_IFACE " + quoted(interface) + " matches no interface with an IPv4 address");
    }
    QD_TRY_ASSIGN(routes, netlink.routes());
    for (const Route &route : *routes) {
        const auto isOnLink = [&route](const Address &each) { return each.link == route.link; };
        if (const auto first =
                route.destination.length == 0 ? firstWhere(*addresses, isOnLink) : std::nullopt)
            return *first;
    }
    return fail(
        code::notFound, "No interface has the node's address " + quoted(nodeIp) +
                            ", and there is no default route. Set --node-ip or FLANNELD_IFACE");
}

} // namespace

Result<Uplink> findUplink(Netlink &netlink, const FlannelOptions &options, const QString &nodeIp)
{
    const auto address = uplinkAddress(netlink, options.interface, nodeIp);
    const auto links = netlink.links();
    if (!address || !links)
        return fail(address ? links.error() : address.error());
    const auto link =
        firstWhere(*links, [&address](const Link &each) { return each.index == address->link; });
    const Ipv4 local = address->address.address;
    if (!link || link->isLoopback) {
        return fail(
            code::badInput, "The overlay cannot use the loopback address " + formatIpv4(local) +
                                ". Set --node-ip or FLANNELD_IFACE");
    }
    // A node address that no interface has is a public one, which NAT maps to this node.
    const Ipv4 implied = options.interface.isEmpty() ? parseIpv4(nodeIp).value_or(0) : 0;
    const bool isUsable = implied != 0 && implied >> 24 != 127;
    const Ipv4 publicIp = options.publicIp != 0 ? options.publicIp : isUsable ? implied : local;
    return Uplink{link->index, link->name, link->mtu, local, publicIp};
}

LocalNetwork Plan::local() const
{
    const NetworkConfig &config = assignment.config;
    LocalNetwork local{config.network, assignment.subnet, kContainerMtuOnMesh, masquerade};
    if (mesh)
        local.mesh = mesh->network;
    if (!isOnMesh()) {
        local.mtu = uplink.mtu - config.overheadBytes();
        local.sealedUplink = config.backend == Backend::WireGuard ? uplink.name : QString();
    }
    return local;
}

Result<void> DataPath::removeDevicesExcept(Netlink &netlink, const QStringList &names)
{
    QD_TRY_ASSIGN(links, netlink.links());
    for (const Link &link : *links) {
        if (link.alias != kDeviceAlias || names.contains(link.name))
            continue;
        if (const auto removed = netlink.remove(link); !removed)
            return fail(removed.error().during("Cannot remove " + link.name));
        if (link.name == kWireGuardDevice)
            QD_TRY(netlink.removeMarkRule(kNodeTrafficMark));
    }
    return {};
}

Result<Link> DataPath::ensureDevice(Netlink &netlink, const Plan &plan, Backend backend)
{
    const NetworkConfig &config = plan.assignment.config;
    const QString name = config.deviceOf(backend);
    QD_TRY_ASSIGN(existing, findLink(netlink, name));
    std::optional<Link> link = *existing;
    const VxlanSettings vxlan{config.vni, config.port, plan.uplink.address, plan.uplink.index};
    if (backend == Backend::Udp && (!link || !m_tunnel || m_tunnel->port() != config.port)) {
        m_tunnel.reset();
        auto tunnel = UdpTunnel::open(name, config.port);
        QD_TRY(tunnel);
        m_tunnel = std::move(*tunnel);
        link.reset();
    } else if (backend == Backend::WireGuard && !link) {
        QD_TRY(WireGuard::createDevice(netlink, name));
    } else if (backend == Backend::Vxlan && (!link || link->vxlan != vxlan)) {
        const auto created = (link ? netlink.remove(*link) : Result<void>()).and_then([&] {
            return netlink.addVxlan(name, vxlan, plan.vtepMac);
        });
        if (!created)
            return fail(created.error().during("Cannot create " + name));
        link.reset();
    }
    if (!link)
        link = findLink(netlink, name).value_or(std::nullopt);
    if (!link)
        return fail(code::io, name + " was removed during its setup");
    Link wanted = *link;
    wanted.alias = kDeviceAlias;
    if (backend == Backend::WireGuard) {
        wanted.mtu = plan.uplink.mtu - kWireGuardOverheadBytes;
    } else {
        wanted.mac = plan.vtepMac;
        wanted.mtu = plan.local().mtu;
    }
    wanted.isUp = true;
    if (const auto configured = wanted == *link ? Result<void>() : netlink.configure(wanted);
        !configured)
        return fail(configured.error().during("Cannot set up " + name));
    return wanted;
}

Result<int>
DataPath::prepare(Netlink &netlink, const Plan &plan, Backend backend, DataPathState &state)
{
    const Assignment &assignment = plan.assignment;
    const bool hasDevice = !assignment.config.deviceOf(backend).isEmpty();
    QD_TRY_ASSIGN(device, hasDevice ? ensureDevice(netlink, plan, backend) : Result<Link>());
    if (m_tunnel)
        m_tunnel->setRoutes(assignment.subnet, assignment.peers);
    QD_TRY(syncAddress(netlink, device->index, overlayAddress(assignment, *device)));
    if (backend == Backend::WireGuard) {
        QD_TRY(m_wireGuard.configure(device->index, assignment, state.peerErrors));
        QD_TRY(routeNodeTraffic(netlink, device->index));
    }
    for (const auto table : {Neighbour::Table::Arp, Neighbour::Table::Forwarding}) {
        if (backend == Backend::Vxlan)
            QD_TRY(syncNeighbours(netlink, table, device->index, assignment.peers, state));
    }
    return device->index;
}

Result<DataPathState> DataPath::apply(Netlink &netlink, Plan plan)
{
    NetworkConfig &config = plan.assignment.config;
    if (plan.isOnMesh()) { // all nodes are neighbours there
        config.backend = Backend::HostGateway;
        config.isSwitching = false;
    }
    if (config.backend != Backend::Udp)
        m_tunnel.reset();
    const Backend standby = config.backend == Backend::Vxlan ? Backend::WireGuard : Backend::Vxlan;
    QStringList devices{config.device()};
    if (config.isSwitching)
        devices.append(config.deviceOf(standby));
    if (!plan.isOnMesh()) // an old device may hold the port of the new one
        QD_TRY(removeDevicesExcept(netlink, devices));
    DataPathState state;
    QD_TRY_ASSIGN(device, prepare(netlink, plan, config.backend, state));
    state.device = *device;
    // Routes come last, so that no packet finds an incomplete path.
    QList<Route> routes = plannedRoutes(plan, *device);
    QD_TRY_ASSIGN(present, netlink.routes());
    if (std::ranges::count(*present, Subnet{0, 0}, &Route::destination) ==
        0) // for the node's replies
        routes.append({{kVisitorStandIn, 32}, 0, plan.uplink.index});
    QD_TRY(syncRoutes(netlink, routes, state));
    if (plan.isOnMesh())
        QD_TRY(removeDevicesExcept(netlink, devices));
    if (config.isSwitching) {
        if (const auto prepared = prepare(netlink, plan, standby, state); !prepared)
            state.standbyError =
                prepared.error().during("Cannot prepare " + backendName(standby)).text();
    }
    return state;
}

Result<void> DataPath::remove(Netlink &netlink)
{
    m_tunnel.reset();
    DataPathState unused;
    return removeDevicesExcept(netlink, {})
        .and_then([&] { return syncAddress(netlink, 0, std::nullopt); })
        .and_then([&] { return syncRoutes(netlink, {}, unused); });
}

} // namespace qd::network
