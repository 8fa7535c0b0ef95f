// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"

#include <netinet/in.h>

namespace qd::network {

/// An IPv4 address for bind() and sendto().
class SocketAddress {
public:
    explicit SocketAddress(Ipv4 address, quint16 port = 0)
        : m_address{AF_INET, htons(port), {htonl(address)}, {}}
    {
    }
    const sockaddr *get() const { return reinterpret_cast<const sockaddr *>(&m_address); }
    socklen_t size() const { return sizeof m_address; }

private:
    sockaddr_in m_address;
};

} // namespace qd::network
