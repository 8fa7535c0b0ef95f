// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/relay.h"

#include "shared/net/http/tcp_owner.h"

#include "shared/os/files.h"
#include <QHostAddress>
#include <cerrno>
#include <cstdio>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>

namespace qd::host {

namespace {

constexpr size_t kRelayBufferBytes = 128 << 10;
constexpr rlim_t kMaxRelayedConnections = 16'384;
constexpr int kEventsPerRound = 64;

sockaddr_in toSockaddr(TcpAddress address)
{
    return {AF_INET, htons(address.port), {htonl(address.ip)}, {}};
}

void enableOption(int socket, int level, int option)
{
    const int on = 1;
    setsockopt(socket, level, option, &on, sizeof on);
}

void resetOnClose(int socket)
{
    const linger atOnce{1, 0};
    setsockopt(socket, SOL_SOCKET, SO_LINGER, &atOnce, sizeof atOnce);
}

FileDescriptor tcpSocketIn(const NetworkNamespace &space)
{
    return space.call([] {
        return FileDescriptor(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    });
}

/// Starts to connect to the rule's target in the name of the caller. Invalid on failure.
FileDescriptor connectAsCaller(const Relay::Rule &rule, int caller)
{
    const auto owner = rule.from->call([caller] { return http::tcpPeerOwner(caller); });
    FileDescriptor target = tcpSocketIn(*rule.to);
    if (!target.isValid() ||
        fchown(target.get(), owner.value_or(Relay::kUnidentifiedUid), gid_t(-1)) != 0)
        return {};
    const sockaddr_in address = toSockaddr(rule.target);
    if (::connect(target.get(), reinterpret_cast<const sockaddr *>(&address), sizeof address) !=
            0 &&
        errno != EINPROGRESS)
        return {};
    return target;
}

} // namespace

Relay::Relay()
    : m_epoll(epoll_create1(EPOLL_CLOEXEC))
    , m_buffer(kRelayBufferBytes)
{
    // A connection takes two descriptors. A third of them is left for listeners and lookups.
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    m_maxConnections = std::min(files.rlim_cur / 3, kMaxRelayedConnections);
}

void Relay::setRules(const std::set<Rule> &rules)
{
    std::erase_if(m_rules, [&](const auto &entry) { return !rules.contains(entry.second); });
    std::erase_if(m_listeners, [&](const auto &entry) { return !rules.contains(entry.first); });
    std::set<Rule> failed;
    for (const Rule &rule : rules) {
        const auto listening = isListening(rule) ? Result<void>() : listen(rule);
        if (listening)
            continue;
        failed.insert(rule);
        if (!m_failed.contains(rule))
            fprintf(stderr, "relay: %s\n", qPrintable(listening.error().text()));
    }
    m_failed = std::move(failed);
}

Result<void> Relay::listen(const Rule &rule)
{
    const QString failure = QStringLiteral("cannot listen on %1:%2")
                                .arg(QHostAddress(rule.listen.ip).toString())
                                .arg(rule.listen.port);
    FileDescriptor listener = tcpSocketIn(*rule.from);
    if (!listener.isValid())
        return errnoFailure(failure);
    enableOption(listener.get(), SOL_SOCKET, SO_REUSEADDR);
    const sockaddr_in address = toSockaddr(rule.listen);
    epoll_event event{EPOLLIN, {.fd = listener.get()}};
    if (::bind(listener.get(), reinterpret_cast<const sockaddr *>(&address), sizeof address) != 0 ||
        ::listen(listener.get(), SOMAXCONN) != 0 ||
        epoll_ctl(m_epoll.get(), EPOLL_CTL_ADD, listener.get(), &event) != 0)
        return errnoFailure(failure);
    m_rules.emplace(listener.get(), rule);
    m_listeners.emplace(rule, std::move(listener));
    return {};
}

void Relay::process()
{
    std::array<epoll_event, kEventsPerRound> events{};
    const int count = epoll_wait(m_epoll.get(), events.data(), kEventsPerRound, 0);
    // Listeners come last: a new connection could reuse the descriptor of one that ends here.
    for (int i = 0; i < count; ++i) {
        const int socket = events.at(i).data.fd;
        if (const auto found = m_connections.find(socket); found != m_connections.end()) {
            const std::shared_ptr<Connection> connection = found->second;
            serve(*connection, socket);
        }
    }
    for (int i = 0; i < count; ++i) {
        if (const auto found = m_rules.find(events.at(i).data.fd); found != m_rules.end())
            accept(found->second, found->first);
    }
}

void Relay::accept(const Rule &rule, int listener)
{
    for (int round = 0; round < kEventsPerRound; ++round) {
        FileDescriptor caller(accept4(listener, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
        if (!caller.isValid())
            return;
        const bool isAtLimit = m_connections.size() / 2 >= m_maxConnections;
        FileDescriptor target = isAtLimit ? FileDescriptor() : connectAsCaller(rule, caller.get());
        if (!target.isValid()) {
            resetOnClose(caller.get());
            continue;
        }
        const auto connection = std::make_shared<Connection>();
        connection->sides = {Side{std::move(caller)}, Side{std::move(target)}};
        for (const Side &side : connection->sides) {
            enableOption(side.socket.get(), IPPROTO_TCP, TCP_NODELAY);
            m_connections.emplace(side.socket.get(), connection);
        }
        if (!updateEvents(*connection))
            close(*connection, true);
    }
}

void Relay::serve(Connection &connection, int socket)
{
    const bool isCaller = connection.sides[0].socket.get() == socket;
    Side &ready = connection.sides.at(isCaller ? 0 : 1);
    Side &other = connection.sides.at(isCaller ? 1 : 0);
    if (std::exchange(connection.isConnecting, false)) {
        int error = 0;
        socklen_t size = sizeof error;
        if (getsockopt(socket, SOL_SOCKET, SO_ERROR, &error, &size) != 0 || error != 0)
            return close(connection, true);
    }
    bool isIntact = true;
    if (ready.isFull)
        isIntact = transfer(other, ready);
    if (isIntact && !other.isFull)
        isIntact = transfer(ready, other);
    if (!isIntact || !updateEvents(connection))
        close(connection, true);
    else if (ready.isDrained && other.isDrained)
        close(connection, false);
}

/// Data leaves the source's receive queue only once the sink has taken it. The relay thus holds no
/// data, and TCP's flow control reaches from end to end. Returns false if the source was reset.
bool Relay::transfer(Side &source, Side &sink)
{
    sink.isFull = false;
    if (source.isDrained)
        return true;
    const ssize_t available = recv(source.socket.get(), m_buffer.data(), m_buffer.size(), MSG_PEEK);
    if (available < 0)
        return errno == EAGAIN;
    if (available == 0) {
        source.isDrained = true;
        shutdown(sink.socket.get(), SHUT_WR);
        return true;
    }
    const ssize_t sent = send(sink.socket.get(), m_buffer.data(), size_t(available), MSG_NOSIGNAL);
    if (sent < 0 && errno != EAGAIN) {
        source.isDrained = true; // the sink is gone, but what it sent is still delivered
        return true;
    }
    sink.isFull = sent < available;
    return sent <= 0 || recv(source.socket.get(), m_buffer.data(), size_t(sent), MSG_TRUNC) == sent;
}

/// A socket with nothing to wait for leaves the epoll set, which would keep reporting its hangup.
bool Relay::updateEvents(Connection &connection)
{
    for (size_t i = 0; i < 2; ++i) {
        Side &side = connection.sides.at(i);
        const bool reads =
            !connection.isConnecting && !side.isDrained && !connection.sides.at(1 - i).isFull;
        const bool writes = side.isFull || (connection.isConnecting && i == 1);
        const uint32_t wanted = (reads ? uint32_t(EPOLLIN) : 0) | (writes ? uint32_t(EPOLLOUT) : 0);
        if (wanted == side.events)
            continue;
        const int change = wanted == 0 ? EPOLL_CTL_DEL : EPOLL_CTL_MOD;
        epoll_event event{wanted, {.fd = side.socket.get()}};
        if (epoll_ctl(
                m_epoll.get(), side.events == 0 ? EPOLL_CTL_ADD : change, side.socket.get(),
                &event) != 0)
            return false;
        side.events = wanted;
    }
    return true;
}

void Relay::close(Connection &connection, bool isReset)
{
    for (Side &side : connection.sides) {
        if (isReset)
            resetOnClose(side.socket.get());
        m_connections.erase(side.socket.get());
        side.socket.reset();
    }
}

} // namespace qd::host
