// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/kube/proxy/engine/service.h"
#include "agent/network/overlay/engine/visitors.h"

/// The nftables objects of a Service. All their text is made of constants and numbers.
namespace qd::kube::proxy {

inline constexpr char kTableName[] = "quarterdeck";
/// The agent's DNS server listens here; port 53 of dnsAddress() is redirected to it.
/// Below 1024, so that no unprivileged program can take the port and receive the queries.
inline constexpr quint16 kDnsListenPort = 753;
static_assert(kDnsListenPort < 1024);
using network::kVisitorDscp;

struct Item {
    enum class Type { Set, Chain, Element };
    Type type = Type::Chain;
    QByteArray name; ///< for an element, that of its set or map
    QByteArray key;  ///< elements only

    friend bool operator<(const Item &a, const Item &b)
    {
        return std::tie(a.type, a.name, a.key) < std::tie(b.type, b.name, b.key);
    }
};

/// An address and a port. The address 0 stands for a NodePort, and the port 0 for all ports.
using Target = std::pair<Ipv4, quint16>;
using Backends = std::vector<Target>;
/// The backends of each UDP frontend.
using UdpRoutes = std::map<Target, std::set<Target>>;
using NodePort = std::pair<Protocol, quint16>;

struct ServiceRules {
    /// A set's declaration, a chain's rules (one a line), or an element's verdict, if it has one.
    std::map<Item, QByteArray> items;
    UdpRoutes udpRoutes;
    std::set<NodePort> nodePorts;
};

/// The ready backends or, if there is none, those that still serve while they terminate.
Backends usableBackends(const ServicePort &port, const std::optional<QString> &onNode);

ServiceRules rulesFor(const Service &service, const QString &nodeName);

/// The table's maps and base chains, as an nft script.
QByteArray baseRules(const network::Subnet &services);

/// A UDP entry of the connection tracking table.
struct UdpFlow {
    Target destination; ///< before NAT
    Target backend;     ///< after NAT
};

/// Whether the flow goes to one of these frontends, but not to one of its backends.
bool isStale(
    const UdpFlow &flow, const UdpRoutes &routes, Ipv4 nodeIp,
    const network::Subnet &services = network::kDefaultServiceRange);

} // namespace qd::kube::proxy
