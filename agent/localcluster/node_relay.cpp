// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/node_relay.h"

#include "agent/localcluster/ports.h"
#include "shared/base/clock.h"
#include "shared/base/relay_address.h"

#include "shared/os/files.h"
#include "shared/os/socket_table.h"
#include <QHostAddress>
#include <algorithm>
#include <cstdio>
#include <cstring>
#include <ifaddrs.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>

namespace qd::host {

namespace {

/// The kernel has no notification for a new listening socket.
constexpr int kPortScanIntervalMs = 250;
constexpr size_t kMaxRelayedPorts = 1024;

quint32 toIpv4(const QString &address)
{
    return QHostAddress(address).toIPv4Address();
}

FileDescriptor netlinkSocketIn(const NetworkNamespace &space, int protocol)
{
    return space.call([protocol] {
        return FileDescriptor(
            socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
    });
}

std::optional<std::set<quint32>> interfaceAddresses()
{
    std::set<quint32> addresses;
    ifaddrs *first = nullptr;
    if (getifaddrs(&first) != 0)
        return std::nullopt;
    for (const ifaddrs *entry = first; entry != nullptr; entry = entry->ifa_next) {
        if (entry->ifa_addr != nullptr && entry->ifa_addr->sa_family == AF_INET)
            addresses.insert(
                ntohl(reinterpret_cast<const sockaddr_in *>(entry->ifa_addr)->sin_addr.s_addr));
    }
    freeifaddrs(first);
    return addresses;
}

} // namespace

NodeRelay::NodeRelay(
    NodeNetwork network, const NetworkNamespace &host, const NetworkNamespace &node)
    : m_network(std::move(network))
    , m_host(host)
    , m_node(node)
    , m_loopback(toIpv4(m_network.self.loopback))
    , m_ip(toIpv4(m_network.self.ip))
    , m_addressChanges(netlinkSocketIn(node, NETLINK_ROUTE))
{
}

Relay::Rule NodeRelay::inbound(quint16 port, quint32 target) const
{
    return {&m_host, {m_loopback, port}, &m_node, {target, port}};
}

Result<void> NodeRelay::start()
{
    const sockaddr_nl groups{AF_NETLINK, 0, 0, RTMGRP_IPV4_IFADDR};
    if (::bind(
            m_addressChanges.get(), reinterpret_cast<const sockaddr *>(&groups), sizeof groups) !=
        0)
        return errnoFailure(QStringLiteral("cannot watch the node's addresses"));
    for (const quint16 port : kAgentPorts)
        m_fixedRules.insert(inbound(port, m_loopback));
    const auto addOutbound = [this](TcpAddress address) {
        m_fixedRules.insert({&m_node, address, &m_host, address});
    };
    for (const NodeAddresses &peer : std::as_const(m_network.peers)) {
        for (const quint16 port : kHttpPorts)
            addOutbound({toIpv4(peer.loopback), port});
    }
    for (const quint16 port : std::as_const(m_network.settings.hostPorts))
        addOutbound({INADDR_LOOPBACK, port});
    QD_TRY(updateRules());
    for (const quint16 port : {kEtcdPort, kPeerPort, kControlPort}) {
        if (!m_relay.isListening(inbound(port, m_loopback)))
            return fail(
                kTaken,
                QStringLiteral("cannot listen on %1:%2").arg(m_network.self.loopback).arg(port));
    }
    return {};
}

void NodeRelay::forgetAddresses()
{
    char ignored = 0;
    while (recv(m_addressChanges.get(), &ignored, 1, 0) > 0) {
    }
    m_addresses.reset();
}

Result<void> NodeRelay::updateRules()
{
    if (!m_addresses)
        m_addresses = m_node.call(interfaceAddresses);
    if (!m_addresses)
        return errnoFailure(QStringLiteral("cannot list the node's addresses"));
    const auto listed = m_node.call([] { return os::listListeners(IPPROTO_TCP); });
    if (!listed)
        return fail(listed.error().during("cannot list the node's ports"));

    std::set<Relay::Rule> rules = m_fixedRules;
    for (const quint32 address : *m_addresses) {
        for (const quint16 port : {kEtcdPort, kOldEtcdPort})
            rules.insert({&m_node, {address, port}, &m_node, {m_loopback, port}});
    }
    std::vector<TcpAddress> listeners;
    for (const os::Listener &listener : *listed) {
        if (const auto ip = listener.ipv4Address())
            listeners.push_back({*ip, listener.port()});
    }
    for (TcpAddress &listener : listeners) {
        if (listener.port == kRelayPort && listener.ip >> 16 == kRelayNetwork >> 16)
            listener = {m_ip, quint16(listener.ip)};
    }
    std::ranges::sort(listeners);
    std::set<quint16> ports(kAgentPorts.begin(), kAgentPorts.end());
    for (const TcpAddress &listener : listeners) {
        // For a wildcard, eth0's address is the one that port mappings of containers apply to.
        const quint32 target = listener.ip == INADDR_ANY ? m_ip : listener.ip;
        if ((target == m_ip || target == m_loopback) && ports.size() < kMaxRelayedPorts &&
            ports.insert(listener.port).second)
            rules.insert(inbound(listener.port, target));
    }
    m_relay.setRules(rules);
    return {};
}

int NodeRelay::runUntilReadable(int first, int second)
{
    const SystemClock clock;
    std::array<pollfd, 4> watched{
        {{m_relay.descriptor(), POLLIN, 0},
         {m_addressChanges.get(), POLLIN, 0},
         {first, POLLIN, 0},
         {second, POLLIN, 0}}};
    for (qint64 nextScanMs = 0;;) {
        if (clock.monotonicMs() >= nextScanMs) {
            const auto updated = updateRules();
            if (!updated && !m_isScanFailing)
                fprintf(stderr, "relay: %s\n", qPrintable(updated.error().text()));
            m_isScanFailing = !updated;
            nextScanMs = clock.monotonicMs() + kPortScanIntervalMs;
        }
        const qint64 timeoutMs = std::max<qint64>(nextScanMs - clock.monotonicMs(), 0);
        if (poll(watched.data(), watched.size(), int(timeoutMs)) <= 0)
            continue;
        if (watched[0].revents != 0)
            m_relay.process();
        if (watched[1].revents != 0) {
            forgetAddresses();
            nextScanMs = 0;
        }
        if (watched[2].revents != 0 || watched[3].revents != 0)
            return watched[2].revents != 0 ? first : second;
    }
}

} // namespace qd::host
