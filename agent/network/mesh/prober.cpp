// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/mesh/prober.h"

#include "agent/network/overlay/driver/socket_address.h"
#include "agent/network/overlay/engine/packets.h"

#include <array>
#include <chrono>

namespace qd::mesh {
namespace {

constexpr quint32 kMaxRoundTripUs = 10'000'000;
constexpr int kMaxRepliesInOneTurn = 256;

quint32 wrappingNowUs()
{
    return quint32(
        std::chrono::steady_clock::now().time_since_epoch() / std::chrono::microseconds(1));
}

quint64 tokenOf(const Probe &probe, quint32 sentUs)
{
    return quint64(sentUs) << 32 | quint32(probe.target << 16) | quint16(probe.size);
}

} // namespace

Result<std::unique_ptr<Prober>> Prober::open(Ipv4 source, Replied replied)
{
    FileDescriptor icmp(socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMP));
    const network::SocketAddress from(source);
    const int mode = IP_PMTUDISC_PROBE; // probes may exceed the route's MTU
    if (!icmp.isValid() || bind(icmp.get(), from.get(), from.size()) != 0 ||
        setsockopt(icmp.get(), IPPROTO_IP, IP_MTU_DISCOVER, &mode, sizeof mode) != 0)
        return fail(code::io, "Cannot open a socket for probes: " + qt_error_string(errno));
    return std::unique_ptr<Prober>(new Prober(std::move(icmp), std::move(replied)));
}

Prober::Prober(FileDescriptor socket, Replied replied)
    : m_socket(std::move(socket))
    , m_replied(std::move(replied))
    , m_notifier(m_socket.get(), QSocketNotifier::Read)
{
    QObject::connect(&m_notifier, &QSocketNotifier::activated, [this] { receive(); });
}

void Prober::send(const Probe &probe)
{
    const QByteArray request = network::echoRequest(tokenOf(probe, wrappingNowUs()), probe.size);
    const network::SocketAddress to(probe.target);
    sendto(m_socket.get(), request.constData(), size_t(request.size()), 0, to.get(), to.size());
}

void Prober::receive()
{
    std::array<quint8, 128> buffer{};
    for (int i = 0; i < kMaxRepliesInOneTurn; ++i) {
        sockaddr_in from{};
        socklen_t length = sizeof from;
        const ssize_t size = recvfrom(
            m_socket.get(), buffer.data(), buffer.size(), 0, reinterpret_cast<sockaddr *>(&from),
            &length);
        if (size < 0)
            return;
        const auto token = network::echoReplyToken(network::Packet(buffer).first(size_t(size)));
        if (!token)
            continue;
        const Probe probe{ntohl(from.sin_addr.s_addr), quint16(*token)};
        const auto sentUs = quint32(*token >> 32);
        const quint32 roundTripUs = wrappingNowUs() - sentUs;
        if (*token == tokenOf(probe, sentUs) && roundTripUs < kMaxRoundTripUs)
            m_replied(probe, roundTripUs);
    }
}

} // namespace qd::mesh
