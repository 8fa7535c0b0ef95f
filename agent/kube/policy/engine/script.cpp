// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/script.h"

#include "agent/kube/proxy/engine/rules.h"

#include <QByteArrayList>

namespace qd::policy {
namespace {

constexpr char kAcceptEstablished[] = "ct state established,related accept\n";
const QByteArray kIsBroadcast = "fib daddr type { broadcast, multicast } ";

QByteArray dottedQuad(quint32 address)
{
    return network::formatIpv4(address).toLatin1();
}

QByteArray setMatch(const QByteArray &field, const RangeSet &set)
{
    if (set == RangeSet::all())
        return {};
    const auto text = [isAddress = field.startsWith("ip ")](quint32 value) {
        return isAddress ? dottedQuad(value) : QByteArray::number(value);
    };
    QByteArrayList elements;
    for (const auto &[first, last] : set.ranges())
        elements.append(first == last ? text(first) : text(first) + '-' + text(last));
    return field + " { " + elements.join(", ") + " } ";
}

QByteArray ruleLine(const Rule &rule)
{
    if (rule.sources.isEmpty() || rule.destinations.isEmpty() || rule.destinationPorts.isEmpty())
        return {};
    const auto number = [](const char *field, int value, bool isSet) {
        return isSet ? field + QByteArray::number(value) + ' ' : QByteArray();
    };
    const bool excludesVisitors = rule.allows && rule.sources != RangeSet::all();
    return setMatch("ip saddr", rule.sources) +
           number("ip dscp ne ", kube::proxy::kVisitorDscp, excludesVisitors) +
           setMatch("ip daddr", rule.destinations) +
           number("meta l4proto ", rule.protocol, rule.protocol != 0) +
           number("icmp type ", rule.icmpType, rule.icmpType >= 0) +
           number("icmp code ", rule.icmpCode, rule.icmpCode >= 0) +
           setMatch("th sport", rule.sourcePorts) + setMatch("th dport", rule.destinationPorts) +
           (rule.allows ? "accept\n" : "drop\n");
}

QByteArray chainText(const QByteArray &name, const QByteArray &rules)
{
    return "chain " + name + " {\n" + rules + "}\n";
}

QByteArray baseChain(const char *name, const char *hook, int priority, const QByteArray &rules)
{
    return chainText(
        name, "type filter hook " + QByteArray(hook) + " priority " + QByteArray::number(priority) +
                  ";\n" + rules);
}

QByteArray dispatch(const QByteArray &field, const QByteArrayList &elements)
{
    return elements.isEmpty() ? QByteArray() : field + " vmap { " + elements.join(", ") + " }\n";
}

/// Adds the chains of one filter of an endpoint to `chains`, and returns their map elements.
QByteArrayList
addFilter(QByteArray &chains, const Endpoint &endpoint, const Filter &filter, const char *prefix)
{
    const bool isIngress = &filter == &endpoint.ingress;
    const bool limitsBroadcasts = endpoint.isSealed || &filter == &endpoint.confinement;
    QByteArrayList elements;
    for (const Ipv4 address : filter.isIsolated() ? endpoint.addresses : QList<Ipv4>()) {
        const QByteArray name = prefix + dottedQuad(address);
        // It may reach itself through a Service.
        QByteArray rules = (isIngress ? "ip saddr " : "ip daddr ") + dottedQuad(address) +
                           " ct status dnat accept\n";
        if (!isIngress && limitsBroadcasts && !endpoint.neighbours.isEmpty())
            rules += "oifname \"qd0\" " + kIsBroadcast + "accept\n"; // bridgeScript() decides
        for (const qsizetype list : filter.lists)
            rules += "jump rules-" + QByteArray::number(list) + '\n';
        chains += chainText(name, rules + "drop\n");
        elements.append(dottedQuad(address) + " : goto " + name);
    }
    return elements;
}

/// The IP hooks cannot tell the ports of the bridge apart. This table binds each pod to its
/// addresses, and decides who receives a broadcast. Empty if no endpoint has a port.
QByteArray bridgeScript(const Model &model, const RangeSet &sealed)
{
    QByteArray chains;
    QByteArrayList from;
    QByteArrayList to;
    for (const Endpoint &pod : model.endpoints) {
        if (pod.port == 0)
            continue;
        const QByteArray port = QByteArray::number(pod.port);
        const QByteArray own = dottedQuad(pod.addresses.first()) + " accept\n";
        // "ether type" excludes frames with a VLAN tag, which would skip the IP hooks.
        const QByteArray sent = "ether saddr != " + pod.mac.toLatin1() + " drop\n" +
                                "ether type ip ip saddr " + own + "ether type arp arp saddr ip " +
                                own;
        QByteArray received = "ether type ip ip daddr " + own + "ether type arp accept\n";
        const RangeSet senders = pod.ingress.isIsolated() ? pod.neighbours : ~sealed;
        if (!senders.isEmpty())
            received += setMatch("ip saddr", senders) + "pkttype { broadcast, multicast } accept\n";
        chains += chainText("from-" + port, sent + "drop\n");
        chains += chainText("to-" + port, received + "drop\n");
        from.append(port + " : goto from-" + port);
        to.append(port + " : goto to-" + port);
    }
    if (from.isEmpty())
        return {};
    const QByteArray toOthers = ruleLine({.allows = false, .sources = sealed});
    return removalScript("bridge") + "table bridge " + kPolicyTable + " {\n" + chains +
           baseChain("senders", "prerouting", -300, dispatch("iif", from)) +
           baseChain("receivers", "forward", -200, dispatch("oif", to) + toOthers) + "}\n";
}

/// What keeps sealed and confined pods from the node, and the latter from other pods.
QByteArray boundaryChainsOf(
    const Model &model, const QList<RangeSet::Range> &sealed,
    const QList<RangeSet::Range> &confined, const QByteArrayList &fromConfined)
{
    QByteArray chains;
    const QByteArray repliesAndDns =
        kAcceptEstablished +
        ("meta l4proto { tcp, udp } th dport " + QByteArray::number(kube::proxy::kDnsListenPort)) +
        " accept\n";
    if (!sealed.isEmpty()) { // the node's ingress and published ports lead to other pods
        const QByteArray rest = ruleLine({.allows = false, .sources = RangeSet(sealed)});
        chains += baseChain("sealed", "input", -10, repliesAndDns + rest);
    }
    if (!confined.isEmpty()) { // units and pods on the host's network listen on the node
        const QByteArray open =
            ruleLine({.protocol = protocolNumber("tcp"), .destinationPorts = model.nodePorts});
        const QByteArray rest = ruleLine({.allows = false, .sources = RangeSet(confined)});
        chains += baseChain("confined-node", "input", -10, repliesAndDns + open + rest) +
                  baseChain(
                      "confined", "forward", -12,
                      kAcceptEstablished + dispatch("ip saddr", fromConfined));
    }
    return chains;
}

} // namespace

QByteArray removalScript(const char *family)
{
    const QByteArray table = "table " + QByteArray(family) + ' ' + kPolicyTable + '\n';
    return "add " + table + "delete " + table;
}

QByteArray tableScript(const Model &model, bool isCalicoHost)
{
    QByteArray chains;
    for (qsizetype list = 0; list < model.lists.size(); ++list) {
        QByteArray rules;
        for (const Rule &rule : model.lists[list])
            rules += ruleLine(rule);
        chains += chainText("rules-" + QByteArray::number(list), rules);
    }
    QByteArrayList from;
    QByteArrayList to;
    QByteArrayList fromContainers;
    QByteArrayList fromConfined;
    QByteArray genuine;
    QList<RangeSet::Range> confined;
    QList<RangeSet::Range> sealed;
    bool hasFilteredPod = false;
    for (const Endpoint &endpoint : model.endpoints) {
        const QByteArrayList egress = addFilter(chains, endpoint, endpoint.egress, "from-");
        from += egress;
        to += addFilter(chains, endpoint, endpoint.ingress, "to-");
        fromConfined += addFilter(chains, endpoint, endpoint.confinement, "confined-");
        if (endpoint.type == Endpoint::Type::Pod) {
            hasFilteredPod = hasFilteredPod || endpoint.isFiltered();
            if (endpoint.isSealed)
                sealed.append({endpoint.addresses.first(), endpoint.addresses.first()});
            if (endpoint.confinement.isIsolated())
                confined.append({endpoint.addresses.first(), endpoint.addresses.first()});
            continue;
        }
        isCalicoHost = true;
        fromContainers += egress;
        for (const Ipv4 address : endpoint.addresses)
            genuine += "iifname \"" + endpoint.interface.toLatin1() + "\" ether saddr " +
                       endpoint.mac.toLatin1() + " ip saddr " + dottedQuad(address) + " accept\n";
    }
    const QByteArray bridge = bridgeScript(model, RangeSet(sealed + confined));
    if (!hasFilteredPod && !isCalicoHost)
        return bridge + removalScript();

    // The forward hook comes after the DNAT of Services and before masquerading. An accept ends
    // only its own base chain, so a packet must pass both.
    QByteArray ingress = kAcceptEstablished + dispatch("ip daddr", to);
    if (!bridge.isEmpty()) // NAT would hide the sender
        chains += baseChain(
            "broadcasts", "prerouting", -300, "iifname \"qd0\" " + kIsBroadcast + "notrack\n");
    else if (hasFilteredPod) // these would reach a pod without naming its address
        ingress += "oifname \"qd0\" meta nfproto ipv6 drop\n"
                   "oifname \"qd0\" " +
                   kIsBroadcast + "drop\n";
    chains += boundaryChainsOf(model, sealed, confined, fromConfined);
    // What the node relays for a visitor does not pass the forward hook.
    const QByteArray isRelayed = "ip dscp " + QByteArray::number(kube::proxy::kVisitorDscp);
    chains +=
        baseChain("visitors", "output", -10, dispatch(isRelayed + " ct state new ip daddr", to));
    if (isCalicoHost) {
        ingress += "oifname \"cali*\" drop\n";
        chains += baseChain("sources", "prerouting", -300, genuine + "iifname \"cali*\" drop\n") +
                  baseChain(
                      "node", "input", -10,
                      kAcceptEstablished + dispatch("iifname \"cali*\" ip saddr", fromContainers));
    }
    return bridge + removalScript() + "table inet " + kPolicyTable + " {\n" + chains +
           baseChain("outbound", "forward", -11, kAcceptEstablished + dispatch("ip saddr", from)) +
           baseChain("inbound", "forward", -10, ingress) + "}\n";
}

} // namespace qd::policy
