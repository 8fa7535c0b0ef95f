// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/network/overlay/engine/subnet.h"
#include "shared/base/result.h"

#include <QList>
#include <memory>

struct nl_sock;

namespace qd::network {

/// Marks the overlay's routes, so that obsolete ones are found after a restart.
inline constexpr quint8 kRouteProtocol = 113;
/// Marks floating addresses. They are renewed several times a second, which KernelMonitor ignores.
inline constexpr char kFloatingLabel[] = "qd:floating";

struct VxlanSettings {
    quint32 vni = 0;
    quint16 port = 0;
    Ipv4 local = 0;
    int uplink = 0;
    bool learning = false;

    bool operator==(const VxlanSettings &) const = default;
};

struct Link {
    int index = 0;
    QString name;
    QString alias;
    QByteArray mac;
    int mtu = 0;
    bool isUp = false;
    bool isLoopback = false;
    std::optional<VxlanSettings> vxlan;

    bool operator==(const Link &) const = default;
};

struct Address {
    int link = 0;
    Subnet address;
    QString label;

    bool operator==(const Address &) const = default;
};

/// A unicast route of the main table.
struct Route {
    Subnet destination;
    Ipv4 gateway = 0;
    int link = 0;
    bool isOnLink = false;
    quint8 protocol = kRouteProtocol;
    int mtu = 0; ///< 0: that of the link

    // NOLINTNEXTLINE(modernize-use-nullptr): a false positive of clang-tidy 14
    auto operator<=>(const Route &) const = default;
};

/// An ARP entry, or a VXLAN forwarding entry, whose address is that of the remote tunnel endpoint.
struct Neighbour {
    enum class Table { Arp, Forwarding };
    Table table = Table::Arp;
    int link = 0;
    Ipv4 address = 0;
    QByteArray mac;

    bool operator==(const Neighbour &) const = default;
};

/// IPv4 networking through libnl-route. Every call blocks. Errors hold the kernel's reason.
class Netlink {
public:
    static Result<std::unique_ptr<Netlink>> open();
    ~Netlink();
    Q_DISABLE_COPY_MOVE(Netlink)

    Result<QList<Link>> links();
    Result<void>
    addVxlan(const QString &name, const VxlanSettings &settings, const QByteArray &mac);
    /// For a type without settings, such as "wireguard".
    Result<void> addLink(const QString &name, const char *type);
    /// Applies the alias, MAC address and MTU, and brings the link up.
    Result<void> configure(const Link &link);
    Result<void> remove(const Link &link);

    Result<QList<Address>> addresses();
    Result<void> add(const Address &address);
    /// Adds or renews an address that the kernel removes after this time.
    Result<void> addExpiring(const Address &address, quint32 seconds);
    Result<void> remove(const Address &address);

    Result<QList<Route>> routes();
    /// Replaces a route with the same destination.
    Result<void> add(const Route &route);
    Result<void> remove(const Route &route);
    /// Adds it to the table with the number `mark`, and a rule that sends such packets there.
    Result<void> addMarkedRoute(const Route &route, quint32 mark);
    /// Succeeds if there is none.
    Result<void> removeMarkRule(quint32 mark);

    /// Only permanent entries.
    Result<QList<Neighbour>> neighbours(Neighbour::Table table, int link);
    Result<void> add(const Neighbour &neighbour);
    Result<void> remove(const Neighbour &neighbour);

private:
    Netlink();
    Result<void> check(int status);
    Result<void> send(int type, int flags, const Neighbour &neighbour);

    nl_sock *m_socket;
    int m_kernelError = 0; ///< libnl's own codes lose most of it
};

} // namespace qd::network
