// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/socket_table.h"

#include "shared/os/files.h"

#include <linux/rtnetlink.h>
#include <linux/sock_diag.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/socket.h>
#include <thread>

namespace qd::os {
namespace {

constexpr qsizetype kMaxSocketTableBytes = 16 << 20;

/// Returns an errno. The kernel queues each part of the dump while the previous one is being
/// received, so this never waits.
int visitFamily(
    int link, quint8 family, SocketQuery query,
    const std::function<void(const SocketEntry &)> &visit)
{
    const struct {
        nlmsghdr header;
        inet_diag_req_v2 body;
    } request{
        {sizeof request, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST | NLM_F_DUMP, 0, 0},
        {family, query.protocol, query.extensions, 0, query.states, {}}};
    if (::send(link, &request, sizeof request, 0) < 0)
        return errno;
    alignas(nlmsghdr) char buffer[32 << 10];
    for (;;) {
        ssize_t size = ::recv(link, buffer, sizeof buffer, MSG_DONTWAIT);
        if (size <= 0)
            return size < 0 ? errno : EIO;
        for (auto *header = reinterpret_cast<nlmsghdr *>(buffer); NLMSG_OK(header, size);
             header = NLMSG_NEXT(header, size)) {
            if (header->nlmsg_type == NLMSG_DONE || header->nlmsg_type == NLMSG_ERROR)
                return -*static_cast<int *>(NLMSG_DATA(header));
            const auto *entry = static_cast<inet_diag_msg *>(NLMSG_DATA(header));
            const QByteArrayView attributes(
                reinterpret_cast<const char *>(entry + 1),
                qsizetype(NLMSG_PAYLOAD(header, sizeof *entry)));
            visit({*entry, attributes});
        }
    }
}

Result<QList<Listener>> readProcListeners(SocketQuery query)
{
    const QString path =
        query.protocol == IPPROTO_TCP ? "/proc/thread-self/net/tcp" : "/proc/thread-self/net/udp";
    const QByteArray ipv4 = readOrEmpty(path, kMaxSocketTableBytes);
    const QByteArray ipv6 = readOrEmpty(path + u'6', kMaxSocketTableBytes); // a kernel may lack it
    if (ipv4.isEmpty())
        return fail(code::io, "Cannot read " + path);
    if (std::max(ipv4.size(), ipv6.size()) == kMaxSocketTableBytes)
        return fail(code::io, "Too many sockets in " + path);
    QList<Listener> found;
    for (const inet_diag_msg &socket : parseProcSockets(ipv4) + parseProcSockets(ipv6)) {
        if ((query.states & 1U << socket.idiag_state) != 0)
            found.append({socket});
    }
    return found;
}

} // namespace

Result<void> inNetworkNamespace(const QString &path, const std::function<Result<void>()> &work)
{
    Result<void> outcome;
    // The thread exits, so that none is left in the namespace.
    std::thread([&] {
        const FileDescriptor space = openFile(path);
        const bool hasEntered = space.isValid() && setns(space.get(), CLONE_NEWNET) == 0;
        outcome = hasEntered ? work() : fail(code::io, qt_error_string(errno));
    }).join();
    return outcome;
}

Result<FileDescriptor> socketIn(const QString &networkNamespace, int family, int type, int protocol)
{
    FileDescriptor created; // it stays in the namespace where it was created
    const auto create = [&] {
        created = FileDescriptor(::socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, protocol));
        return created.isValid() ? Result<void>() : fail(code::io, qt_error_string(errno));
    };
    QD_TRY(networkNamespace.isEmpty() ? create() : inNetworkNamespace(networkNamespace, create));
    return created;
}

QByteArrayView SocketEntry::attribute(int type) const
{
    qsizetype left = attributes.size();
    for (const auto *each = reinterpret_cast<const rtattr *>(attributes.data()); RTA_OK(each, left);
         each = RTA_NEXT(each, left)) {
        if (each->rta_type == type)
            return {static_cast<const char *>(RTA_DATA(each)), qsizetype(RTA_PAYLOAD(each))};
    }
    return {};
}

Result<void> visitSockets(
    const FileDescriptor &link, SocketQuery query,
    const std::function<void(const SocketEntry &)> &visit)
{
    for (const quint8 family : {AF_INET, AF_INET6}) {
        if (const int error = visitFamily(link.get(), family, query, visit); error != 0)
            return fail(code::io, qt_error_string(error));
    }
    return {};
}

QList<inet_diag_msg> parseProcSockets(const QByteArray &text)
{
    QList<inet_diag_msg> sockets;
    for (const QByteArray &line : text.split('\n')) {
        const QByteArrayList fields = line.simplified().split(' ');
        const QByteArray local = fields.value(1);
        const qsizetype digits = local.indexOf(':');
        if (fields.size() < 10 || (digits != 8 && digits != 32))
            continue;
        inet_diag_msg &socket = sockets.emplaceBack();
        socket.idiag_family = digits == 8 ? AF_INET : AF_INET6;
        // The kernel converts the byte order of the port, but not that of the address's words.
        for (qsizetype word = 0; word < digits / 8; ++word)
            socket.id.idiag_src[word] = local.mid(8 * word, 8).toUInt(nullptr, 16);
        socket.id.idiag_sport = htons(local.mid(digits + 1).toUShort(nullptr, 16));
        socket.idiag_state = quint8(fields[3].toUInt(nullptr, 16));
        socket.idiag_uid = fields[7].toUInt();
        socket.idiag_inode = fields[9].toUInt();
    }
    return sockets;
}

quint16 Listener::port() const
{
    return ntohs(socket.id.idiag_sport);
}

std::optional<quint32> Listener::ipv4Address() const
{
    const auto &words = socket.id.idiag_src;
    if (socket.idiag_family == AF_INET)
        return ntohl(words[0]);
    const bool isMapped = words[2] == htonl(0xffff) || (words[2] == 0 && words[3] == 0);
    if (!isIpv6Only && words[0] == 0 && words[1] == 0 && isMapped)
        return ntohl(words[3]);
    return std::nullopt;
}

Result<QList<Listener>> listListeners(quint8 protocol)
{
    const SocketQuery query{protocol, 1U << (protocol == IPPROTO_TCP ? TCP_LISTEN : TCP_CLOSE)};
    QList<Listener> found;
    const auto add = [&found](const SocketEntry &entry) {
        found.append({entry.socket, entry.attribute(INET_DIAG_SKV6ONLY).startsWith('\1')});
    };
    const auto link = socketIn({}, AF_NETLINK, SOCK_DGRAM, NETLINK_SOCK_DIAG);
    if (link && visitSockets(*link, query, add))
        return found;
    return readProcListeners(query);
}

} // namespace qd::os
