// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/engine/service.h"

#include "agent/kube/core/settings.h"
#include "agent/kube/core/system_namespace.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/formats/kube/restricted_ports.h"
#include "shared/protocol/upgrade/migration.h"

#include <algorithm>

namespace qd::kube::proxy {
namespace {

constexpr qint64 kDefaultAffinitySeconds = 10'800;
constexpr qint64 kMaxAffinitySeconds = 86'400;

/// Leaves out loopback and link-local addresses, whose servers trust their clients' location.
std::optional<Ipv4> routableAddress(const QString &text)
{
    constexpr network::Subnet excluded[] = {
        {0, 8}, {0x7f000000, 8}, {0xa9fe0000, 16}, {0xe0000000, 4}, {0xffffffff, 32}};
    const auto address = network::parseIpv4(text);
    const auto contains = [&](const network::Subnet &range) { return range.contains(*address); };
    return address && std::ranges::none_of(excluded, contains) ? address : std::nullopt;
}

quint16 portNumberAt(const QJsonObject &object, std::string_view path)
{
    const qint64 number = integerAt(object, path);
    return number > 0 && number <= 0xffff ? quint16(number) : 0;
}

std::optional<Protocol> protocolOf(const QJsonObject &port)
{
    const QString name = stringAt(port, "protocol");
    if (name.isEmpty() || name == u"TCP")
        return Protocol::Tcp;
    return name == u"UDP" ? std::optional(Protocol::Udp) : std::nullopt;
}

void readServiceSpec(Service &service, const QJsonObject &json, const network::Subnet &range)
{
    const QJsonObject spec = objectAt(json, "spec");
    const QString type = stringAt(spec, "type");
    if (type == u"ExternalName") {
        service.externalName = stringAt(spec, "externalName");
        return;
    }
    const Ipv4 clusterIp = network::parseIpv4(stringAt(spec, "clusterIP")).value_or(0);
    service.clusterIp = range.contains(clusterIp) ? clusterIp : 0;
    service.hasDnsAddress = stringAt(spec, "clusterIP") == dnsAddress(range);
    for (const QString &text : stringsAt(spec, "externalIPs")) {
        if (const auto address = routableAddress(text); address && !range.contains(*address))
            service.externalIps.insert(*address);
    }
    if (stringAt(spec, "sessionAffinity") == u"ClientIP") {
        const qint64 seconds = integerAt(
            spec, "sessionAffinityConfig.clientIP.timeoutSeconds", kDefaultAffinitySeconds);
        service.affinitySeconds = int(std::clamp<qint64>(seconds, 1, kMaxAffinitySeconds));
    }
    service.isInternalLocal = stringAt(spec, "internalTrafficPolicy") == u"Local";
    service.isExternalLocal = stringAt(spec, "externalTrafficPolicy") == u"Local";
    const bool hasNodePorts = type == u"NodePort" || type == u"LoadBalancer";
    for (const QJsonObject &port : objectsAt(spec, "ports")) {
        const auto protocol = protocolOf(port);
        const quint16 number = portNumberAt(port, "port");
        const quint16 nodePort = portNumberAt(port, "nodePort");
        const bool isInRange = nodePort >= kMinNodePort && nodePort <= kMaxNodePort;
        if (protocol && number != 0) {
            const bool isClosed = isClosedPort(json, port);
            service.ports.push_back(
                {stringAt(port, "name"), *protocol, number,
                 hasNodePorts && isInRange && !isClosed ? nodePort : quint16(0)});
            service.ports.back().isClosed = isClosed;
        }
    }
}

/// The status lags behind the spec. Diverting the cluster's own ports even briefly would keep the
/// controller from correcting it.
void readBalancerAddresses(Service &service, const QJsonObject &json, const network::Subnet &range)
{
    if (stringAt(json, "spec.type") != u"LoadBalancer" ||
        (!findCondition(json, kBalancerCondition).isEmpty() &&
         std::ranges::any_of(service.ports, isReservedOnNodes, &ServicePort::port)))
        return;
    for (const QJsonObject &ingress : objectsAt(json, "status.loadBalancer.ingress")) {
        const auto address = routableAddress(stringAt(ingress, "ip"));
        if (address && !range.contains(*address) && stringAt(ingress, "ipMode") != u"Proxy")
            service.externalIps.insert(*address);
    }
}

/// Returns whether the published ports replace the addresses in the status.
bool readPublishedPorts(Service &service, const QJsonObject &json)
{
    const QString type = stringAt(json, "spec.type");
    const bool isGranted =
        type == u"LoadBalancer" && isConditionTrue(json, kBalancerCondition) &&
        std::ranges::none_of(service.ports, isReservedOnNodes, &ServicePort::port);
    for (ServicePort &port : service.ports) {
        if (isGranted && !port.isClosed)
            port.published = port.port;
        else if (type == u"NodePort" && service.isPublished)
            port.published = std::exchange(port.nodePort, 0);
    }
    return isGranted;
}

/// An invalid range admits nobody.
AddressList addressListOf(const QJsonObject &json)
{
    QStringList texts = stringsAt(json, "spec.loadBalancerSourceRanges");
    if (texts.isEmpty())
        texts = annotationOf(json, kSourceRangesAnnotation).split(u',', Qt::SkipEmptyParts);
    AddressList::value_type ranges;
    for (const QString &text : std::as_const(texts))
        ranges << QHostAddress::parseSubnet(text.trimmed());
    return texts.isEmpty() ? AddressList() : ranges;
}

bool isInService(const QJsonObject &endpoint)
{
    return boolAt(endpoint, "conditions.serving", true) &&
           !boolAt(endpoint, "conditions.terminating");
}

void readSlice(Service &service, const QJsonObject &slice, bool onlyInService)
{
    std::vector<Endpoint> endpoints;
    for (const QJsonObject &entry : objectsAt(slice, "endpoints")) {
        const auto address = routableAddress(arrayAt(entry, "addresses").at(0).toString());
        if (!address)
            continue;
        const QJsonObject conditions = objectAt(entry, "conditions");
        endpoints.push_back(
            {*address, boolAt(conditions, "ready", true) && (!onlyInService || isInService(entry)),
             boolAt(conditions, "serving", true) && boolAt(conditions, "terminating"),
             stringAt(entry, "nodeName"), stringAt(entry, "hostname")});
    }
    for (const QJsonObject &offered : objectsAt(slice, "ports")) {
        const quint16 number = portNumberAt(offered, "port");
        for (ServicePort &port : service.ports) {
            if (number == 0 || port.name != stringAt(offered, "name") ||
                port.protocol != protocolOf(offered))
                continue;
            for (const Endpoint &endpoint : endpoints)
                port.backends.push_back({endpoint, number});
        }
    }
    service.endpoints.insert(service.endpoints.end(), endpoints.begin(), endpoints.end());
}

/// An endpoint that moves between slices is briefly in both. The ready copy is kept.
void sortBackends(std::vector<Backend> &backends)
{
    std::ranges::sort(backends, {}, [](const Backend &backend) {
        return std::tuple(backend.endpoint.address, backend.port, !backend.endpoint.isReady);
    });
    const auto isSameTarget = [](const Backend &a, const Backend &b) {
        return a.endpoint.address == b.endpoint.address && a.port == b.port;
    };
    backends.erase(std::unique(backends.begin(), backends.end(), isSameTarget), backends.end());
}

Key serviceOfSlice(const Object &slice)
{
    return {
        Kind::Service, slice.key.ns,
        slice.labels.value(QStringLiteral("kubernetes.io/service-name"))};
}

} // namespace

bool ServiceTracker::note(const Change &change)
{
    if (change.kind() == Kind::Service)
        m_changed.insert(change.object().key);
    if (change.kind() != Kind::EndpointSlice)
        return change.kind() == Kind::Service;
    if (change.before) {
        const Key service = serviceOfSlice(*change.before);
        m_changed.insert(service);
        m_slices[service].erase(change.before->key);
        if (m_slices[service].empty())
            m_slices.erase(service);
    }
    if (change.after) {
        const Key service = serviceOfSlice(*change.after);
        m_changed.insert(service);
        m_slices[service].insert(change.after->key);
    }
    return true;
}

void ServiceTracker::noteAll(const State &state)
{
    for (const Kind kind : {Kind::Service, Kind::EndpointSlice}) {
        for (const auto &entry : state.all(kind))
            note({0, nullptr, entry.second});
    }
}

std::vector<Service> ServiceTracker::takeChanges(const State &state)
{
    const upgrade::History history = upgradeHistoryOf(state);
    std::vector<Service> services;
    for (const Key &key : std::exchange(m_changed, {})) {
        Service &service = services.emplace_back(Service{key});
        const ObjectPtr object = state.find(key);
        if (!object)
            continue;
        const QJsonObject json = upgrade::untilMigration(history, object->json);
        readServiceSpec(service, json, state.serviceRange());
        service.isPublished = hasDockerPorts(json);
        service.allowed = addressListOf(json);
        if (!servesAllAddresses(json) || !readPublishedPorts(service, json))
            readBalancerAddresses(service, json, state.serviceRange());
        // A stored Service may have node ports. They close once the upgrade's check is clean.
        if (forgoesNodePorts(json) && !history.awaits(upgrade::Rule::PublishedPorts)) {
            for (ServicePort &port : service.ports)
                port.nodePort = 0;
        }
        const QString aliases = annotationOf(object->json, "quarterdeck/dns-aliases");
        service.aliases = aliases.split(u',', Qt::SkipEmptyParts).mid(0, kMaxServiceAliases);
        if (service.clusterIp != 0 && !service.hasDnsAddress)
            service.addressOf = annotationOf(object->json, composepod::kAddressOf);
        const auto slices = m_slices.find(key);
        if (slices == m_slices.end())
            continue;
        // A Compose service is reachable while it is unhealthy, as under Docker. But a pod that
        // starts or drains must get no connection that another could serve.
        const bool onlyInService =
            (service.isPublished || !service.addressOf.isEmpty()) &&
            std::ranges::any_of(slices->second, [&state](const Key &sliceKey) {
                const ObjectPtr slice = state.find(sliceKey);
                return slice &&
                       std::ranges::any_of(objectsAt(slice->json, "endpoints"), isInService);
            });
        for (const Key &sliceKey : slices->second) {
            if (const ObjectPtr slice = state.find(sliceKey))
                readSlice(service, slice->json, onlyInService);
        }
        for (ServicePort &port : service.ports)
            sortBackends(port.backends);
    }
    return services;
}

} // namespace qd::kube::proxy
