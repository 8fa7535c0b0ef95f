// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/script.h"

#include "agent/kube/proxy/engine/rules.h"

#include <QByteArrayList>

namespace qd::policy {
namespace {

constexpr char kAcceptEstablished[] = "ct state established,related accept\n";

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
    if (rule.sources.isEmpty() || rule.destinations.isEmpty())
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

/// Adds the chains of one direction of an endpoint to `chains`, and returns their map elements.
QByteArrayList addFilter(QByteArray &chains, const Endpoint &endpoint, bool isIngress)
{
    const Filter &filter = isIngress ? endpoint.ingress : endpoint.egress;
    QByteArrayList elements;
    for (const Ipv4 address : filter.isIsolated() ? endpoint.addresses : QList<Ipv4>()) {
        const QByteArray name = (isIngress ? "to-" : "from-") + dottedQuad(address);
        // It may reach itself through a Service.
        QByteArray rules = (isIngress ? "ip saddr " : "ip daddr ") + dottedQuad(address) +
                           " ct status dnat accept\n";
        for (const qsizetype list : filter.lists)
            rules += "jump rules-" + QByteArray::number(list) + '\n';
        chains += chainText(name, rules + "drop\n");
        elements.append(dottedQuad(address) + " : goto " + name);
    }
    return elements;
}

} // namespace

QByteArray removalScript()
{
    const QByteArray table = "table inet " + QByteArray(kPolicyTable) + '\n';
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
    QByteArray genuine;
    QByteArray sealed;
    bool hasFilteredPod = false;
    for (const Endpoint &endpoint : model.endpoints) {
        const QByteArrayList egress = addFilter(chains, endpoint, false);
        from += egress;
        to += addFilter(chains, endpoint, true);
        if (endpoint.type == Endpoint::Type::Pod) {
            hasFilteredPod = hasFilteredPod || endpoint.isFiltered();
            if (endpoint.isSealed)
                sealed += "ip saddr " + dottedQuad(endpoint.addresses.first()) + " drop\n";
            continue;
        }
        isCalicoHost = true;
        fromContainers += egress;
        for (const Ipv4 address : endpoint.addresses)
            genuine += "iifname \"" + endpoint.interface.toLatin1() + "\" ether saddr " +
                       endpoint.mac.toLatin1() + " ip saddr " + dottedQuad(address) + " accept\n";
    }
    if (!hasFilteredPod && !isCalicoHost)
        return removalScript();

    // The forward hook comes after the DNAT of Services and before masquerading. An accept ends
    // only its own base chain, so a packet must pass both.
    QByteArray ingress = kAcceptEstablished + dispatch("ip daddr", to);
    if (hasFilteredPod) // these would reach a pod without naming its address
        ingress += "oifname \"qd0\" meta nfproto ipv6 drop\n"
                   "oifname \"qd0\" fib daddr type { broadcast, multicast } drop\n";
    if (!sealed.isEmpty()) { // the node's ingress and published ports lead to other pods
        const QByteArray dns = "meta l4proto { tcp, udp } th dport " +
                               QByteArray::number(kube::proxy::kDnsListenPort) + " accept\n";
        chains += baseChain("sealed", "input", -10, kAcceptEstablished + dns + sealed);
    }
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
    return removalScript() + "table inet " + kPolicyTable + " {\n" + chains +
           baseChain("outbound", "forward", -11, kAcceptEstablished + dispatch("ip saddr", from)) +
           baseChain("inbound", "forward", -10, ingress) + "}\n";
}

} // namespace qd::policy
