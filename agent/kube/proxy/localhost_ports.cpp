// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/localhost_ports.h"

#include "agent/kube/proxy/tcp_relay.h"
#include "agent/network/overlay/driver/socket_address.h"
#include "shared/base/relay_address.h"
#include "shared/os/files.h"

#include <QFile>

namespace qd::kube::proxy {
namespace {

constexpr char kLocalhostTable[] = "quarterdeck-localhost";
/// The kernel has no notification for a new listening socket.
constexpr int kPortCheckIntervalMs = 2000;
constexpr int kOriginalDestination = 80; // IP6T_SO_ORIGINAL_DST, whose header is not C++

/// The address 0 stands for ::1. On failure, the descriptor is invalid and errno is set.
FileDescriptor boundSocket(Ipv4 address, quint16 port)
{
    FileDescriptor bound(
        socket(address == 0 ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    const int on = 1;
    const network::SocketAddress v4(address, port);
    const sockaddr_in6 v6{AF_INET6, htons(port), 0, in6addr_loopback, 0};
    setsockopt(bound.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if ((address == 0 ? bind(bound.get(), reinterpret_cast<const sockaddr *>(&v6), sizeof v6)
                      : bind(bound.get(), v4.get(), v4.size())) != 0)
        bound.reset();
    return bound;
}

bool isFreeAtLocalhost(quint16 port)
{
    return boundSocket(INADDR_LOOPBACK, port).isValid() &&
           (boundSocket(0, port).isValid() || errno != EADDRINUSE);
}

QByteArray redirectionOf(quint16 port)
{
    return QStringLiteral("ip daddr 127.0.0.1 tcp dport %1 dnat ip to %2:%3\n"
                          "ip6 daddr ::1 tcp dport %1 dnat ip6 to [::1]:%3\n")
        .arg(port)
        .arg(network::formatIpv4(kRelayNetwork + port))
        .arg(kRelayPort)
        .toLatin1();
}

/// The priority lets the port mappings of containers come first.
QByteArray localhostScript(const QByteArray &rules)
{
    const QByteArray table = QByteArray("table inet ") + kLocalhostTable;
    QByteArray script = "add " + table + "\ndelete " + table + '\n';
    if (!rules.isEmpty())
        script +=
            table + " {\nchain output {\ntype nat hook output priority -90\n" + rules + "}\n}\n";
    return script;
}

} // namespace

LocalhostPorts::LocalhostPorts(
    const QString &runDirectory, std::function<void(const Error &)> failed)
    : m_markerPath(runDirectory + "/localhost-ports")
    , m_failed(std::move(failed))
    , m_nftables([this] { m_rules.reset(); }, kLocalhostTable, "inet")
{
    if (QFile::exists(m_markerPath))
        m_timer.start(0);
    else
        m_rules.emplace();
}

void LocalhostPorts::set(const Service &service)
{
    const bool wasServed = m_services.erase(service.key) > 0;
    for (const ServicePort &port : service.ports) {
        quint16 number = port.published;
        if (number == 0 && !service.externalIps.empty() && !port.isClosed)
            number = port.port;
        if (number == 0 && service.isPublished)
            number = port.nodePort;
        if (port.protocol == Protocol::Tcp && service.clusterIp != 0 && number != 0)
            m_services[service.key][number] = {{service.clusterIp, port.port}, service.isPublished};
    }
    if (wasServed || m_services.contains(service.key))
        m_timer.start(0);
}

void LocalhostPorts::refresh()
{
    if (m_updating.isRunning())
        return m_timer.start(kPortCheckIntervalMs / 10);
    m_updating = update().spawn(this, [this](const Result<void> &done) {
        const QString error = done ? QString() : done.error().text();
        if (std::exchange(m_lastError, error) != error && !done)
            m_failed(done.error().during("Cannot serve published ports at localhost"));
        const auto isRedirected = [](const auto &port) { return port.second.isRedirected; };
        if (!m_timer.isActive() && (!done || std::ranges::any_of(m_ports, isRedirected)))
            m_timer.start(kPortCheckIntervalMs);
    });
}

Task<> LocalhostPorts::update()
{
    m_ports.clear();
    for (const auto &service : m_services)
        m_ports.insert(service.second.begin(), service.second.end());
    std::erase_if(m_listeners, [this](const auto &each) {
        return each.first == 0 ? m_ports.empty() : !m_ports.contains(each.first);
    });
    QByteArray rules;
    Result<void> outcome;
    for (const auto &port : m_ports) {
        const auto listening = listen(port.first);
        if (port.second.isRedirected && !listening)
            outcome = listening;
        else if (port.second.isRedirected && isFreeAtLocalhost(port.first))
            rules += redirectionOf(port.first);
    }
    if (!rules.isEmpty() && boundSocket(0, 0).isValid()) { // the node may lack IPv6
        if (const auto listening = listen(0); !listening)
            outcome = listening;
    }
    if (m_rules == rules)
        co_return outcome;
    QD_CO_TRY(overwriteFile(m_markerPath, {}));
    QD_CO_TRY(co_await m_nftables.apply(localhostScript(rules)));
    m_rules = rules;
    if (rules.isEmpty())
        QD_CO_TRY(removeFile(m_markerPath));
    co_return outcome;
}

Result<void> LocalhostPorts::listen(quint16 port)
{
    if (m_listeners.contains(port))
        return {};
    if (port != 0 && m_listeners.size() - m_listeners.count(0) >= kMaxPorts)
        return fail(code::limit, QStringLiteral("there are more than %1").arg(kMaxPorts));
    FileDescriptor bound = boundSocket(port == 0 ? 0 : kRelayNetwork + port, kRelayPort);
    if (!bound.isValid() || ::listen(bound.get(), SOMAXCONN) != 0)
        return systemError(u"Cannot listen on port", QString::number(kRelayPort));
    m_listeners.try_emplace(port, std::move(bound), [this, port] { accept(port); });
    return {};
}

void LocalhostPorts::accept(quint16 port)
{
    FileDescriptor client = m_listeners.at(port).accept();
    if (!client.isValid())
        return;
    sockaddr_in6 original{};
    socklen_t size = sizeof original;
    if (port == 0 &&
        getsockopt(client.get(), SOL_IPV6, kOriginalDestination, &original, &size) == 0)
        port = ntohs(original.sin6_port);
    const auto found = m_ports.find(port);
    if (found == m_ports.end() || !found->second.isRedirected ||
        m_connections.children().size() >= kMaxConnections)
        return;
    if (FileDescriptor server = connectForClient(found->second.target, SOCK_STREAM);
        server.isValid())
        new TcpRelay(std::move(client), std::move(server), &m_connections);
}

} // namespace qd::kube::proxy
