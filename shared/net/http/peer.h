// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QString>
#include <sys/types.h>

namespace qd::http {

/// Members of this group have full access to the local HTTP APIs.
inline constexpr const char *kAdminGroup = "quarterdeck";

/// The other end of a connection, as the kernel identifies it.
struct Peer {
    enum class Kind : quint8 {
        Unknown, ///< the lookup failed, for example because the client closed its socket
        Local,   ///< a process in this network namespace, or on a Unix socket
        Remote,  ///< another host, connected to an address other than loopback
        Relayed, ///< a client of a worker, which is never privileged
    };
    Kind kind = Kind::Unknown;

    // Set only for Kind::Local.
    uid_t uid = uid_t(-1);
    QString userName = {}; ///< empty if the uid has no passwd entry
    bool inAdminGroup = false;
};

/// Identifies the peer of a connected TCP or Unix socket. It queries the kernel and the user
/// database, so call it only when needed and keep the result.
Peer identifyPeer(int socket);

} // namespace qd::http
