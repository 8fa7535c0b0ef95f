// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"
#include "shared/os/file_descriptor.h"

#include <functional>
#include <linux/inet_diag.h>
#include <linux/netlink.h>

/// The sockets of a network namespace. Linux only.
namespace qd::os {

/// Runs `work` in the namespace at this path, and waits for it.
/// If the namespace cannot be entered, the error's message is only the system's reason.
Result<void> inNetworkNamespace(const QString &path, const std::function<Result<void>()> &work);

/// A new non-blocking socket in the namespace at this path; empty: the calling thread's.
/// An error's message is only the system's reason.
Result<FileDescriptor>
socketIn(const QString &networkNamespace, int family, int type, int protocol = 0);

struct SocketQuery {
    quint8 protocol = 0;
    quint32 states = 0;    ///< bits by TCP state
    quint8 extensions = 0; ///< bits by INET_DIAG_* less one
};

struct SocketEntry {
    const inet_diag_msg &socket;
    QByteArrayView attributes;

    /// The value of an INET_DIAG_* attribute; empty if it is missing.
    QByteArrayView attribute(int type) const;
};

/// Visits the IPv4 and IPv6 sockets in the namespace of `link`, a NETLINK_SOCK_DIAG socket.
Result<void> visitSockets(
    const FileDescriptor &link, SocketQuery query,
    const std::function<void(const SocketEntry &)> &visit);

/// The rows of a file such as /proc/net/udp6: family, state, local address, user and inode.
QList<inet_diag_msg> parseProcSockets(const QByteArray &text);

struct Listener {
    inet_diag_msg socket;
    bool isIpv6Only = false;

    quint16 port() const;
    /// The IPv4 address on which it accepts, or 0 for all. Empty if it accepts only IPv6.
    std::optional<quint32> ipv4Address() const;
};

/// The listening TCP sockets, or the unconnected UDP sockets, of the calling thread's namespace.
/// Without tcp_diag or udp_diag they come from /proc/net: `isIpv6Only` is then false, and a table
/// of 16 MiB or more is an error.
Result<QList<Listener>> listListeners(quint8 protocol);

} // namespace qd::os
