// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/sockets.h"

#include "agent/network/overlay/driver/socket_address.h"
#include "shared/os/files.h"

#include <QTimer>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/tcp.h>

namespace qd::kube::proxy {
namespace {

constexpr int kSocketFlags = SOCK_NONBLOCK | SOCK_CLOEXEC;
constexpr int kAcceptPauseMs = 1000;
constexpr uid_t kNobody = 65534;

bool isIpv6Only(nlmsghdr *header)
{
    int size = int(NLMSG_PAYLOAD(header, sizeof(inet_diag_msg)));
    auto *each = reinterpret_cast<rtattr *>(static_cast<inet_diag_msg *>(NLMSG_DATA(header)) + 1);
    for (; RTA_OK(each, size); each = RTA_NEXT(each, size)) {
        if (each->rta_type == INET_DIAG_SKV6ONLY)
            return *static_cast<quint8 *>(RTA_DATA(each)) != 0;
    }
    return false;
}

/// sock_diag(7) skips the connections, of which /proc/net/tcp may have very many.
Result<void> appendListening(quint8 family, Protocol protocol, QList<ListeningSocket> &found)
{
    const FileDescriptor link(socket(AF_NETLINK, SOCK_DGRAM | kSocketFlags, NETLINK_SOCK_DIAG));
    const quint32 states = 1U << (protocol == Protocol::Tcp ? TCP_LISTEN : TCP_CLOSE);
    const struct {
        nlmsghdr header;
        inet_diag_req_v2 body;
    } request{
        {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0},
        {family, quint8(protocol), 0, 0, states, {}}};
    if (send(link.get(), &request, sizeof request, 0) < 0)
        return errnoFailure("Cannot list the listening sockets");
    alignas(nlmsghdr) char buffer[32 << 10];
    for (ssize_t size = 0; (size = recv(link.get(), buffer, sizeof buffer, 0)) > 0;) {
        for (auto *header = reinterpret_cast<nlmsghdr *>(buffer); NLMSG_OK(header, size);
             header = NLMSG_NEXT(header, size)) {
            if (header->nlmsg_type != SOCK_DIAG_BY_FAMILY)
                continue;
            const auto &entry = *static_cast<inet_diag_msg *>(NLMSG_DATA(header));
            const auto &words = entry.id.idiag_src;
            const QHostAddress address =
                family == AF_INET ? QHostAddress(ntohl(words[0]))
                                  : QHostAddress(reinterpret_cast<const quint8 *>(words));
            if (!address.isLoopback())
                found.append(
                    {address,
                     {protocol, ntohs(entry.id.idiag_sport)},
                     entry.idiag_uid,
                     entry.idiag_inode,
                     isIpv6Only(header)});
        }
    }
    return {};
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
    if (fchown(server.get(), kNobody, kNobody) != 0 ||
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
        QD_TRY(appendListening(AF_INET, protocol, found));
        QD_TRY(appendListening(AF_INET6, protocol, found));
    }
    return found;
}

} // namespace qd::kube::proxy
