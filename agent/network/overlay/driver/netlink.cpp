// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/netlink.h"

#include <QtEndian>
#include <net/if.h>
#include <netlink/msg.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/route/link/vxlan.h>
#include <netlink/route/route.h>
#include <netlink/route/rule.h>

#include <linux/neighbour.h>

namespace qd::network {
namespace {

template <class T, void (*release)(T *)>
using Owned = std::unique_ptr<T, std::integral_constant<decltype(release), release>>;
using NlAddress = Owned<nl_addr, nl_addr_put>;
using NlLink = Owned<rtnl_link, rtnl_link_put>;
using NlCache = Owned<nl_cache, nl_cache_free>;

NlAddress toNl(const Subnet &subnet)
{
    const Ipv4 bytes = qToBigEndian(subnet.address);
    NlAddress address(nl_addr_build(AF_INET, &bytes, sizeof bytes));
    nl_addr_set_prefixlen(address.get(), subnet.length);
    return address;
}

NlAddress toNl(const QByteArray &mac)
{
    return NlAddress(nl_addr_build(AF_LLC, mac.constData(), size_t(mac.size())));
}

Ipv4 ipv4Of(const nl_addr *address)
{
    const bool isIpv4 = address && nl_addr_get_len(address) == sizeof(Ipv4);
    return isIpv4 ? qFromBigEndian<Ipv4>(nl_addr_get_binary_addr(address)) : 0;
}

template <class Object>
QList<Object *> objectsOf(const NlCache &cache)
{
    QList<Object *> objects;
    for (nl_object *each = nl_cache_get_first(cache.get()); each; each = nl_cache_get_next(each))
        objects.append(reinterpret_cast<Object *>(each));
    return objects;
}

VxlanSettings vxlanOf(rtnl_link *link)
{
    VxlanSettings settings;
    quint32 port = 0;
    quint32 uplink = 0;
    nl_addr *local = nullptr;
    rtnl_link_vxlan_get_id(link, &settings.vni);
    rtnl_link_vxlan_get_port(link, &port);
    rtnl_link_vxlan_get_link(link, &uplink);
    rtnl_link_vxlan_get_local(link, &local);
    const NlAddress ownedLocal(local);
    settings.port = quint16(port);
    settings.uplink = int(uplink);
    settings.learning = rtnl_link_vxlan_get_learning(link) > 0;
    settings.local = ipv4Of(local);
    return settings;
}

NlLink linkWithIndex(int index)
{
    NlLink link(rtnl_link_alloc());
    rtnl_link_set_ifindex(link.get(), index);
    return link;
}

Owned<rtnl_addr, rtnl_addr_put> toNl(const Address &address)
{
    Owned<rtnl_addr, rtnl_addr_put> object(rtnl_addr_alloc());
    rtnl_addr_set_ifindex(object.get(), address.link);
    rtnl_addr_set_local(object.get(), toNl(address.address).get());
    rtnl_addr_set_label(object.get(), qPrintable(address.label));
    return object;
}

Owned<rtnl_route, rtnl_route_put> toNl(const Route &route)
{
    Owned<rtnl_route, rtnl_route_put> object(rtnl_route_alloc());
    rtnl_route_set_dst(object.get(), toNl(route.destination).get());
    rtnl_route_set_protocol(object.get(), route.protocol);
    if (route.mtu > 0)
        rtnl_route_set_metric(object.get(), RTAX_MTU, quint32(route.mtu));
    rtnl_nexthop *hop = rtnl_route_nh_alloc();
    rtnl_route_nh_set_ifindex(hop, route.link);
    if (route.gateway != 0)
        rtnl_route_nh_set_gateway(hop, toNl(Subnet{route.gateway, 32}).get());
    if (route.isOnLink)
        rtnl_route_nh_set_flags(hop, RTNH_F_ONLINK);
    rtnl_route_add_nexthop(object.get(), hop); // takes ownership
    return object;
}

Owned<rtnl_rule, rtnl_rule_put> ruleForMark(quint32 mark)
{
    constexpr quint32 kBeforeVpnRules = 115;
    Owned<rtnl_rule, rtnl_rule_put> rule(rtnl_rule_alloc());
    rtnl_rule_set_family(rule.get(), AF_INET);
    rtnl_rule_set_prio(rule.get(), kBeforeVpnRules);
    rtnl_rule_set_mark(rule.get(), mark);
    rtnl_rule_set_action(rule.get(), FR_ACT_TO_TBL);
    rtnl_rule_set_table(rule.get(), mark);
    return rule;
}

ndmsg neighbourHeader(Neighbour::Table table, int link)
{
    ndmsg header{};
    header.ndm_family = table == Neighbour::Table::Arp ? AF_INET : AF_BRIDGE;
    header.ndm_ifindex = link;
    return header;
}

int collectNeighbour(nl_msg *message, void *list)
{
    nlmsghdr *header = nlmsg_hdr(message);
    const auto *entry = static_cast<const ndmsg *>(nlmsg_data(header));
    const nlattr *address = nlmsg_find_attr(header, sizeof(ndmsg), NDA_DST);
    const nlattr *mac = nlmsg_find_attr(header, sizeof(ndmsg), NDA_LLADDR);
    if ((entry->ndm_state & NUD_PERMANENT) && address && mac && nla_len(address) == sizeof(Ipv4)) {
        static_cast<QList<Neighbour> *>(list)->append(
            {entry->ndm_family == AF_INET ? Neighbour::Table::Arp : Neighbour::Table::Forwarding,
             entry->ndm_ifindex, qFromBigEndian<Ipv4>(nla_data(address)),
             QByteArray(static_cast<const char *>(nla_data(mac)), nla_len(mac))});
    }
    return NL_OK;
}

} // namespace

Netlink::Netlink()
    : m_socket(nl_socket_alloc())
{
}

Netlink::~Netlink()
{
    nl_socket_free(m_socket);
}

Result<std::unique_ptr<Netlink>> Netlink::open()
{
    std::unique_ptr<Netlink> netlink(new Netlink);
    if (const auto connected = netlink->check(nl_connect(netlink->m_socket, NETLINK_ROUTE));
        !connected)
        return fail(connected.error().during(QStringLiteral("Cannot open a netlink socket")));
    const auto keepError = [](sockaddr_nl *, nlmsgerr *error, void *target) -> int {
        *static_cast<int *>(target) = -error->error;
        return NL_STOP;
    };
    nl_socket_modify_err_cb(netlink->m_socket, NL_CB_CUSTOM, keepError, &netlink->m_kernelError);
    return netlink;
}

Result<void> Netlink::check(int status)
{
    const int kernelError = std::exchange(m_kernelError, 0);
    if (status >= 0)
        return {};
    return fail(
        code::io,
        kernelError != 0 ? qt_error_string(kernelError) : QString::fromLatin1(nl_geterror(status)));
}

Result<QList<Link>> Netlink::links()
{
    nl_cache *raw = nullptr;
    if (const auto read = check(rtnl_link_alloc_cache(m_socket, AF_UNSPEC, &raw)); !read)
        return fail(read.error().during(QStringLiteral("Cannot list the network interfaces")));
    const NlCache cache(raw);
    QList<Link> links;
    for (rtnl_link *object : objectsOf<rtnl_link>(cache)) {
        Link &link = links.emplace_back();
        link.index = rtnl_link_get_ifindex(object);
        link.name = QString::fromUtf8(rtnl_link_get_name(object));
        link.alias = QString::fromUtf8(rtnl_link_get_ifalias(object));
        if (const nl_addr *mac = rtnl_link_get_addr(object)) {
            link.mac = QByteArray(
                static_cast<const char *>(nl_addr_get_binary_addr(mac)), nl_addr_get_len(mac));
        }
        link.mtu = int(rtnl_link_get_mtu(object));
        link.isUp = (rtnl_link_get_flags(object) & IFF_UP) != 0;
        link.isLoopback = (rtnl_link_get_flags(object) & IFF_LOOPBACK) != 0;
        if (rtnl_link_is_vxlan(object))
            link.vxlan = vxlanOf(object);
    }
    return links;
}

Result<void>
Netlink::addVxlan(const QString &name, const VxlanSettings &settings, const QByteArray &mac)
{
    const NlLink link(rtnl_link_vxlan_alloc());
    rtnl_link_set_name(link.get(), qPrintable(name));
    rtnl_link_set_addr(link.get(), toNl(mac).get());
    rtnl_link_vxlan_set_id(link.get(), settings.vni);
    rtnl_link_vxlan_set_port(link.get(), settings.port);
    rtnl_link_vxlan_set_link(link.get(), quint32(settings.uplink));
    rtnl_link_vxlan_set_local(link.get(), toNl(Subnet{settings.local, 32}).get());
    rtnl_link_vxlan_set_learning(link.get(), settings.learning);
    return check(rtnl_link_add(m_socket, link.get(), NLM_F_CREATE | NLM_F_EXCL));
}

Result<void> Netlink::addLink(const QString &name, const char *type)
{
    const NlLink link(rtnl_link_alloc());
    rtnl_link_set_name(link.get(), qPrintable(name));
    QD_TRY(check(rtnl_link_set_type(link.get(), type)));
    return check(rtnl_link_add(m_socket, link.get(), NLM_F_CREATE | NLM_F_EXCL));
}

Result<void> Netlink::configure(const Link &link)
{
    const NlLink changes(rtnl_link_alloc());
    rtnl_link_set_ifalias(changes.get(), qPrintable(link.alias));
    if (!link.mac.isEmpty())
        rtnl_link_set_addr(changes.get(), toNl(link.mac).get());
    rtnl_link_set_mtu(changes.get(), unsigned(link.mtu));
    rtnl_link_set_flags(changes.get(), IFF_UP);
    return check(rtnl_link_change(m_socket, linkWithIndex(link.index).get(), changes.get(), 0));
}

Result<void> Netlink::remove(const Link &link)
{
    return check(rtnl_link_delete(m_socket, linkWithIndex(link.index).get()));
}

Result<QList<Address>> Netlink::addresses()
{
    nl_cache *raw = nullptr;
    if (const auto read = check(rtnl_addr_alloc_cache(m_socket, &raw)); !read)
        return fail(read.error().during(QStringLiteral("Cannot list the IP addresses")));
    const NlCache cache(raw);
    QList<Address> addresses;
    for (rtnl_addr *object : objectsOf<rtnl_addr>(cache)) {
        if (rtnl_addr_get_family(object) != AF_INET)
            continue;
        addresses.append(
            {rtnl_addr_get_ifindex(object),
             {ipv4Of(rtnl_addr_get_local(object)), rtnl_addr_get_prefixlen(object)},
             QString::fromUtf8(rtnl_addr_get_label(object))});
    }
    return addresses;
}

Result<void> Netlink::add(const Address &address)
{
    return check(rtnl_addr_add(m_socket, toNl(address).get(), NLM_F_REPLACE));
}

Result<void> Netlink::addExpiring(const Address &address, quint32 seconds)
{
    const auto object = toNl(address);
    rtnl_addr_set_valid_lifetime(object.get(), seconds);
    rtnl_addr_set_preferred_lifetime(object.get(), seconds);
    return check(rtnl_addr_add(m_socket, object.get(), NLM_F_REPLACE));
}

Result<void> Netlink::remove(const Address &address)
{
    return check(rtnl_addr_delete(m_socket, toNl(address).get(), 0));
}

Result<QList<Route>> Netlink::routes()
{
    nl_cache *raw = nullptr;
    if (const auto read = check(rtnl_route_alloc_cache(m_socket, AF_INET, 0, &raw)); !read)
        return fail(read.error().during(QStringLiteral("Cannot list the routes")));
    const NlCache cache(raw);
    QList<Route> routes;
    for (rtnl_route *object : objectsOf<rtnl_route>(cache)) {
        rtnl_nexthop *hop = rtnl_route_nexthop_n(object, 0);
        if (!hop || rtnl_route_get_family(object) != AF_INET ||
            rtnl_route_get_table(object) != RT_TABLE_MAIN ||
            rtnl_route_get_type(object) != RTN_UNICAST)
            continue;
        const nl_addr *destination = rtnl_route_get_dst(object);
        quint32 mtu = 0;
        rtnl_route_get_metric(object, RTAX_MTU, &mtu);
        routes.append(
            {{ipv4Of(destination), int(nl_addr_get_prefixlen(destination))},
             ipv4Of(rtnl_route_nh_get_gateway(hop)),
             rtnl_route_nh_get_ifindex(hop),
             ((rtnl_route_nh_get_flags(hop) | rtnl_route_get_flags(object)) & RTNH_F_ONLINK) != 0,
             rtnl_route_get_protocol(object),
             int(mtu)});
    }
    return routes;
}

Result<void> Netlink::add(const Route &route)
{
    return check(rtnl_route_add(m_socket, toNl(route).get(), NLM_F_REPLACE));
}

Result<void> Netlink::remove(const Route &route)
{
    return check(rtnl_route_delete(m_socket, toNl(route).get(), 0));
}

Result<void> Netlink::addMarkedRoute(const Route &route, quint32 mark)
{
    const auto object = toNl(route);
    rtnl_route_set_table(object.get(), mark);
    QD_TRY(check(rtnl_route_add(m_socket, object.get(), NLM_F_REPLACE)));
    const int status = rtnl_rule_add(m_socket, ruleForMark(mark).get(), NLM_F_EXCL);
    return check(m_kernelError == EEXIST ? 0 : status);
}

Result<void> Netlink::removeMarkRule(quint32 mark)
{
    const int status = rtnl_rule_delete(m_socket, ruleForMark(mark).get(), 0);
    // The last two come from a kernel without policy routing.
    return check(QList{ENOENT, EOPNOTSUPP, EAFNOSUPPORT}.contains(m_kernelError) ? 0 : status);
}

// libnl's neighbour objects cannot hold the destination of a forwarding entry.
Result<QList<Neighbour>> Netlink::neighbours(Neighbour::Table table, int link)
{
    ndmsg header = neighbourHeader(table, 0);
    QList<Neighbour> found;
    nl_socket_modify_cb(m_socket, NL_CB_VALID, NL_CB_CUSTOM, collectNeighbour, &found);
    const int sent = nl_send_simple(m_socket, RTM_GETNEIGH, NLM_F_DUMP, &header, sizeof header);
    const auto read = check(sent < 0 ? sent : nl_recvmsgs_default(m_socket));
    nl_socket_modify_cb(m_socket, NL_CB_VALID, NL_CB_DEFAULT, nullptr, nullptr);
    if (!read)
        return fail(read.error().during(QStringLiteral("Cannot list the neighbour entries")));
    found.removeIf([link](const Neighbour &each) { return each.link != link; });
    return found;
}

Result<void> Netlink::add(const Neighbour &neighbour)
{
    return send(RTM_NEWNEIGH, NLM_F_CREATE | NLM_F_REPLACE, neighbour);
}

Result<void> Netlink::remove(const Neighbour &neighbour)
{
    return send(RTM_DELNEIGH, 0, neighbour);
}

Result<void> Netlink::send(int type, int flags, const Neighbour &neighbour)
{
    ndmsg header = neighbourHeader(neighbour.table, neighbour.link);
    header.ndm_state = NUD_PERMANENT;
    header.ndm_flags = neighbour.table == Neighbour::Table::Forwarding ? NTF_SELF : 0;
    nl_msg *message = nlmsg_alloc_simple(type, flags);
    nlmsg_append(message, &header, sizeof header, NLMSG_ALIGNTO);
    nla_put_u32(message, NDA_DST, qToBigEndian(neighbour.address));
    nla_put(message, NDA_LLADDR, int(neighbour.mac.size()), neighbour.mac.constData());
    return check(nl_send_sync(m_socket, message)); // frees the message
}

} // namespace qd::network
