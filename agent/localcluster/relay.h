// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/localcluster/network_namespace.h"

#include <array>
#include <compare>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>

namespace qd::host {

/// An IPv4 address, in host byte order, and a TCP port.
struct TcpAddress {
    quint32 ip = 0;
    quint16 port = 0;
    // NOLINTNEXTLINE(modernize-use-nullptr): a false positive of clang-tidy 14
    auto operator<=>(const TcpAddress &) const = default;
};

/// Forwards TCP connections between network namespaces.
///
/// The agent authorizes an HTTP caller by the owner of the caller's socket. The relay therefore
/// gives each outgoing socket the owner of the incoming one, or kUnidentifiedUid if the caller is
/// not a process in the listener's namespace.
class Relay {
public:
    static constexpr uid_t kUnidentifiedUid = 0xffff'fffe;

    /// The namespaces must outlive the relay.
    struct Rule {
        const NetworkNamespace *from = nullptr;
        TcpAddress listen;
        const NetworkNamespace *to = nullptr;
        TcpAddress target;
        // NOLINTNEXTLINE(modernize-use-nullptr): a false positive of clang-tidy 14
        auto operator<=>(const Rule &) const = default;
    };

    Relay();

    /// Readable when process() has work to do.
    int descriptor() const { return m_epoll.get(); }
    /// Accepts connections and moves data, without blocking.
    void process();
    /// Opens and closes listeners; established connections stay. A rule whose address is in use is
    /// logged once and tried again in the next call.
    void setRules(const std::set<Rule> &rules);
    bool isListening(const Rule &rule) const { return m_listeners.contains(rule); }

private:
    struct Side {
        FileDescriptor socket;
        bool isDrained = false; ///< nothing more is read from this socket
        bool isFull = false;    ///< this socket accepts no data for now
        uint32_t events = 0;    ///< registered with epoll
    };
    struct Connection {
        std::array<Side, 2> sides; ///< the caller, then the target
        bool isConnecting = true;
    };

    Result<void> listen(const Rule &rule);
    void accept(const Rule &rule, int listener);
    void serve(Connection &connection, int socket);
    bool transfer(Side &source, Side &sink);
    bool updateEvents(Connection &connection);
    void close(Connection &connection, bool isReset);

    FileDescriptor m_epoll;
    size_t m_maxConnections = 0;
    std::map<Rule, FileDescriptor> m_listeners;
    std::unordered_map<int, Rule> m_rules; ///< by listening socket
    std::set<Rule> m_failed;
    std::unordered_map<int, std::shared_ptr<Connection>> m_connections; ///< by either socket
    std::vector<char> m_buffer;
};

} // namespace qd::host
