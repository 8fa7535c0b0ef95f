// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/kernel_monitor.h"

#include "agent/network/overlay/driver/netlink.h"

#include <netlink/attr.h>
#include <netlink/msg.h>
#include <sys/socket.h>

#include <linux/neighbour.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>

namespace qd::network {
namespace {

constexpr qsizetype kMaxEventBytes = 32 << 10;
/// A flood of events must not hold up the event loop.
constexpr int kEventBatch = 256;

bool affectsIptables(QByteArrayView datagram)
{
    constexpr int tableAttribute = 1; // the same for tables, chains and rules
    int remaining = int(datagram.size());
    auto *message = reinterpret_cast<nlmsghdr *>(const_cast<char *>(datagram.data()));
    for (; nlmsg_ok(message, remaining); message = nlmsg_next(message, &remaining)) {
        const nlattr *table = nlmsg_find_attr(message, sizeof(nfgenmsg), tableAttribute);
        for (const char *name : {"filter", "nat", "raw", "mangle"}) {
            if (table && nla_strcmp(table, name) == 0)
                return true;
        }
    }
    return false;
}

} // namespace

Result<std::unique_ptr<KernelMonitor>> KernelMonitor::open(std::function<void()> changed)
{
    std::unique_ptr<KernelMonitor> monitor(new KernelMonitor);
    const quint32 groups = RTMGRP_LINK | RTMGRP_NEIGH | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE |
                           RTMGRP_IPV4_RULE | 1U << (RTNLGRP_IPV4_NETCONF - 1);
    auto network = subscribe(
        NETLINK_ROUTE, groups, std::bind_front(&KernelMonitor::affectsNetwork, monitor.get()),
        std::move(changed));
    if (!network)
        return fail(network.error().during(QStringLiteral("Cannot subscribe to netlink events")));
    monitor->m_events = std::move(*network);
    return monitor;
}

std::unique_ptr<KernelMonitor> KernelMonitor::openFirewall(std::function<void()> changed)
{
    auto events = subscribe(
        NETLINK_NETFILTER, 1U << (NFNLGRP_NFTABLES - 1), affectsIptables, std::move(changed));
    if (!events)
        return nullptr;
    std::unique_ptr<KernelMonitor> monitor(new KernelMonitor);
    monitor->m_events = std::move(*events);
    return monitor;
}

bool KernelMonitor::setInterfaces(int uplink, int device)
{
    const bool areNew = m_uplink != uplink || m_device != device;
    m_uplink = uplink;
    m_device = device;
    return areNew;
}

Result<KernelMonitor::Subscription> KernelMonitor::subscribe(
    int protocol, quint32 groups, Filter isRelevant, std::function<void()> changed)
{
    FileDescriptor events(socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol));
    const int fd = events.get();
    const sockaddr_nl address{AF_NETLINK, 0, 0, groups};
    if (fd < 0 || bind(fd, reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0)
        return fail(code::io, qt_error_string(errno));
    auto notifier = std::make_unique<QSocketNotifier>(fd, QSocketNotifier::Read);
    const auto drain = [fd, isRelevant = std::move(isRelevant), changed = std::move(changed)] {
        QByteArray buffer(kMaxEventBytes, Qt::Uninitialized);
        bool hasChanged = false;
        for (int i = 0; i < kEventBatch; ++i) {
            const ssize_t size = recv(fd, buffer.data(), size_t(buffer.size()), 0);
            if (size < 0 && errno != ENOBUFS) // ENOBUFS: events were lost
                break;
            hasChanged = hasChanged || size < 0 || isRelevant(QByteArrayView(buffer).first(size));
        }
        if (hasChanged)
            changed();
    };
    QObject::connect(notifier.get(), &QSocketNotifier::activated, drain);
    return Subscription{std::move(events), std::move(notifier)};
}

bool KernelMonitor::affectsNetwork(QByteArrayView datagram) const
{
    int remaining = int(datagram.size());
    auto *message = reinterpret_cast<nlmsghdr *>(const_cast<char *>(datagram.data()));
    for (; nlmsg_ok(message, remaining); message = nlmsg_next(message, &remaining)) {
        const void *body = nlmsg_data(message);
        const int type = message->nlmsg_type;
        bool isRelevant = true;
        if (type == RTM_NEWLINK || type == RTM_DELLINK) {
            const int index = static_cast<const ifinfomsg *>(body)->ifi_index;
            isRelevant = index == m_uplink || index == m_device;
        } else if (type == RTM_NEWNEIGH || type == RTM_DELNEIGH) {
            isRelevant = static_cast<const ndmsg *>(body)->ndm_ifindex == m_device;
        } else if (type == RTM_NEWADDR) {
            const nlattr *label = nlmsg_find_attr(message, sizeof(ifaddrmsg), IFA_LABEL);
            isRelevant = !label || nla_strcmp(label, kFloatingLabel) != 0;
        } else if (type == RTM_NEWNETCONF || type == RTM_DELNETCONF) {
            // A new or deleted interface reports all its settings; a change reports only one.
            constexpr int indexAndOneSetting = 20;
            isRelevant = type == RTM_NEWNETCONF && nlmsg_datalen(message) <= indexAndOneSetting;
        }
        if (isRelevant)
            return true;
    }
    return false;
}

} // namespace qd::network
