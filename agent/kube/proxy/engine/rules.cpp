// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/engine/rules.h"

#include "agent/kube/core/settings.h"

#include <QByteArrayList>

namespace qd::kube::proxy {
namespace {

// The bit that kube-proxy uses too.
constexpr char kMarkForMasquerade[] = "meta mark set meta mark | 0x4000";
/// The time to load a table grows with the square of the number of its maps.
constexpr size_t kMaxBackendsWithoutMap = 16;

/// The start of a rule that matches one connection in `count`.
QByteArray oneIn(qsizetype count)
{
    return count == 1 ? QByteArray() : "numgen random mod " + QByteArray::number(count) + " == 0 ";
}

QByteArray addressText(Ipv4 address)
{
    return network::formatIpv4(address).toLatin1();
}

/// Adds the objects of one port of a Service.
class PortWriter {
public:
    PortWriter(
        ServiceRules &rules, const Service &service, const ServicePort &port,
        const QString &nodeName)
        : m_rules(rules)
        , m_service(service)
        , m_port(port)
        , m_protocol(port.protocol == Protocol::Tcp ? "tcp" : "udp")
        , m_prefix(
              m_protocol + '-' + addressText(service.clusterIp) + '-' +
              QByteArray::number(port.port))
        , m_all(usableBackends(port, std::nullopt))
        , m_local(usableBackends(port, nodeName))
    {
    }

    void write()
    {
        // The built-in DNS server stands in for a Service on its address that has no backends.
        if (m_all.empty() && m_port.port == 53 && m_service.hasDnsAddress)
            return;
        const bool isLocal = m_service.isInternalLocal;
        addFrontend({m_service.clusterIp, m_port.port}, addBalancer(isLocal), !isLocal, isLocal);
        if (m_port.isClosed ||
            (m_port.nodePort == 0 && m_port.published == 0 && m_service.externalIps.empty()))
            return;
        const QByteArray external = addAddressList(addExternalChain());
        for (const Ipv4 address : m_service.externalIps)
            addFrontend({address, m_port.port}, external, true, m_service.isExternalLocal);
        if (m_port.published != 0)
            addFrontend({0, m_port.published}, external, true, m_service.isExternalLocal);
        if (m_port.nodePort != 0) {
            addFrontend({0, m_port.nodePort}, external, true, m_service.isExternalLocal);
            m_rules.nodePorts.emplace(m_port.protocol, m_port.nodePort);
        }
    }

private:
    void addFrontend(Target frontend, const QByteArray &chain, bool usesAll, bool usesLocal)
    {
        const QByteArray key = m_protocol + " . " + QByteArray::number(frontend.second);
        const Item element =
            frontend.first == 0
                ? Item{Item::Type::Element, "node-ports", key}
                : Item{Item::Type::Element, "frontends", addressText(frontend.first) + " . " + key};
        m_rules.items[element] = "goto " + chain;
        if (m_port.protocol != Protocol::Udp)
            return;
        std::set<Target> &backends = m_rules.udpRoutes[frontend];
        if (usesAll)
            backends.insert(m_all.begin(), m_all.end());
        if (usesLocal)
            backends.insert(m_local.begin(), m_local.end());
    }

    QByteArray addChain(const char *suffix, const QByteArrayList &rules)
    {
        QByteArray name = m_prefix + suffix;
        m_rules.items[{Item::Type::Chain, name, {}}] = rules.join('\n');
        return name;
    }

    /// The policy Local keeps the client's address. It applies only to clients outside the node.
    QByteArray addExternalChain()
    {
        const QByteArray toAll = " goto " + addBalancer(false);
        if (!m_service.isExternalLocal && !(m_service.isPublished && m_local == m_all))
            return addChain("-external", {kMarkForMasquerade + toAll});
        return addChain(
            "-external",
            {"iifname @bridges" + toAll, "fib saddr type local " + (kMarkForMasquerade + toAll),
             "goto " + addBalancer(true)});
    }

    QByteArray addAddressList(const QByteArray &next)
    {
        if (!m_service.allowed)
            return next;
        QByteArrayList rules{"fib saddr type local goto " + next};
        for (const auto &[address, length] : *m_service.allowed) {
            if (address.protocol() == QAbstractSocket::IPv4Protocol)
                rules << "ip saddr " + addressText(address.toIPv4Address()) + '/' +
                             QByteArray::number(length) + " goto " + next;
        }
        return addChain("-allowed", rules << "drop");
    }

