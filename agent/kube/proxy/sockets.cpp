// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/sockets.h"

#include "agent/network/overlay/driver/socket_address.h"
#include "shared/os/socket_table.h"

#include <QTimer>

namespace qd::kube::proxy {
namespace {

constexpr int kSocketFlags = SOCK_NONBLOCK | SOCK_CLOEXEC;
constexpr int kAcceptPauseMs = 1000;
constexpr uid_t kNobody = 65534;

ListeningSocket toListening(const os::Listener &listener, Protocol protocol)
{
    const inet_diag_msg &socket = listener.socket;
    const auto &words = socket.id.idiag_src;
    return {
        socket.idiag_family == AF_INET ? QHostAddress(ntohl(words[0]))
                                       : QHostAddress(reinterpret_cast<const quint8 *>(words)),
        {protocol, listener.port()},
        socket.idiag_uid,
        socket.idiag_inode,
        listener.isIpv6Only};
}

} // namespace

WatchedSocket::WatchedSocket(FileDescriptor socket, const std::function<void()> &readable)
    : m_socket(std::move(socket))
    , m_notifier(m_socket.get(), QSocketNotifier::Read)
{
    QObject::connect(&m_notifier, &QSocketNotifier::activated, [readable] { readable(); });
}

FileDescriptor WatchedSocket::accept()
{
    FileDescriptor client(accept4(get(), nullptr, nullptr, kSocketFlags));
    if (!client.isValid() && errno != EAGAIN && errno != ECONNABORTED) {
        m_notifier.setEnabled(false);
        QTimer::singleShot(kAcceptPauseMs, &m_notifier, [this] { m_notifier.setEnabled(true); });
    }
    return client;
}

Result<FileDescriptor> listenOn(const QHostAddress &address, NodePort port)
{
    const bool isTcp = port.first == Protocol::Tcp;
    const bool isIpv6 = address.protocol() == QAbstractSocket::IPv6Protocol;
    FileDescriptor bound(
        socket(isIpv6 ? AF_INET6 : AF_INET, (isTcp ? SOCK_STREAM : SOCK_DGRAM) | kSocketFlags, 0));
    if (!bound.isValid())
        return fail(code::io, qt_error_string(errno));
    const int on = 1;
    setsockopt(bound.get(), IPPROTO_IP, IP_FREEBIND, &on, sizeof on);
    if (isTcp)
        setsockopt(bound.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    const network::SocketAddress v4(address.toIPv4Address(), port.second);
    const sockaddr_in6 v6{
        AF_INET6, htons(port.second), 0, std::bit_cast<in6_addr>(address.toIPv6Address()), 0};
    const auto *name = isIpv6 ? reinterpret_cast<const sockaddr *>(&v6) : v4.get();
    if (bind(bound.get(), name, isIpv6 ? sizeof v6 : v4.size()) != 0 ||
        (isTcp && listen(bound.get(), SOMAXCONN) != 0))
        return fail(code::io, qt_error_string(errno));
    return bound;
}

FileDescriptor connectForClient(Target target, int type, int dscp)
{
    const network::SocketAddress address(target.first, target.second);
    const int typeOfService = dscp << 2;
    FileDescriptor server(socket(AF_INET, type | kSocketFlags, 0));
    // The agent's servers grant rights by the owner of the caller's socket.
    if (!server.isValid() || fchown(server.get(), kNobody, kNobody) != 0 ||
        setsockopt(server.get(), IPPROTO_IP, IP_TOS, &typeOfService, sizeof typeOfService) != 0 ||
        (connect(server.get(), address.get(), address.size()) != 0 && errno != EINPROGRESS))
        server.reset();
    return server;
}

QHostAddress peerOf(int socket)
{
    sockaddr_in6 peer{};
    socklen_t size = sizeof peer;
    auto *name = reinterpret_cast<sockaddr *>(&peer);
    return getpeername(socket, name, &size) == 0 ? QHostAddress(name) : QHostAddress();
}

Result<QList<ListeningSocket>> listeningSockets()
{
    QList<ListeningSocket> found;
    for (const Protocol protocol : {Protocol::Tcp, Protocol::Udp}) {
        const auto listed = os::listListeners(quint8(protocol));
        if (!listed)
            return fail(listed.error().during("Cannot list the listening sockets"));
        for (const os::Listener &listener : *listed)
            found += toListening(listener, protocol);
    }
    found.removeIf([](const ListeningSocket &each) { return each.address.isLoopback(); });
    return found;
}

} // namespace qd::kube::proxy
