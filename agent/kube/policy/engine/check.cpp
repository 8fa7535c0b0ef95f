// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/engine/check.h"

#include "shared/base/invalid.h"

#include <QRegularExpression>

namespace qd::policy {
namespace {

using Type = Endpoint::Type;

struct Packet {
    Ipv4 source = 0;
    Ipv4 destination = 0;
    int protocol = 0;
    quint32 port = 0;
};

/// A checked packet is an echo request, or comes from a port that Linux might assign.
constexpr int kEchoRequest = 8;
constexpr quint32 kClientPort = 50'000;

Result<Packet> parseTraffic(const QString &text)
{
    static const QRegularExpression syntax(R"(\A(?:icmp|([0-9]{1,5})(?:/(tcp|udp|sctp))?)\z)");
    const auto match = syntax.match(text.isEmpty() ? QStringLiteral("icmp") : text.toLower());
    const uint port = match.captured(1).toUInt();
    if (match.hasMatch() && match.captured(1).isEmpty())
        return Packet{0, 0, protocolNumber("icmp"), 0};
    if (port == 0 || port > 65535)
        return invalid(
            QStringLiteral("Invalid port \"%1\"; expected 80, 53/udp or icmp").arg(text.left(80)));
    return Packet{
        0, 0, protocolNumber(match.captured(2).isEmpty() ? "tcp" : match.captured(2)), port};
}

bool isNamedBy(const Endpoint &endpoint, const QString &word)
{
    if (const auto address = network::parseIpv4(word))
        return endpoint.addresses.contains(*address);
    return endpoint.name == word || endpoint.name.endsWith(u'/' + word) ||
           (word.startsWith(u"pod/") && endpoint.name == "pod/default/" + word.mid(4));
}

/// The result's first address is the one to use.
Result<Endpoint>
findEndpoint(const Model &model, const QString &word, const network::Subnet &services)
{
    QList<Endpoint> found = model.endpoints;
    found.removeIf([&word](const Endpoint &each) { return !isNamedBy(each, word); });
    if (found.size() > 1)
        return invalid(QStringLiteral("\"%1\" is ambiguous: %2 on %3, or %4 on %5")
                           .arg(word, found[0].name, found[0].node, found[1].name, found[1].node));
    Endpoint endpoint = found.value(0);
    if (const auto address = network::parseIpv4(word)) {
        endpoint.addresses = {*address};
        if (found.isEmpty())
            endpoint.name = word;
        if (found.isEmpty() && services.contains(*address))
            return invalid(
                word + " is a Service's address. Policy applies to its pods: "
                       "name one of them, and the target port.");
    }
    if (endpoint.addresses.isEmpty())
        return fail(
            code::notFound,
            QStringLiteral("No pod, Calico container or node \"%1\" has an address. For a pod on "
                           "the host's network, name its node.")
                .arg(word.left(300)));
    return endpoint;
}

api::NetworkDecision
decide(const Model &model, const Endpoint &endpoint, const Filter &filter, const Packet &packet)
{
    if (!filter.isIsolated())
        return {true, "No policy selects " + endpoint.name};
    for (const qsizetype list : filter.lists) {
        for (const Rule &rule : model.lists[list]) {
            if ((rule.protocol == 0 || rule.protocol == packet.protocol) &&
                (rule.icmpType < 0 || rule.icmpType == kEchoRequest) && rule.icmpCode <= 0 &&
                rule.sources.contains(packet.source) &&
                rule.destinations.contains(packet.destination) &&
                rule.sourcePorts.contains(kClientPort) &&
                rule.destinationPorts.contains(packet.port))
                return {rule.allows, rule.origin};
        }
    }
    return {false, "No rule matches (" + filter.sources.join(", ") + u')'};
}

/// Traffic between nodes keeps its source only from pod to pod and from container to container.
Ipv4 sourceSeenBy(const Endpoint &to, const Endpoint &from, const QList<NodeAddresses> &nodes)
{
    for (const NodeAddresses &node : nodes) {
        if (node.name == from.node && from.node != to.node && from.type != to.type)
            return to.type == Type::Pod ? node.overlaySource : node.address;
    }
    return from.addresses.first();
}

} // namespace

Result<api::NetworkVerdict> check(
    const Inputs &inputs, const QList<NodeAddresses> &nodes, const api::NetworkCheck &request,
    const network::Subnet &services)
{
    Model model = compile(inputs, [&request](const Endpoint &each) {
        return isNamedBy(each, request.from) || isNamedBy(each, request.to);
    });
    for (const NodeAddresses &node : nodes) {
        Endpoint &endpoint = model.endpoints.emplace_back();
        endpoint.type = Type::Node;
        endpoint.name = "node/" + node.name;
        endpoint.node = node.name;
        endpoint.addresses = QList<Ipv4>{node.address} + node.others;
    }
    const auto from = findEndpoint(model, request.from, services);
    const auto to = findEndpoint(model, request.to, services);
    auto packet = parseTraffic(request.port);
    if (!from || !to || !packet)
        return fail(!from ? from.error() : !to ? to.error() : packet.error());

    api::NetworkVerdict verdict;
    verdict.from = from->name;
    verdict.to = to->name;
    verdict.warnings = from->problems + to->problems;
    packet->source = from->addresses.first();
    packet->destination = to->addresses.first();
    verdict.egress = decide(model, *from, from->egress, *packet);
    const api::NetworkDecision confinement = decide(model, *from, from->confinement, *packet);
    packet->source = sourceSeenBy(*to, *from, nodes);
    verdict.ingress = decide(model, *to, to->ingress, *packet);
    if (packet->source != from->addresses.first() && to->ingress.isIsolated())
        verdict.warnings.append(QStringLiteral("The traffic arrives from %1, an address of %2.")
                                    .arg(network::formatIpv4(packet->source), from->node));
    const bool isLocal = !from->node.isEmpty() && from->node == to->node;
    if (isLocal && from->name == to->name)
        verdict.egress = verdict.ingress = {true, "Traffic to itself is always allowed"};
    else if (isLocal && from->type == Type::Node)
        verdict.ingress = {true, "Traffic from its own node is always allowed"};
    else if (isLocal && from->type == Type::Pod && !from->isSealed && to->type == Type::Node)
        verdict.egress = {true, "Traffic to its own node is always allowed"};
    if (!confinement.allowed)
        verdict.egress = confinement;
    verdict.allowed = verdict.egress.allowed && verdict.ingress.allowed;
    verdict.warnings.removeDuplicates();
    return verdict;
}

} // namespace qd::policy
