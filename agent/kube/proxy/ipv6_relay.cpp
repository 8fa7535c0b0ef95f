// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/ipv6_relay.h"

#include "agent/kube/proxy/tcp_relay.h"

#include <QNetworkInterface>
#include <netinet/in.h>

namespace qd::kube::proxy {
namespace {

constexpr std::chrono::seconds kFlowIdleTime{120};
constexpr size_t kMaxDatagramBytes = 64 << 10;

} // namespace

Result<void> Ipv6Relay::serve(std::map<NodePort, Port> ports)
{
    m_ports = std::move(ports);
    std::set<Front> fronts;
    for (const QHostAddress &address : QNetworkInterface::allAddresses()) {
        if (address.protocol() != QAbstractSocket::IPv6Protocol || !address.isGlobal())
            continue;
        for (const auto &port : m_ports)
            fronts.emplace(port.first, address.toString());
    }
    std::erase_if(m_listeners, [&](const auto &each) { return !fronts.contains(each.first); });
    std::erase_if(m_flows, [&](const auto &each) {
        const Front &front = each.first.first;
        return !fronts.contains(front) || each.second.expiry.hasExpired() ||
               std::ranges::count(m_ports.at(front.first).backends, each.second.backend) == 0;
    });
    Result<void> outcome;
    for (const Front &front : fronts) {
        if (m_listeners.contains(front))
            continue;
        if (m_listeners.size() == kMaxListeners)
            return fail(
                code::limit, "There are too many ports and IPv6 addresses to serve them all");
        const auto &[protocol, number] = front.first;
        const auto step =
            protocol == Protocol::Tcp ? &Ipv6Relay::accept : &Ipv6Relay::forwardRequest;
        if (auto bound = listenOn(QHostAddress(front.second), front.first))
            m_listeners.try_emplace(front, std::move(*bound), std::bind_front(step, this, front));
        else
            outcome = fail(bound.error().during(
                QStringLiteral("Cannot listen on [%1]:%2").arg(front.second).arg(number)));
    }
    return outcome;
}

bool Ipv6Relay::owns(const ListeningSocket &socket) const
{
    return m_listeners.contains({socket.port, socket.address.toString()});
}

/// Pods have link-local addresses, with which they would get past their egress policy. The hash
/// provides session affinity.
std::optional<Target> Ipv6Relay::backendFor(const Front &front, const QHostAddress &client) const
{
    const auto &[backends, allowed] = m_ports.at(front.first);
    const auto hasClient = [&client](const auto &range) { return client.isInSubnet(range); };
    if (backends.empty() || !client.isGlobal() ||
        (allowed && std::ranges::none_of(*allowed, hasClient)))
        return std::nullopt;
    return backends[qHash(client) % backends.size()];
}

void Ipv6Relay::accept(const Front &front)
{
    FileDescriptor client = m_listeners.at(front).accept();
    if (!client.isValid())
        return;
    const auto backend = backendFor(front, peerOf(client.get()));
    if (!backend || m_connections.children().size() >= kMaxConnections)
        return;
    if (FileDescriptor server = connectForClient(*backend, SOCK_STREAM, kVisitorDscp);
        server.isValid())
        new TcpRelay(std::move(client), std::move(server), &m_connections);
}

/// As in a router, a datagram that cannot be passed on is dropped.
void Ipv6Relay::forwardRequest(const Front &front)
{
    char data[kMaxDatagramBytes];
    QByteArray client(sizeof(sockaddr_in6), 0);
    socklen_t length = sizeof(sockaddr_in6);
    auto *name = reinterpret_cast<sockaddr *>(client.data());
    const ssize_t size = recvfrom(m_listeners.at(front).get(), data, sizeof data, 0, name, &length);
    const auto backend = backendFor(front, QHostAddress(name));
    if (size < 0 || !backend)
        return;
    const FlowKey key{front, client};
    auto flow = m_flows.find(key);
    if (flow == m_flows.end()) {
        FileDescriptor server = connectForClient(*backend, SOCK_DGRAM, kVisitorDscp);
        if (!server.isValid())
            return;
        const auto expiryOf = [](const auto &each) { return each.second.expiry; };
        if (m_flows.size() == kMaxFlows)
            m_flows.erase(std::ranges::min_element(m_flows, {}, expiryOf));
        flow =
            m_flows.try_emplace(key, std::move(server), [this, key] { forwardReply(key); }).first;
        flow->second.backend = *backend;
    }
    flow->second.expiry.setRemainingTime(kFlowIdleTime);
    send(flow->second.get(), data, size_t(size), 0);
}

void Ipv6Relay::forwardReply(const FlowKey &key)
{
    char data[kMaxDatagramBytes];
    Flow &flow = m_flows.at(key);
    const ssize_t size = recv(flow.get(), data, sizeof data, 0);
    if (size < 0)
        return;
    flow.expiry.setRemainingTime(kFlowIdleTime);
    const auto *client = reinterpret_cast<const sockaddr *>(key.second.constData());
    sendto(m_listeners.at(key.first).get(), data, size_t(size), 0, client, sizeof(sockaddr_in6));
}

} // namespace qd::kube::proxy
