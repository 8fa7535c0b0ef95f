// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/net/http/peer.h"

#include "shared/net/http/tcp_owner.h"

#include <algorithm>
#include <cerrno>
#include <grp.h>
#include <optional>
#include <pwd.h>
#include <sys/socket.h>
#include <vector>

namespace qd::http {

namespace {

constexpr size_t kMinEntryBytes = 4096;
constexpr size_t kMaxEntryBytes = 4 * 1024 * 1024;

/// Calls getpwuid_r or getgrnam_r. The strings in `entry` point into `buffer`.
template <class Query, class Key, class Entry>
bool findEntry(Query query, Key key, Entry &entry, std::vector<char> &buffer)
{
    for (size_t size = kMinEntryBytes; size <= kMaxEntryBytes; size *= 4) {
        buffer.resize(size);
        Entry *found = nullptr;
        if (query(key, &entry, buffer.data(), buffer.size(), &found) != ERANGE)
            return found != nullptr;
    }
    return false;
}

std::optional<gid_t> adminGroupId()
{
    group entry = {};
    std::vector<char> buffer;
    if (!findEntry(getgrnam_r, kAdminGroup, entry, buffer))
        return std::nullopt;
    return entry.gr_gid;
}

/// The user's groups according to the user database.
std::vector<gid_t> groupsOfUser(const passwd &user)
{
    std::vector<gid_t> groups(64);
    int count = int(groups.size());
    if (getgrouplist(user.pw_name, user.pw_gid, groups.data(), &count) < 0) {
        groups.resize(size_t(count));
        if (getgrouplist(user.pw_name, user.pw_gid, groups.data(), &count) < 0)
            return {};
    }
    groups.resize(size_t(count));
    return groups;
}

/// The supplementary groups of the process that connected to a Unix socket.
std::vector<gid_t> groupsOfProcess(int socket)
{
    gid_t unused = 0;
    socklen_t size = 0;
    if (getsockopt(socket, SOL_SOCKET, SO_PEERGROUPS, &unused, &size) == 0 || errno != ERANGE)
        return {};
    std::vector<gid_t> groups(size / sizeof(gid_t));
    if (getsockopt(socket, SOL_SOCKET, SO_PEERGROUPS, groups.data(), &size) != 0)
        return {};
    return groups;
}

/// `groups` are those that the kernel reported; the user database may add more.
Peer localPeer(uid_t uid, std::vector<gid_t> groups)
{
    Peer peer{Peer::Kind::Local, uid};
    passwd user = {};
    std::vector<char> buffer;
    const bool hasEntry = findEntry(getpwuid_r, uid, user, buffer);
    if (hasEntry)
        peer.userName = QString::fromLocal8Bit(user.pw_name);
    const auto admins = uid == 0 ? std::nullopt : adminGroupId();
    if (!admins)
        return peer;
    if (hasEntry) {
        const std::vector<gid_t> listed = groupsOfUser(user);
        groups.insert(groups.end(), listed.begin(), listed.end());
    }
    peer.inAdminGroup = std::find(groups.begin(), groups.end(), *admins) != groups.end();
    return peer;
}

Peer unixPeer(int socket)
{
    ucred credentials = {};
    socklen_t size = sizeof credentials;
    if (getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &credentials, &size) != 0)
        return {};
    std::vector<gid_t> groups = groupsOfProcess(socket);
    groups.push_back(credentials.gid);
    return localPeer(credentials.uid, std::move(groups));
}

} // namespace

Peer identifyPeer(int socket)
{
    int family = AF_UNSPEC;
    socklen_t size = sizeof family;
    if (getsockopt(socket, SOL_SOCKET, SO_DOMAIN, &family, &size) != 0)
        return {};
    if (family == AF_UNIX)
        return unixPeer(socket);
    if (const auto uid = tcpPeerOwner(socket))
        return localPeer(*uid, {});
    return {isRemoteTcpPeer(socket) ? Peer::Kind::Remote : Peer::Kind::Unknown};
}

} // namespace qd::http
