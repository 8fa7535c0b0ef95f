// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/tcp_owner.h"

#include "shared/net/http/container_socket.h"
#include "shared/os/socket_table.h"

#include <QtEndian>
#include <array>
#include <cstring>
#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

namespace qd::http {

namespace {

constexpr uint32_t kLoopbackInterface = 1; // the same in every network namespace

/// One end of a connection. An IPv4-mapped IPv6 address is stored as IPv4.
struct SocketEnd {
    uint8_t family = AF_INET;
    uint16_t port = 0;                    ///< network byte order
    std::array<uint32_t, 4> address = {}; ///< network byte order
    uint32_t scope = 0;                   ///< the interface of a link-local address

    bool isLoopback() const
    {
        if (family == AF_INET)
            return ntohl(address[0]) >> 24 == IN_LOOPBACKNET;
        return address == std::array<uint32_t, 4>{0, 0, 0, htonl(1)};
    }
};

/// `query` is getsockname or getpeername.
std::optional<SocketEnd> socketEnd(int (*query)(int, sockaddr *, socklen_t *), int socket)
{
    sockaddr_in6 six = {};
    socklen_t size = sizeof six;
    if (query(socket, reinterpret_cast<sockaddr *>(&six), &size) != 0)
        return std::nullopt;
    if (six.sin6_family == AF_INET) {
        sockaddr_in four = {};
        memcpy(&four, &six, sizeof four);
        return SocketEnd{AF_INET, four.sin_port, {four.sin_addr.s_addr}};
    }
    if (six.sin6_family != AF_INET6)
        return std::nullopt;
    SocketEnd end{AF_INET6, six.sin6_port, {}, six.sin6_scope_id};
    memcpy(end.address.data(), &six.sin6_addr, sizeof six.sin6_addr);
    if (IN6_IS_ADDR_V4MAPPED(&six.sin6_addr))
        return SocketEnd{AF_INET, end.port, {end.address[3]}};
    return end;
}

/// Sends one netlink request and returns the start of the reply; empty on any error. The
/// kernel queues its reply during send(), so this does not block.
template <class Reply, size_t minBytes = sizeof(Reply), class Body>
std::optional<Reply> queryKernel(int protocol, uint16_t type, const Body &body, uint16_t replyType)
{
    const FileDescriptor link(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, protocol));
    const struct {
        nlmsghdr header;
        Body body;
    } request{{NLMSG_LENGTH(sizeof body), type, NLM_F_REQUEST, 0, 0}, body};
    if (link.get() < 0 || ::send(link.get(), &request, sizeof request, 0) < 0)
        return std::nullopt;
    struct {
        nlmsghdr header;
        Reply body;
    } reply = {};
    sockaddr_nl sender = {};
    socklen_t size = sizeof sender;
    const ssize_t received = ::recvfrom(
        link.get(), &reply, sizeof reply, MSG_DONTWAIT, reinterpret_cast<sockaddr *>(&sender),
        &size);
    const bool isFromKernel = sender.nl_pid == 0;
    if (received < ssize_t(NLMSG_LENGTH(minBytes)) || !isFromKernel ||
        reply.header.nlmsg_type != replyType)
        return std::nullopt;
    return reply.body;
}

/// The kernel falls back to a listener on the same port if no connection matches, and reports uid 0
/// for a socket that its process has closed. Neither identifies the client.
bool isOpenConnection(const inet_diag_msg &found)
{
    const bool isConnected = found.idiag_state == TCP_ESTABLISHED ||
                             found.idiag_state == TCP_FIN_WAIT1 || // after shutdown(SHUT_WR)
                             found.idiag_state == TCP_FIN_WAIT2;
    return isConnected && found.idiag_inode != 0;
}

struct SocketReply {
    inet_diag_msg socket;
    std::array<char, 256> attributes; ///< zeros follow the last one
};

/// The cgroup v2 of the process that created the socket; 0 if the kernel does not report it.
quint64 cgroupIdOf(const SocketReply &reply)
{
    const os::SocketEntry entry{reply.socket, reply.attributes};
    const QByteArrayView id = entry.attribute(INET_DIAG_CGROUP_ID);
    return id.size() == sizeof(quint64) ? qFromUnaligned<quint64>(id.data()) : 0;
}

/// An RTM_GETROUTE request. The IPv4 lookup reads only the first word of the destination.
struct RouteQuery {
    rtmsg route;
    rtattr destinationHeader;
    std::array<uint32_t, 4> destination;
    rtattr interfaceHeader;
    uint32_t interfaceIndex;
};

} // namespace

std::optional<uid_t> tcpPeerOwner(int socket)
{
    const auto server = socketEnd(getsockname, socket);
    const auto client = socketEnd(getpeername, socket);
    if (!server || !client)
        return std::nullopt;
    inet_diag_req_v2 query = {};
    query.sdiag_family = client->family;
    query.sdiag_protocol = IPPROTO_TCP;
    query.idiag_states = ~0U;
    query.id.idiag_sport = client->port;
    query.id.idiag_dport = server->port;
    memcpy(query.id.idiag_src, client->address.data(), sizeof query.id.idiag_src);
    memcpy(query.id.idiag_dst, server->address.data(), sizeof query.id.idiag_dst);
    // This matches sockets that are bound to the interface, and those bound to none.
    query.id.idiag_if = client->scope != 0 ? client->scope : kLoopbackInterface;
    query.id.idiag_cookie[0] = query.id.idiag_cookie[1] = INET_DIAG_NOCOOKIE;
    const auto found = queryKernel<SocketReply, sizeof(inet_diag_msg)>(
        NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, query, SOCK_DIAG_BY_FAMILY);
    if (!found || !isOpenConnection(found->socket))
        return std::nullopt;
    // If the connection was reset in the meantime, a new one may have reused its ports.
    if (!socketEnd(getpeername, socket))
        return std::nullopt;
    const bool isContainer = isContainerSocket(cgroupIdOf(*found), found->socket.idiag_inode);
    return isContainer ? kContainerUid : found->socket.idiag_uid;
}

bool isRemoteTcpPeer(int socket)
{
    const auto server = socketEnd(getsockname, socket);
    const auto client = socketEnd(getpeername, socket);
    if (!server || !client || server->isLoopback() || client->isLoopback())
        return false;
    RouteQuery query = {};
    query.route.rtm_family = client->family;
    query.route.rtm_dst_len = client->family == AF_INET ? 32 : 128;
    query.destinationHeader = {RTA_LENGTH(sizeof query.destination), RTA_DST};
    query.destination = client->address;
    query.interfaceHeader = {RTA_LENGTH(sizeof query.interfaceIndex), RTA_OIF};
    query.interfaceIndex = client->scope;
    const auto route = queryKernel<rtmsg>(NETLINK_ROUTE, RTM_GETROUTE, query, RTM_NEWROUTE);
    return route && route->rtm_type == RTN_UNICAST;
}

} // namespace qd::http
