// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/compose/addresses.h"
#include "console/client/compose/host.h"
#include "console/client/compose/workload.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_addresses.h"
#include "shared/formats/kube/compose_mounts.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"
#include "shared/formats/routes/options.h"

#include <QRegularExpression>

namespace qd::compose {
namespace {

constexpr char kAllowListKey[] = "x-quarterdeck-allow-list";

/// The ranges that may use the service's published ports. Empty: anyone.
QJsonArray addressListOf(Workload &w, bool hasServices)
{
    const Value &list = w.service[kAllowListKey];
    if (!list)
        return {};
    const bool hasHostPort =
        std::ranges::any_of(kube::objectsAt(w.container, "ports"), [](const QJsonObject &port) {
            return port.contains(u"hostPort") && !port["hostIP"].toString().startsWith(u"127.");
        });
    const auto ranges =
        routes::parseRanges(list.kind == Value::Kind::List ? list.texts().join(u',') : list.text());
    if (!ranges)
        w.context.reject(list, ranges.error().text());
    else if (!hasServices || hasHostPort)
        w.context.reject(
            list, "An address list applies only to ports that are published without an address, "
                  "such as 5432:5432");
    return QJsonArray::fromStringList(ranges.value_or(QStringList()));
}

bool isNodesPort(qint64 number)
{
    static const QSet<qint64> reserved{22, 753, 2379, 2380, 4001, 6443, 7001, 7443, 8285, 8472};
    return reserved.contains(number);
}

QString portId(const QString &protocol, qint64 number)
{
    return protocol.toLower() + u'-' + QString::number(number);
}

/// 0 if any port will do. Of a range, it is the first that is free, as in Docker.
qint64 publishedPortOf(Workload &w, const Value &port, const QString &address)
{
    const QString &range = port["published"].text();
    const QString first = range.section(u'-', 0, 0);
    qint64 number = first.isEmpty() ? 0 : w.context.number(port.make(first), 0);
    if (!range.contains(u'-'))
        return number;
    if (w.context.number(w.service["deploy"]["replicas"].otherwise(w.service["scale"]), 1) > 1)
        w.context.refuse(
            port, "A range that gives each replica its own port is not supported; publish one "
                  "port, which leads to all replicas");
    const qint64 last = range.section(u'-', 1).toInt();
    const auto isTaken = [&] {
        return isNodesPort(number) ||
               w.survey.taken.contains(portId(port["protocol"].text(), number) + u'@' + address);
    };
    while (number < last && isTaken())
        ++number;
    return number;
}

void convertPorts(Workload &w)
{
    std::map<QString, QJsonArray> byType;
    for (const Value &port : w.service["ports"].list()) {
        const qint64 target = w.context.number(port["target"], 0);
        const QString address =
            port["host_ip"].accept(R"(0\.0\.0\.0)") ? "" : port["host_ip"].text();
        const qint64 published = publishedPortOf(w, port, address);
        if (target < 1 || std::max(target, published) > 65'535 ||
            !port["protocol"].accept("tcp|udp"))
            return w.context.reject(port, "Expected a TCP or UDP port from 1 to 65535");
        port["mode"].accept("ingress|host");
        port["name"].text(); // these two only describe the port
        port["app_protocol"].text();
        const QString protocol = port["protocol"].text().toUpper();
        const qint64 number = published > 0 ? published : target;
        const QString name = portId(protocol, number);
        const QString id = name + u'@' + (published > 0 ? address : w.name);
        QJsonObject entry{
            {"name", name}, {"protocol", protocol}, {"port", number}, {"targetPort", target}};
        if (address.contains(u':') || (!address.isEmpty() && published == 0)) {
            w.context.warn(port, "Not published: an address must be IPv4 and have a fixed port");
        } else if (isNodesPort(published) || !w.survey.taken.insert(id).second) {
            w.context.warn(port, "Not published: the nodes or the project already use this port");
        } else if (!address.isEmpty()) {
            // A container's ports are keyed by their number and protocol.
            if (!w.survey.taken.insert(w.name + u':' + protocol + QString::number(target)).second)
                w.context.refuse(
                    port, QString("A container's port can have only one mapping with an address; "
                                  "leave the addresses out, and set ") +
                              kAllowListKey);
            const QJsonObject bound{
                {"containerPort", target},
                {"protocol", protocol},
                {"hostIP", address},
                {"hostPort", published}};
            append(w.container, "ports", bound);
        } else if (published == 0 || (published >= 30'000 && published <= 32'767)) {
            if (published > 0)
                entry["nodePort"] = published;
            byType["NodePort"] += entry;
        } else {
            byType["LoadBalancer"] += entry;
        }
    }
    const QJsonArray allowed = addressListOf(w, !byType.empty());
    for (const auto &[type, ports] : byType) {
        QJsonObject object{
            {"spec", QJsonObject{{"type", type}, {"selector", w.labels()}, {"ports", ports}}}};
        if (!allowed.isEmpty())
            kube::setAt(object, "spec.loadBalancerSourceRanges", allowed);
        if (!w.context.isPortable) // a network policy may admit only the nodes
            kube::setEntry(object, "metadata.annotations", kube::composepod::kPublished, "true");
        if (w.options.contains(u"healthcheck")) // the image's check may not suit this service
            kube::setAt(object, "spec.publishNotReadyAddresses", true);
        w.addObject(
            "Service", w.name + (type == u"NodePort" ? "-node-ports" : "-published"), object);
    }
}

void convertResolver(Workload &w)
{
    static const QRegularExpression entry(R"(^([a-z\d.-]+)[=:]\[?([\da-f:.]+)\]?$)");
    QMap<QString, QJsonArray> hosts;
    for (const Value &host : w.service["extra_hosts"].list()) {
        if (const auto match = entry.match(host.text().toLower()); match.hasMatch())
            hosts[match.captured(2)] += match.captured(1);
        else if (host.accept(R"([\w.-]{1,253}[=:]host-gateway)"))
            append(w.options, "gatewayNames", host.text().chopped(qstrlen(":host-gateway")));
        else
            w.context.refuse(host, host.text() + " is not supported; expected NAME=ADDRESS");
    }
    for (auto host = hosts.cbegin(); host != hosts.cend(); ++host)
        append(w.pod, "hostAliases", QJsonObject{{"ip", host.key()}, {"hostnames", *host}});
}

/// A node that does not know the pod's options would give it an ordinary network.
void addNetworkGuard(Workload &w)
{
    using namespace kube::composepod;
    const QJsonObject guard{{"name", kSharedNetworkGuard}};
    if (std::ranges::any_of(kGuardedOptions, [&w](auto key) { return w.options.contains(key); }))
        append(w.container, "envFrom", QJsonObject{{"configMapRef", guard}});
}

void leaveNetwork(Workload &w)
{
    if (w.service["networks"])
        w.context.reject(w.service["networks"], "networks conflicts with network_mode");
    w.options["noNetwork"] = true;
}

/// The name by which other projects know a network. Docker's is PROJECT_KEY, unless it has one.
QString networkName(Workload &w, const QString &key)
{
    const Value &defined = w.model["networks"][key];
    const Value &external = defined["external"];
    if (external.kind == Value::Kind::Map) // the syntax of Compose 1
        return objectName(external["name"].text());
    const Project &project = w.context.project;
    const QString scope =
        project.ns == project.name ? project.ns : project.ns + u'_' + project.name;
    const QString fallback = w.context.flag(external) ? key : scope + u'_' + key;
    return objectName(defined["name"] ? defined["name"].text() : fallback);
}

/// The names of the service's networks that are internal, or of those that are not.
QStringList networksOf(Workload &w, bool areInternal)
{
    QStringList keys;
    for (const auto &use : w.service["networks"].map())
        keys += use.first;
    QStringList names;
    for (const QString &key : keys.isEmpty() ? QStringList("default") : keys) {
        const bool isInternal = !w.context.options.isPortable && !w.service["network_mode"] &&
                                w.context.flag(w.model["networks"][key]["internal"]);
        if (isInternal == areInternal)
            names += networkName(w, key);
    }
    return names;
}

/// See sharing::kNetworks. `names` are those that the service has on every network.
void announceNetworks(Workload &w, QStringList names, QJsonObject &headless)
{
    names.removeAll(QString());
    QJsonObject networks;
    for (const auto &[key, use] : w.service["networks"].map())
        networks[networkName(w, key)] = QJsonArray::fromStringList(names + use["aliases"].texts());
    if (networks.isEmpty())
        networks[networkName(w, "default")] = QJsonArray::fromStringList(names);
    if (networks.keys() != QStringList{w.context.project.ns + "-default"})
        kube::setEntry(
            headless, "metadata.annotations", kube::sharing::kNetworks, jsonText(networks));
    if (const QString internal = networksOf(w, true).join(u','); !internal.isEmpty())
        kube::setEntry(headless, "metadata.annotations", kube::isolation::kInternal, internal);
}

void joinNetwork(Workload &w, const Value &mode, const QString &owner)
{
    for (const char *key : {"ports", "networks", "hostname", "extra_hosts"}) {
        if (w.service[key])
            w.context.reject(
                w.service[key], key + (" conflicts with network_mode; set it on " + owner));
    }
    for (const char *key : {"dns", "dns_opt", "dns_search"}) {
        if (!w.service[key].list().empty())
            w.context.warn(
                w.service[key], key + (" is ignored with network_mode; set it on " + owner));
        w.service[key].isHandled = true;
    }
    w.context.expect(
        mode, !w.model["services"][owner]["network_mode"].accept("none|service:.*"),
        "a service that has a network");
    w.options["networkOf"] = objectName(owner);
}

/// The headless Service cannot get an address later, and another Kubernetes needs it.
void addStableAddress(Workload &w, QJsonObject object)
{
    kube::removeAt(object, "spec.clusterIP");
    append(object, "spec.ports", QJsonObject{{"name", "all"}, {"port", 9}, {"protocol", "UDP"}});
    kube::setEntry(object, "metadata.annotations", kube::composepod::kAddressOf, w.name);
    w.addObject("Service", w.name + "-address", object);
}

/// Whether the kernel accepts this host name, and a pod's field does not.
bool needsFullHostname(const Value &hostname)
{
    return !kube::isDnsLabel(hostname.scalar) && matchesWhole(hostname.scalar, R"([\w.-]{1,64})");
}

void convertHostname(Workload &w, const Value &hostname)
{
    const QString label =
        kube::isDnsLabel(hostname.text()) ? hostname.text() : objectName(hostname.text());
    if (!hostname.text().isEmpty())
        w.pod["hostname"] = label;
    if (w.survey.hasFullHostnames && needsFullHostname(hostname))
        w.options["hostname"] = hostname.text();
    else if (!hostname.text().isEmpty() && label != hostname.text().toLower())
        w.context.warn(hostname, "This name resolves, but the short host name is " + label);
    if (hostname.accept(R"((?=.*\.)[\w.-]{1,253})"))
        w.options["fullName"] = hostname.text();
}

} // namespace

// RabbitMQ and others keep their data under the host name, so it never changes for existing claims.
bool usesFullHostnames(Context &context, const Value &model)
{
    QList<StoredClaim> own =
        context.options.host ? context.options.host->claims : QList<StoredClaim>();
    own.removeIf([&context](const StoredClaim &claim) {
        return claim.ns != context.project.ns || claim.project != context.project.name;
    });
    // The first claims decide for good, and a `run` may create them before the name is known.
    const auto isWritable = [](const Value &mount) { return !mount["read_only"]; };
    const bool isNeeded = std::ranges::any_of(model["services"].map(), [&](const auto &service) {
        return needsFullHostname(service.second["hostname"]) ||
               std::ranges::any_of(service.second["volumes"].list(), isWritable);
    });
    return context.flag(
        model["x-quarterdeck-full-hostnames"],
        own.isEmpty() ? isNeeded && !context.isPortable
                      : std::ranges::any_of(own, &StoredClaim::hasFullHostnames));
}

QString networkOwnerOf(const Value &model, QString key)
{
    for (int depth = 0; depth < kMaxNesting; ++depth) {
        if (const Value &mode = model["services"][key]["network_mode"]; mode.accept("service:.+"))
            key = mode.text().section(u':', 1);
    }
    return key;
}

void convertNetwork(Workload &w)
{
    const Value &mode = w.service["network_mode"];
    const Value &hostname = w.service["hostname"];
    w.context.expect(
        mode, mode.accept("|bridge|default|host|none|service:.+"),
        "the network mode bridge, host, none or service:NAME");
    if (w.service[kAllowListKey] && mode.accept("host|service:.+"))
        w.context.reject(w.service[kAllowListKey], "An address list conflicts with network_mode");
    if (mode.accept("bridge|default|host") && !w.service["networks"].map().empty())
        w.context.refuse(w.service["networks"], "networks conflicts with network_mode");
    const QString owner = networkOwnerOf(w.model, w.key);
    if (w.model["services"][owner]["network_mode"].text() == u"host") {
        w.pod["hostNetwork"] = true;
        w.pod["dnsPolicy"] = "ClusterFirstWithHostNet";
    } else if (owner != w.key) {
        joinNetwork(w, mode, owner);
    } else {
        if (mode.accept("none")) {
            leaveNetwork(w);
        } else if (const Value &ports = w.service["ports"];
                   ports && networksOf(w, false).isEmpty()) {
            w.context.warn(ports, "Not published: all networks of " + w.key + " are internal");
            ports.isHandled = true;
        } else {
            convertPorts(w);
        }
        convertHostname(w, hostname);
    }
    convertResolver(w);
    convertFixedAddresses(w);
    if (!w.options.contains(u"networkOf"))
        convertNameServers(w);
    addNetworkGuard(w);
    w.service["expose"].texts(); // a headless Service leads to every port
    const QStringList names{w.key, w.service["container_name"].text(), hostname.scalar};
    QStringList aliases = names + w.survey.linkAliases.value(w.key);
    for (const auto &[name, use] : w.service["networks"].map()) {
        aliases += use["aliases"].texts();
        if (name != u"default")
            w.definition("networks", use.make(name)).map();
    }
    aliases.removeIf([&w](const QString &name) { return name.isEmpty() || name == w.name; });
    aliases.removeDuplicates();
    if (aliases.size() > 32)
        w.context.reject(w.service, "A service can have at most 32 aliases");
    QJsonObject selector = w.labels();
    selector[kServiceLabel] = objectName(owner);
    const QJsonObject spec{
        {"clusterIP", "None"}, {"selector", selector}, {"publishNotReadyAddresses", true}};
    QJsonObject headless{{"spec", spec}};
    if (!aliases.isEmpty())
        kube::setEntry(
            headless, "metadata.annotations", "quarterdeck/dns-aliases", aliases.join(u','));
    announceNetworks(w, names, headless);
    if (!w.unshared.isEmpty())
        kube::setEntry(
            headless, "metadata.annotations", kube::composepod::kUnshared, jsonText(w.unshared));
    w.addObject("Service", w.name, headless);
    const Value &endpoints = w.service["deploy"]["endpoint_mode"];
    endpoints.accept("vip");
    if (!endpoints.accept("dnsrr") && !w.pod.contains(u"hostNetwork") &&
        !w.survey.awaited.contains(w.key))
        addStableAddress(w, headless);
}

} // namespace qd::compose
