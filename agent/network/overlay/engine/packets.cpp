// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/engine/packets.h"

#include <QtEndian>
#include <array>

namespace qd::network {
namespace {

constexpr size_t kIpHeaderBytes = 20;
constexpr size_t kIcmpHeaderBytes = 8;
constexpr size_t kFragmentOffset = 6;
constexpr size_t kTtlOffset = 8;
constexpr size_t kProtocolOffset = 9;
constexpr size_t kChecksumOffset = 10;
constexpr size_t kSourceOffset = 12;
constexpr size_t kDestinationOffset = 16;
constexpr quint8 kIcmpProtocol = 1;
constexpr quint8 kIcmpEchoReply = 0;
constexpr quint8 kIcmpUnreachable = 3;
constexpr quint8 kIcmpEchoRequest = 8;

void updateChecksum(Packet covered, size_t offset)
{
    qToBigEndian<quint16>(0, &covered[offset]);
    qToBigEndian(internetChecksum(covered), &covered[offset]);
}

Packet bytesOf(QByteArray &buffer)
{
    return {reinterpret_cast<quint8 *>(buffer.data()), size_t(buffer.size())};
}

} // namespace

quint16 internetChecksum(std::span<const quint8> bytes)
{
    quint64 sum = 0;
    for (size_t i = 0; i < bytes.size(); ++i)
        sum += quint64(bytes[i]) << (i % 2 == 0 ? 8 : 0);
    while (sum > 0xffff)
        sum = (sum & 0xffff) + (sum >> 16);
    return quint16(~sum);
}

std::optional<PacketHeader> parsePacketHeader(Packet packet)
{
    if (packet.size() < kIpHeaderBytes || packet[0] >> 4 != 4)
        return std::nullopt;
    const size_t size = size_t(packet[0] & 15) * 4;
    if (size < kIpHeaderBytes || size > packet.size())
        return std::nullopt;
    return PacketHeader{
        size, packet[kProtocolOffset], qFromBigEndian<Ipv4>(&packet[kSourceOffset]),
        qFromBigEndian<Ipv4>(&packet[kDestinationOffset])};
}

bool decrementTtl(Packet packet)
{
    if (packet[kTtlOffset] <= 1)
        return false;
    --packet[kTtlOffset];
    // An incremental update (RFC 1624), so that a damaged header stays detectable.
    const quint32 sum = quint16(~qFromBigEndian<quint16>(&packet[kChecksumOffset])) + 0xfeffU;
    qToBigEndian(quint16(~(sum + (sum >> 16))), &packet[kChecksumOffset]);
    return true;
}

std::optional<Ipv4> nextHop(const QList<Peer> &peers, Ipv4 destination)
{
    const Peer *best = nullptr;
    for (const Peer &peer : peers) {
        if (peer.subnet.contains(destination) &&
            (!best || peer.subnet.length > best->subnet.length))
            best = &peer;
    }
    return best ? std::optional(best->holder.publicIp) : std::nullopt;
}

QByteArray unreachablePacket(Packet packet, const PacketHeader &header)
{
    if (header.protocol == kIcmpProtocol ||
        (qFromBigEndian<quint16>(&packet[kFragmentOffset]) & 0x1fff) != 0)
        return {};
    const Packet original = packet.first(std::min(packet.size(), header.size + 8));
    QByteArray buffer(qsizetype(kIpHeaderBytes + kIcmpHeaderBytes + original.size()), '\0');
    const Packet reply = bytesOf(buffer);
    reply[0] = 0x45;
    qToBigEndian(quint16(reply.size()), &reply[2]);
    reply[kTtlOffset] = 8;
    reply[kProtocolOffset] = kIcmpProtocol;
    // The kernel would drop a packet from one of its own addresses.
    qToBigEndian(header.destination, &reply[kSourceOffset]);
    qToBigEndian(header.source, &reply[kDestinationOffset]);
    updateChecksum(reply.first(kIpHeaderBytes), kChecksumOffset);
    const Packet icmp = reply.subspan(kIpHeaderBytes);
    icmp[0] = kIcmpUnreachable;
    std::copy(original.begin(), original.end(), icmp.subspan(kIcmpHeaderBytes).begin());
    updateChecksum(icmp, 2);
    return buffer;
}

QByteArray echoRequest(quint64 token, int packetBytes)
{
    QByteArray buffer(kIcmpHeaderBytes + sizeof token, '\0');
    buffer = buffer.leftJustified(packetBytes - qsizetype(kIpHeaderBytes), '\0');
    const Packet icmp = bytesOf(buffer);
    icmp[0] = kIcmpEchoRequest;
    qToBigEndian(quint32(token), &icmp[4]); // identifier and sequence number
    qToBigEndian(token, &icmp[kIcmpHeaderBytes]);
    updateChecksum(icmp, 2);
    return buffer;
}

std::optional<quint64> echoReplyToken(Packet packet)
{
    const auto header = parsePacketHeader(packet);
    if (!header || header->protocol != kIcmpProtocol)
        return std::nullopt;
    const Packet icmp = packet.subspan(header->size);
    if (icmp.size() < kIcmpHeaderBytes + sizeof(quint64) || icmp[0] != kIcmpEchoReply)
        return std::nullopt;
    return qFromBigEndian<quint64>(&icmp[kIcmpHeaderBytes]);
}

} // namespace qd::network