    QByteArray addBalancer(bool isLocal)
    {
        const char *suffix = isLocal ? "-local" : "";
        const Backends &backends = isLocal ? m_local : m_all;
        if (backends.empty() && !m_all.empty())
            return addChain(suffix, {"drop"});
        if (backends.empty())
            return addChain(suffix, {"meta l4proto tcp reject with tcp reset", "reject"});
        if (m_service.affinitySeconds == 0)
            return addChain(suffix, pickAtRandom(backends));
        // The last rules take the clients that a full affinity set has no space for.
        return addChain(suffix, addAffinitySets(backends) + pickAtRandom(backends));
    }

    QByteArrayList pickAtRandom(const Backends &backends) const
    {
        QByteArrayList parts;
        if (backends.size() <= kMaxBackendsWithoutMap) {
            for (const Target &backend : backends)
                parts.append(oneIn(std::ssize(backends) - parts.size()) + dnatTo(backend));
            return parts;
        }
        for (const Target &backend : backends) {
            parts.append(
                QByteArray::number(parts.size()) + " : " + addressText(backend.first) + " . " +
                QByteArray::number(backend.second));
        }
        return {
            "meta l4proto " + m_protocol + " dnat ip to numgen random mod " +
            QByteArray::number(parts.size()) + " map { " + parts.join(", ") + " }"};
    }

    QByteArray dnatTo(Target backend) const
    {
        return "meta l4proto " + m_protocol + " dnat to " + addressText(backend.first) + ':' +
               QByteArray::number(backend.second);
    }

    /// Each backend has a set of its clients, which outlives changes to the other backends.
    QByteArrayList addAffinitySets(const Backends &backends)
    {
        QByteArrayList known;
        QByteArrayList unknown;
        for (const Target &backend : backends) {
            const QByteArray timeout = QByteArray::number(m_service.affinitySeconds) + 's';
            const QByteArray set = m_prefix + '-' + addressText(backend.first) + '-' +
                                   QByteArray::number(backend.second) + '-' + timeout;
            m_rules.items[{Item::Type::Set, set, {}}] =
                "type ipv4_addr; flags dynamic, timeout; timeout " + timeout + ';';
            const QByteArray use = "update @" + set + " { ip saddr } " + dnatTo(backend);
            const qsizetype remaining = std::ssize(backends) - known.size();
            known.append("ip saddr @" + set + ' ' + use);
            unknown.append(oneIn(remaining) + use);
        }
        return known + unknown;
    }

