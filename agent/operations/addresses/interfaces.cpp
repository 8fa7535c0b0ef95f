// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/addresses/interfaces.h"

#include "agent/operations/addresses/engine/lease.h"
#include "shared/base/effect.h"
#include "shared/os/files.h"

#include <arpa/inet.h>
#include <net/if.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <sys/ioctl.h>

namespace qd::addresses {
namespace {

using network::Address;

constexpr qint64 kFailurePauseMs = 10'000;
/// Announcements may be lost, so they are repeated at growing intervals.
constexpr qint64 kMinAnnounceIntervalMs = 200;
constexpr qint64 kMaxAnnounceIntervalMs = 30'000;

/// A /32 never becomes the source address of the node's own connections.
Result<Address> locate(const QList<Address> &present, const QString &text, const QString &device)
{
    const auto address = network::parseIpv4(text);
    if (!address)
        return fail(code::corrupt, "the address is invalid");
    int link = device.isEmpty() ? 0 : int(if_nametoindex(qPrintable(device)));
    if (!device.isEmpty() && link == 0)
        return fail(code::notFound, "it has no interface " + device);
    for (const Address &each : present) {
        if (each.label == network::kFloatingLabel)
            continue;
        if (each.address.address == *address)
            return fail(code::conflict, each.label + " has it as a fixed address");
        if (link == 0 && each.address.contains(*address))
            link = each.link;
    }
    if (link == 0)
        return fail(code::notFound, "no interface is in the address's network");
    return Address{link, {*address, 32}, network::kFloatingLabel};
}

/// Sends a gratuitous ARP request, which replaces the previous holder in the neighbours' caches.
Result<void> announce(const FileDescriptor &sender, const Address &address)
{
    ifreq link{};
    if (!if_indextoname(address.link, link.ifr_name) ||
        ioctl(sender.get(), SIOCGIFHWADDR, &link) != 0)
        return errnoFailure("cannot read the interface's MAC address");
    if (link.ifr_hwaddr.sa_family != ARPHRD_ETHER)
        return fail(code::unsupported, "the interface is not Ethernet");
    ether_arp packet{};
    packet.ea_hdr = {htons(ARPHRD_ETHER), htons(ETH_P_IP), ETH_ALEN, 4, htons(ARPOP_REQUEST)};
    const quint32 ip = htonl(address.address.address);
    memcpy(packet.arp_sha, link.ifr_hwaddr.sa_data, ETH_ALEN);
    memcpy(packet.arp_spa, &ip, sizeof ip);
    memcpy(packet.arp_tpa, &ip, sizeof ip);
    sockaddr_ll everyone{AF_PACKET, htons(ETH_P_ARP), address.link, 0, 0, ETH_ALEN, {}};
    memset(everyone.sll_addr, 0xff, ETH_ALEN);
    const auto *target = reinterpret_cast<const sockaddr *>(&everyone);
    if (sendto(sender.get(), &packet, sizeof packet, MSG_DONTWAIT, target, sizeof everyone) < 0 &&
        errno != EAGAIN && errno != ENOBUFS)
        return errnoFailure("cannot send an ARP announcement");
    return {};
}

Result<void> checkCarrier(const FileDescriptor &socket, const Address &address)
{
    ifreq link{};
    if (!if_indextoname(address.link, link.ifr_name) ||
        ioctl(socket.get(), SIOCGIFFLAGS, &link) != 0)
        return errnoFailure("cannot read the interface's state");
    if ((link.ifr_flags & IFF_RUNNING) == 0)
        return fail(code::io, QString::fromLocal8Bit(link.ifr_name, -1) + " is down");
    return {};
}

} // namespace

QD_EFFECT Result<Obstacles> Interfaces::sync(const Placements &placements)
{
    m_hasKept = true;
    if (placements.isEmpty()) {
        m_packets = {};
    } else if (!m_packets.isValid()) {
        m_packets = FileDescriptor(socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
        if (!m_packets.isValid())
            return errnoFailure("cannot open a packet socket");
    }
    QD_TRY_ASSIGN(netlink, network::Netlink::open());
    QD_TRY_ASSIGN(present, (*netlink)->addresses());
    const qint64 nowMs = m_clock.monotonicMs();
    if (nowMs >= m_retryMs)
        m_failures.clear();
    Obstacles obstacles = m_failures;
    QMap<QString, Address> usable;
    for (auto it = placements.begin(); it != placements.end(); ++it) {
        const auto address = locate(*present, it.key(), it->device);
        if (const auto isUp = address.and_then(std::bind_front(checkCarrier, std::cref(m_packets)));
            !isUp)
            obstacles.insert(it.key(), isUp.error().text());
        else if (!obstacles.contains(it.key()))
            usable.insert(it.key(), *address);
    }
    const bool hasInherited = std::ranges::any_of(*present, [this](const Address &each) {
        return each.label == network::kFloatingLabel &&
               std::ranges::count(m_placed, each, &Placed::address) == 0;
    });
    for (const QString &text : m_placed.keys()) {
        const Address address = m_placed.value(text).address;
        if (present->contains(address)) {
            if (usable.value(text) == address)
                continue;
            QD_TRY((*netlink)->remove(address));
        }
        m_placed.remove(text);
    }
    for (auto it = usable.cbegin(); it != usable.cend(); ++it) {
        const Placement placement = placements.value(it.key());
        if (m_clock.monotonicMs() >= placement.renewableUntilMs)
            continue;
        if (!m_placed.contains(it.key()))
            m_placed.insert(it.key(), {*it, nowMs, nowMs});
        if (const auto renewed = renew(**netlink, m_placed[it.key()], placement); !renewed) {
            m_failures.insert(it.key(), renewed.error().text()); // the next call removes it
            m_retryMs = nowMs + kFailurePauseMs;
        }
    }
    m_hasKept = hasInherited || std::ranges::any_of(m_placed, &Placed::isKept);
    return obstacles;
}

Result<void>
Interfaces::renew(network::Netlink &netlink, Placed &placed, const Placement &placement)
{
    const bool keeps = m_clock.monotonicMs() < placement.keepableUntilMs.value_or(0);
    if (placed.isKept && placement.keepableUntilMs && !keeps)
        return {};
    placed.isKept |= keeps;
    const quint32 seconds = keeps ? kKeptLifetimeSeconds : kKernelLifetimeSeconds;
    if (const auto added = netlink.addExpiring(placed.address, seconds); !added)
        return fail(added.error().during("cannot add the address"));
    placed.isKept = keeps;

    // If the call was delayed, the address could outlast the votes or the reservation.
    const qint64 nowMs = m_clock.monotonicMs();
    if (nowMs > placement.renewableUntilMs || (keeps && nowMs > *placement.keepableUntilMs))
        return netlink.remove(placed.address);
    if (nowMs < placed.announceMs)
        return {};
    placed.announceMs =
        nowMs + std::clamp(nowMs - placed.sinceMs, kMinAnnounceIntervalMs, kMaxAnnounceIntervalMs);
    return announce(m_packets, placed.address);
}

} // namespace qd::addresses
