// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <optional>
#include <sys/types.h>

/// Netlink queries about the other end of an accepted TCP connection. They need no privileges.
namespace qd::http {

/// Stands for every user of a container, whose author chooses its uids.
inline constexpr uid_t kContainerUid = uid_t(-3);

/// The uid that owns the client's socket, from sock_diag(7). Empty unless that socket is in this
/// network namespace, connected, and still held by a process. kContainerUid for a container's.
std::optional<uid_t> tcpPeerOwner(int socket);

/// True only if the connection provably comes from another host or network namespace: it did not
/// arrive on a loopback address, and the routing table does not treat its source as local.
bool isRemoteTcpPeer(int socket);

} // namespace qd::http