    ServiceRules &m_rules;
    const Service &m_service;
    const ServicePort &m_port;
    QByteArray m_protocol;
    QByteArray m_prefix; ///< of the names of chains and sets
    Backends m_all;
    Backends m_local;
};

/// Without an endpoint, the base rules refuse the client.
void forwardAllPorts(ServiceRules &rules, const Service &service)
{
    ServicePort all;
    for (Endpoint endpoint : service.endpoints) {
        endpoint.isReady &= !endpoint.isDraining;
        all.backends.push_back({endpoint, 0});
    }
    const Backends usable = usableBackends(all, std::nullopt);
    const auto &backends = rules.udpRoutes[{service.clusterIp, 0}] = {usable.begin(), usable.end()};
    QByteArrayList parts;
    for (const Target &backend : backends)
        parts +=
            oneIn(std::ssize(backends) - parts.size()) + "dnat to " + addressText(backend.first);
    if (parts.isEmpty())
        return;
    const QByteArray address = addressText(service.clusterIp);
    rules.items[{Item::Type::Chain, "all-" + address, {}}] = parts.join('\n');
    rules.items[{Item::Type::Element, "all-ports", address}] = "goto all-" + address;
}

} // namespace

Backends usableBackends(const ServicePort &port, const std::optional<QString> &onNode)
{
    Backends ready;
    Backends draining;
    for (const Backend &backend : port.backends) {
        const Endpoint &endpoint = backend.endpoint;
        if ((endpoint.isReady || endpoint.isDraining) && (!onNode || endpoint.nodeName == *onNode))
            (endpoint.isReady ? ready : draining).emplace_back(endpoint.address, backend.port);
    }
    return ready.empty() ? draining : ready;
}

ServiceRules rulesFor(const Service &service, const QString &nodeName)
{
    ServiceRules rules;
    if (service.clusterIp == 0)
        return rules;
    rules.items[{Item::Type::Element, "cluster-ips", addressText(service.clusterIp)}] = {};
    if (service.addressOf.isEmpty()) {
        for (const ServicePort &port : service.ports)
            PortWriter(rules, service, port, nodeName).write();
    } else {
        forwardAllPorts(rules, service);
    }
    for (const Endpoint &endpoint : service.endpoints) {
        const QByteArray address = addressText(endpoint.address);
        if (endpoint.nodeName.isEmpty() || endpoint.nodeName == nodeName)
            rules.items[{Item::Type::Element, "hairpins", address + " . " + address}] = {};
    }
    return rules;
}

QByteArray baseRules(const network::Subnet &services)
{
    // A reply must return through this node's NAT, so these are masqueraded: clients that are not
    // local containers, a pod that reaches itself, and packets that are routed back to their own
    // bridge. With br_netfilter the latter are bridged instead, and have no input interface here.
    // A visitor keeps its address if the pod is here, and is otherwise marked; see visitors.h.
    // The priorities put the chains before those of iptables.
    return QStringLiteral(R"(table ip %1 {
    map frontends { type ipv4_addr . inet_proto . inet_service : verdict; }
    map node-ports { type inet_proto . inet_service : verdict; }
    map all-ports { type ipv4_addr : verdict; }
    set cluster-ips { type ipv4_addr; }
    set hairpins { type ipv4_addr . ipv4_addr; }
    set bridges { type ifname; elements = { "qd0", "docker0" }; }
    chain services {
        ip daddr . meta l4proto . th dport vmap @frontends
        ip daddr %2 meta l4proto { tcp, udp } th dport 53 redirect to :%3
        ip daddr vmap @all-ports
        ip daddr @cluster-ips meta l4proto tcp reject with tcp reset
        ip daddr @cluster-ips reject
        ip daddr != 127.0.0.0/8 fib daddr type local meta l4proto . th dport vmap @node-ports
    }
    chain prerouting { type nat hook prerouting priority -110; jump services; }
    chain output { type nat hook output priority -110; jump services; }
    chain postrouting {
        type nat hook postrouting priority 90;
        meta mark & 0x4000 != 0 meta iif != 0 iifname != @bridges oifname @bridges \
            meta mark set meta mark ^ 0x4000 accept
        meta mark & 0x4000 != 0 meta mark set meta mark ^ 0x4000 masquerade fully-random
        ct status dnat jump translated
    }
    chain translated {
        ip saddr . ip daddr @hairpins masquerade fully-random
        iifname "qd0" oifname "qd0" masquerade fully-random
        iifname "docker0" oifname "docker0" masquerade fully-random
        iifname @bridges return
        ct original ip daddr != @cluster-ips return
        fib daddr type local return
        fib saddr type local masquerade fully-random
        meta iif != 0 masquerade fully-random
    }
    chain visitors {
        type filter hook postrouting priority 110;
        meta iif 0 accept
        iifname @bridges accept
        ct direction original ct status dnat ct status snat \
            ct original ip daddr != @cluster-ips ip dscp set %4
    }
}
)")
        .arg(
            QLatin1String(kTableName), dnsAddress(services), QString::number(kDnsListenPort),
            QString::number(kVisitorDscp))
        .toLatin1();
}

bool isStale(
    const UdpFlow &flow, const UdpRoutes &routes, Ipv4 nodeIp, const network::Subnet &services)
{
    if (const auto all = routes.find({flow.destination.first, 0}); all != routes.end())
        return !all->second.contains({flow.backend.first, 0});
    auto route = routes.find(flow.destination);
    const bool mayBeNodePort = flow.destination == flow.backend
                                   ? flow.destination.first == nodeIp
                                   : !services.contains(flow.destination.first);
    if (route == routes.end() && mayBeNodePort)
        route = routes.find({0, flow.destination.second});
    return route != routes.end() && !route->second.contains(flow.backend);
}

} // namespace qd::kube::proxy
