// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/packets.h"
#include "shared/os/file_descriptor.h"

#include <mutex>
#include <thread>

namespace qd::network {

/// The udp back end: a TUN device, and a thread that forwards between it and a UDP socket. A
/// datagram is one IPv4 packet without any further header. The device ends with this object.
class UdpTunnel {
public:
    static Result<std::unique_ptr<UdpTunnel>> open(const QString &device, quint16 port);
    ~UdpTunnel();
    Q_DISABLE_COPY_MOVE(UdpTunnel)

    quint16 port() const { return m_port; }
    /// Packets from the network are accepted only for `own`.
    void setRoutes(const Subnet &own, const QList<Peer> &peers);

private:
    struct Routes {
        Subnet own{0, 32};
        QList<Peer> peers;
    };

    UdpTunnel() = default;
    void run();
    bool encapsulate(Packet buffer, const Routes &routes) const;
    bool decapsulate(Packet buffer, const Routes &routes) const;

    quint16 m_port = 0;
    FileDescriptor m_device;
    FileDescriptor m_socket;
    FileDescriptor m_stop; ///< an eventfd
    std::mutex m_mutex;
    Routes m_routes; ///< guarded by m_mutex
    std::thread m_thread;
};

} // namespace qd::network
