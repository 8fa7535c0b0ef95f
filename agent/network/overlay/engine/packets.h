// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/lease.h"

#include <span>

/// The IPv4 packets of the udp back end and of probes.
namespace qd::network {

using Packet = std::span<quint8>;

quint16 internetChecksum(std::span<const quint8> bytes);

struct PacketHeader {
    size_t size = 0;
    quint8 protocol = 0;
    Ipv4 source = 0;
    Ipv4 destination = 0;
};

/// None if the packet is not IPv4 or is shorter than its header.
std::optional<PacketHeader> parsePacketHeader(Packet packet);

/// For a packet with a valid header. False if the packet has expired and must be dropped.
bool decrementTtl(Packet packet);

/// The public address of the peer with the longest matching prefix.
std::optional<Ipv4> nextHop(const QList<Peer> &peers, Ipv4 destination);

/// The ICMP "network unreachable" packet for an unroutable one. Empty for ICMP packets and for
/// later fragments.
QByteArray unreachablePacket(Packet packet, const PacketHeader &header);

/// An ICMP echo request, without an IP header. It is padded to `packetBytes` with that header.
QByteArray echoRequest(quint64 token, int packetBytes = 0);
/// The token of an echo reply, given with its IP header.
std::optional<quint64> echoReplyToken(Packet packet);

} // namespace qd::network
