// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/addresses.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_addresses.h"

#include <QHostAddress>

namespace qd::compose {
namespace {

constexpr char kDottedQuad[] =
    R"((25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)(\.(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)){3})";

bool isOnNetwork(const Value &service, const QString &network)
{
    const Value::Fields &networks = service["networks"].map();
    return networks.empty() ? network == u"default" && !service["network_mode"]
                            : networks.contains(network);
}

/// Checks that the address is in one of the network's IPv4 subnets, if it declares any.
void checkSubnet(Workload &w, const QString &network, const Value &address)
{
    const Value &ipam = w.model["networks"][network]["ipam"];
    ipam["driver"].accept("default");
    bool hasSubnet = false;
    for (const Value &pool : ipam["config"].list()) {
        const Value &subnet = pool["subnet"];
        const auto range = QHostAddress::parseSubnet(subnet.text());
        if (!w.context.expect(subnet, range.second >= 0, "a subnet such as 172.20.0.0/24"))
            continue;
        hasSubnet |= range.first.protocol() == QAbstractSocket::IPv4Protocol;
        if (!QHostAddress(address.text()).isInSubnet(range))
            continue;
        for (const auto &[key, service] : w.model["services"].map()) {
            if (isOnNetwork(service, network) && !service["networks"][network]["ipv4_address"])
                return w.context.warn(
                    subnet, "Services without ipv4_address, such as " + key +
                                ", connect from the cluster's pod network, not from this subnet");
        }
        return;
    }
    if (hasSubnet)
        w.context.reject(address, address.text() + " is in no subnet of the network " + network);
}

void checkOwnAddress(Workload &w, const QString &network, const Value &address)
{
    const bool isValid = matchesWhole(address.text(), kDottedQuad) &&
                         kube::composepod::canBeFixed(QHostAddress(address.text()).toIPv4Address());
    if (!w.context.expect(address, isValid, "an IPv4 address such as 172.20.0.2"))
        return;
    if (!w.survey.taken.insert("address/" + address.text()).second)
        w.context.reject(address, "The project uses the address " + address.text() + " twice");
    if (w.context.number(w.service["deploy"]["replicas"].otherwise(w.service["scale"]), 1) > 1)
        w.context.reject(address, "A service with a fixed address can have only one replica");
    if (const Value &external = w.model["networks"][network]["external"];
        external.kind == Value::Kind::Map || w.context.flag(external))
        w.context.warn(
            address, "Only this project reaches " + address.text() +
                         "; other projects must use the name " + w.key +
                         ", and other machines a published port");
    checkSubnet(w, network, address);
}

void checkAttachment(Workload &w, const QString &network, const Value &use)
{
    const Value &address = use["ipv4_address"];
    const bool isFixed = !address.text().isEmpty();
    if (const Value &driver = w.model["networks"][network]["driver"];
        driver.accept("macvlan|ipvlan")) {
        const QString reason = "The driver " + driver.text() +
                               " is not supported: a service gets no address on the nodes' LAN. "
                               "Publish its ports, or use network_mode: host";
        if (isFixed)
            return w.context.refuse(address, reason);
        w.context.warn(driver, reason);
    }

    if (const Value &ipv6 = use["ipv6_address"]; !ipv6.text().isEmpty()) {
        const QString reason = "Services have no IPv6 address; ";
        if (isFixed)
            w.context.warn(ipv6, reason + "only ipv4_address applies");
        else
            w.context.refuse(ipv6, reason + "set ipv4_address, or use the name " + w.key);
    }
    if (isFixed && w.context.supports(address, "ipv4_address"))
        checkOwnAddress(w, network, address);
}

QStringList fixedAddressesOf(const Value &model)
{
    QStringList addresses;
    for (const auto &[key, service] : model["services"].map()) {
        for (const auto &[network, use] : service["networks"].map())
            addresses += use["ipv4_address"].scalar;
    }
    addresses.removeAll(QString());
    return addresses;
}

/// Under Docker, such an address is often that of another project's container.
void checkPrivateServer(Workload &w, const Value &server)
{
    if (server.accept(R"((10|172\.(1[6-9]|2\d|3[01])|192\.168)\..*)") &&
        !fixedAddressesOf(w.model).contains(server.text()))
        w.context.warn(
            server, "The name server " + server.text() +
                        " is no fixed address of this project. Unless the nodes reach a server "
                        "there, " +
                        w.key +
                        " resolves no outside names. For another project's "
                        "server, publish its port 53 and use a node's address");
}

QStringList nameServersOf(Workload &w)
{
    QStringList servers;
    for (const Value &server : w.service["dns"].list()) {
        if (QHostAddress(server.text()).protocol() == QAbstractSocket::IPv6Protocol &&
            !w.pod.contains(u"hostNetwork"))
            w.context.warn(server, "This name server is skipped: services have no IPv6 address");
        else if (
            !server.text().isEmpty() &&
            w.context.expect(
                server,
                server.accept(kDottedQuad) ||
                    (server.accept("[[:xdigit:]]*:.*") && !QHostAddress(server.text()).isNull()),
                "the IP address of a name server"))
            servers += server.text();
        checkPrivateServer(w, server);
    }
    servers.removeDuplicates();
    if (servers.size() > kube::composepod::kMaxNameServers)
        w.context.warn(w.service["dns"], "Only the first three name servers are used");
    return servers.mid(0, kube::composepod::kMaxNameServers);
}

} // namespace

void convertFixedAddresses(Workload &w)
{
    for (const auto &[network, use] : w.service["networks"].map())
        checkAttachment(w, network, use);
    if (w.context.isPortable)
        return;

    QJsonObject owners;
    for (const auto &[key, service] : w.model["services"].map()) {
        for (const auto &[network, use] : service["networks"].map()) {
            const QString &address = use["ipv4_address"].scalar;
            if (!address.isEmpty() && isOnNetwork(w.service, network))
                owners[address] = objectName(key);
        }
    }
    if (!owners.isEmpty())
        w.options[kube::composepod::kFixedAddresses] = owners;
}

void convertNameServers(Workload &w)
{
    const Value &dns = w.service["dns"];
    const bool hasServers =
        dns && (w.pod.contains(u"hostNetwork") || w.context.supports(dns, "dns"));
    if (const QStringList servers = hasServers ? nameServersOf(w) : QStringList();
        !servers.isEmpty()) {
        if (w.pod.contains(u"hostNetwork")) { // the cluster's DNS cannot tell it from the node
            w.pod["dnsPolicy"] = "None";
            kube::setAt(w.pod, "dnsConfig.nameservers", QJsonArray::fromStringList(servers));
        } else {
            w.options[kube::composepod::kNameServers] = QJsonArray::fromStringList(servers);
        }
    }

    for (const Value &domain : w.service["dns_search"].list()) {
        if (!domain.text().isEmpty() &&
            w.context.expect(domain, domain.accept(R"([\w.-]{1,253})"), "a domain"))
            append(w.pod, "dnsConfig.searches", domain.text().toLower());
    }

    for (const Value &option : w.service["dns_opt"].list()) {
        w.context.expect(option, option.accept(R"([\w-]+(:\w+)?)"), "an option such as ndots:2");
        QJsonObject entry{{"name", option.text().section(u':', 0, 0)}};
        if (option.text().contains(u':'))
            entry["value"] = option.text().section(u':', 1);
        append(w.pod, "dnsConfig.options", entry);
    }
}

} // namespace qd::compose
