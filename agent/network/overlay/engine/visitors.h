// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"

/// A node that passes a visitor on to another node, or from IPv6 to IPv4, must send from its own
/// address to get the replies. Programs trust that address, so the server's node replaces it.
///
///     visitor --> entry node: own address, kVisitorDscp --> server's node: kVisitorStandIn -->
///     server
namespace qd::network {

/// Marks those packets, also for network policy. Unlike a packet mark, it reaches other nodes. It
/// is for local use (RFC 2474).
inline constexpr int kVisitorDscp = 15;

/// 192.88.99.200, of the former anycast range of 6to4, which no machine has. Unlike the ranges that
/// are reserved or for documentation, it is not private to Python's `ipaddress`.
inline constexpr Ipv4 kVisitorStandIn = 0xc05863c8;

} // namespace qd::network
