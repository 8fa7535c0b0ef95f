// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/admission/field.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/routes/options.h"

#include <QHostAddress>

namespace qd::kube::admission {
namespace {

/// An address that traffic is forwarded to must not lead to the node itself or its link.
void checkRoutableIp(const Field &ip)
{
    if (!ip.require())
        return;
    ip.expectIp();
    const QHostAddress address(ip.text());
    if (address.isLoopback())
        ip.invalid("may not be in the loopback range (127.0.0.0/8, ::1/128)");
    else if (address.isLinkLocal() || address.isMulticast())
        ip.invalid("may not be in the link-local or multicast range");
    else if (address == QHostAddress::AnyIPv4 || address == QHostAddress::AnyIPv6)
        ip.invalid("may not be unspecified");
}

void checkNamedPorts(const Field &list, bool needsNumber)
{
    const std::vector<Field> ports = list.elements();
    QSet<QString> names;
    for (const Field &port : ports) {
        if (ports.size() > 1 && needsNumber)
            port["name"].require();
        port["name"].expectDnsLabel();
        port["name"].expectUnique(names);
        port.strict()["appProtocol"].expectQualifiedName();
        port["protocol"].expectOneOf({"SCTP", "TCP", "UDP"});
        if (needsNumber)
            port["port"].require();
        port["port"].expectPort();
    }
}

void checkServicePorts(const Field &spec, bool hasNodePorts)
{
    checkNamedPorts(spec["ports"], true);
    QSet<QString> used;
    for (const Field &port : spec["ports"].elements()) {
        port["targetPort"].expectPortOrName();
        if (!hasNodePorts && port["nodePort"].isPresent())
            port["nodePort"].forbidden(
                "may not be used when `type` is '" + spec["type"].text() + '\'');
        for (const char *name : {"port", "nodePort"}) {
            const QString key =
                name + port["protocol"].text() + QString::number(port[name].number());
            if (port[name].isPresent() && used.contains(key))
                port[name].invalid("is used twice with the same protocol");
            used.insert(key);
        }
    }
}

/// Unlike in Kubernetes, the list also restricts node ports, so a NodePort Service may have one.
void checkAddressList(const Field &list, bool hasNodePorts)
{
    if (!list.isEmpty() && !hasNodePorts)
        list.forbidden("may only be used when `type` is 'LoadBalancer'");
    list.expectMaxItems(256);
    for (const Field &range : list.elements()) {
        const auto parsed = routes::parseRanges(range.text());
        if (!parsed || !range.text().contains(u'/') || range.text().contains(u','))
            range.invalid("must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/64)");
    }
}

/// A field that a change of the type leaves behind is accepted, and has no effect.
void checkFieldsOfType(const Field &spec, const QJsonObject &previous)
{
    const QString type = spec["type"].text();
    const bool isBalancer = type == u"LoadBalancer";
    const auto allowOnlyIf = [&](bool isAllowed, const char *name, const char *where) {
        if (!isAllowed && spec[name].value() != valueAt(previous, name))
            spec[name].expectAbsent(QStringLiteral("may only be set for ") + where);
    };
    allowOnlyIf(
        isBalancer || type == u"NodePort" ||
            (type == u"ClusterIP" && !spec["externalIPs"].isEmpty()),
        "externalTrafficPolicy", "externally-accessible services");
    allowOnlyIf(
        isBalancer && spec["externalTrafficPolicy"].text() == u"Local", "healthCheckNodePort",
        "a LoadBalancer whose `externalTrafficPolicy` is 'Local'");
    for (const char *name : {"allocateLoadBalancerNodePorts", "loadBalancerClass"})
        allowOnlyIf(isBalancer, name, "a LoadBalancer");
    spec["loadBalancerClass"].expectQualifiedName();
    if (isBalancer && stringAt(previous, "type") == type)
        spec["loadBalancerClass"].expectUnchanged(valueAt(previous, "loadBalancerClass"));
}

void checkSliceAddress(const Field &address, const QString &type)
{
    const QString text = address.text();
    if (type != u"FQDN")
        checkRoutableIp(address);
    if (type == u"FQDN"
            ? !text.contains(u'.') || !isDnsSubdomain(text.chopped(text.endsWith(u'.') ? 1 : 0))
            : text.contains(u':') != (type == u"IPv6"))
        address.strict().invalid("must be an address of the slice's addressType");
}

void checkEndpointNames(const Field &endpoint)
{
    endpoint["hostname"].expectDnsLabel();
    const Field strict = endpoint.strict();
    strict["nodeName"].expectDnsSubdomain();
    for (const Field &name : {strict["hostname"], strict["nodeName"]}) {
        if (name.isPresent())
            name.require();
    }
    QSet<QString> zones;
    for (const Field &zone : strict["hints.forZones"].elements()) {
        zone["name"].expectLabelValue();
        zone["name"].expectUnique(zones);
    }
}

} // namespace

void checkService(const Field &spec, const QJsonObject &previous)
{
    const QString type = spec["type"].text();
    const bool hasNodePorts = type == "NodePort" || type == "LoadBalancer";
    const bool isHeadless = spec["clusterIP"].text() == "None";
    spec["type"].expectOneOf({"ClusterIP", "ExternalName", "LoadBalancer", "NodePort"});
    if (type == "ExternalName") {
        const Field name = spec["externalName"];
        if (name.require() &&
            !isDnsSubdomain(name.text().chopped(name.text().endsWith('.') ? 1 : 0)))
            name.expectDnsSubdomain();
        if (!spec["clusterIP"].isEmpty())
            spec["clusterIP"].forbidden("may not be set for ExternalName services");
    } else if (!isHeadless) {
        spec["ports"].require();
    } else if (hasNodePorts) {
        spec["clusterIP"].invalid("may not be set to 'None' for " + type + " services");
    }
    checkServicePorts(spec, hasNodePorts);
    checkAddressList(spec["loadBalancerSourceRanges"], hasNodePorts);
    spec["selector"].expectLabels();
    spec["sessionAffinity"].expectOneOf({"ClientIP", "None"});
    spec["sessionAffinityConfig.clientIP.timeoutSeconds"].expectBetween(1, 86400);
    spec["internalTrafficPolicy"].expectOneOf({"Cluster", "Local"});
    spec["externalTrafficPolicy"].expectOneOf({"Cluster", "Local"});
    for (const Field &ip : spec["externalIPs"].elements())
        checkRoutableIp(ip);
    const Field strict = spec.strict();
    checkFieldsOfType(strict, objectAt(previous, "spec"));
    strict["healthCheckNodePort"].expectPort();
    strict["trafficDistribution"].expectOneOf({"PreferClose", "PreferSameNode", "PreferSameZone"});
    strict["ipFamilyPolicy"].expectOneOf({"PreferDualStack", "RequireDualStack", "SingleStack"});
    QSet<QString> families;
    for (const Field &family : strict["ipFamilies"].elements()) {
        family.expectOneOf({"IPv4", "IPv6"});
        family.expectUnique(families);
    }
    static const UnsupportedFields unsupported = unsupportedInServices();
    spec.expectSupported(unsupported);
}

void checkEndpoints(const Field &object)
{
    for (const Field &subset : object["subsets"].elements()) {
        if (subset["addresses"].isEmpty() && subset["notReadyAddresses"].isEmpty())
            subset.missing("must specify `addresses` or `notReadyAddresses`");
        for (const char *list : {"addresses", "notReadyAddresses"}) {
            for (const Field &address : subset[list].elements()) {
                checkRoutableIp(address["ip"]);
                checkEndpointNames(address);
            }
        }
        checkNamedPorts(subset["ports"], true);
    }
}

void checkEndpointSlice(const Field &object)
{
    constexpr size_t kMaxEndpoints = 1000;
    const Field type = object["addressType"];
    if (type.require())
        type.expectOneOf({"FQDN", "IPv4", "IPv6"});
    if (type.text() == "FQDN" || type.text() == "IPv6")
        type.warn("ignored: only IPv4 endpoints receive traffic");
    const std::vector<Field> endpoints = object["endpoints"].elements();
    if (endpoints.size() > kMaxEndpoints)
        object["endpoints"].forbidden(
            QStringLiteral("must have at most %1 items").arg(kMaxEndpoints));
    for (const Field &endpoint : endpoints) {
        endpoint["addresses"].require();
        checkEndpointNames(endpoint);
        for (const Field &address : endpoint["addresses"].elements())
            checkSliceAddress(address, type.text());
    }
    checkNamedPorts(object["ports"], false);
}

} // namespace qd::kube::admission
