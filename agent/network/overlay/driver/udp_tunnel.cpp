// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/driver/udp_tunnel.h"

#include "agent/network/overlay/driver/socket_address.h"

#include <array>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <tuple>
#include <vector>

#include <linux/if_tun.h>

namespace qd::network {
namespace {

constexpr size_t kMaxPacketBytes = 65'535;
/// Packets in one direction before the other one gets its turn.
constexpr int kPacketBatch = 64;
constexpr int kReceiveBufferBytes = 2 << 20;

} // namespace

Result<std::unique_ptr<UdpTunnel>> UdpTunnel::open(const QString &device, quint16 port)
{
    const auto failure = [](int error, const QString &what) {
        return fail(code::io, what + QStringLiteral(": ") + qt_error_string(error));
    };
    std::unique_ptr<UdpTunnel> tunnel(new UdpTunnel);
    tunnel->m_port = port;
    tunnel->m_socket =
        FileDescriptor(socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
    const int udp = tunnel->m_socket.get();
    const SocketAddress any(INADDR_ANY, port);
    if (udp < 0 || bind(udp, any.get(), any.size()) != 0) {
        const int error = errno;
        return failure(error, QStringLiteral("Cannot listen on UDP port %1").arg(port));
    }
    setsockopt(udp, SOL_SOCKET, SO_RCVBUFFORCE, &kReceiveBufferBytes, sizeof kReceiveBufferBytes);

    ifreq request{};
    request.ifr_flags = IFF_TUN | IFF_NO_PI;
    qstrncpy(request.ifr_name, qPrintable(device), IFNAMSIZ);
    tunnel->m_stop = FileDescriptor(eventfd(0, EFD_CLOEXEC));
    tunnel->m_device = FileDescriptor(::open("/dev/net/tun", O_RDWR | O_CLOEXEC | O_NONBLOCK));
    if (!tunnel->m_stop.isValid() || !tunnel->m_device.isValid() ||
        ioctl(tunnel->m_device.get(), TUNSETIFF, &request) != 0) {
        const int error = errno;
        return failure(error, QStringLiteral("Cannot create %1 with /dev/net/tun").arg(device));
    }
    tunnel->m_thread = std::thread(&UdpTunnel::run, tunnel.get());
    return tunnel;
}

UdpTunnel::~UdpTunnel()
{
    if (!m_thread.joinable())
        return;
    eventfd_write(m_stop.get(), 1);
    m_thread.join();
}

void UdpTunnel::setRoutes(const Subnet &own, const QList<Peer> &peers)
{
    const std::lock_guard lock(m_mutex);
    m_routes = {own, peers};
}

void UdpTunnel::run()
{
    pthread_setname_np(pthread_self(), "overlay-udp");
    std::vector<quint8> buffer(kMaxPacketBytes);
    std::array<pollfd, 3> sources{
        {{m_stop.get(), POLLIN, 0}, {m_device.get(), POLLIN, 0}, {m_socket.get(), POLLIN, 0}}};
    auto &[stop, device, udp] = sources;
    while (true) {
        if (poll(sources.data(), sources.size(), -1) < 0)
            continue;
        if (stop.revents != 0 || (device.revents & POLLERR)) // the device was deleted
            return;
        std::unique_lock lock(m_mutex);
        const Routes routes = m_routes;
        lock.unlock();
        for (int i = 0; device.revents != 0 && i < kPacketBatch; ++i) {
            if (!encapsulate(buffer, routes))
                break;
        }
        for (int i = 0; udp.revents != 0 && i < kPacketBatch; ++i) {
            if (!decapsulate(buffer, routes))
                break;
        }
    }
}

// Both return false if there was no packet. One that cannot be sent is dropped, as on any link.
bool UdpTunnel::encapsulate(Packet buffer, const Routes &routes) const
{
    const ssize_t size = read(m_device.get(), buffer.data(), buffer.size());
    if (size < 0)
        return false;
    const Packet packet = buffer.first(size_t(size));
    const auto header = parsePacketHeader(packet);
    if (!header)
        return true;
    if (const auto hop = nextHop(routes.peers, header->destination); !hop) {
        if (const QByteArray reply = unreachablePacket(packet, *header); !reply.isEmpty())
            std::ignore = write(m_device.get(), reply.constData(), size_t(reply.size()));
    } else if (decrementTtl(packet)) {
        const SocketAddress to(*hop, m_port);
        sendto(m_socket.get(), packet.data(), packet.size(), 0, to.get(), to.size());
    }
    return true;
}

bool UdpTunnel::decapsulate(Packet buffer, const Routes &routes) const
{
    const ssize_t size = recv(m_socket.get(), buffer.data(), buffer.size(), 0);
    if (size < 0)
        return false;
    const Packet packet = buffer.first(size_t(size));
    const auto header = parsePacketHeader(packet);
    if (header && routes.own.contains(header->destination) && decrementTtl(packet))
        std::ignore = write(m_device.get(), packet.data(), packet.size());
    return true;
}

} // namespace qd::network
