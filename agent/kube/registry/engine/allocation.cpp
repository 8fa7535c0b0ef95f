// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/dns_service.h"
#include "agent/kube/core/settings.h"
#include "agent/kube/registry/engine/generated_fields.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/formats/kube/status.h"

#include <QHostAddress>
#include <QSet>

namespace qd::kube::registry {
namespace {

/// The start of each range is left to those who ask for a specific value.
constexpr qint64 kMaxStaticAddresses = 256;
constexpr qint64 kStaticNodePorts = 86;

std::optional<qint64>
pickFree(const Taken::Counts &taken, qint64 first, qint64 last, Random &random)
{
    const qint64 count = last - first + 1;
    const auto start = qint64(random.below(count));
    for (qint64 i = 0; i < count; ++i) {
        if (const qint64 value = first + (start + i) % count; !taken.contains(value))
            return value;
    }
    return std::nullopt;
}

tl::unexpected<Error>
rejected(const Key &key, const QString &field, const QString &value, const QString &why)
{
    return fail(
        invalidError(key, {{"FieldValueInvalid", field, "Invalid value: " + value + ": " + why}}));
}

bool hasNodePorts(const QJsonObject &spec)
{
    const QString type = stringAt(spec, "type");
    return type == "NodePort" || type == "LoadBalancer";
}

/// A Service with such an address would cut its node off.
QSet<qint64> nodeAddressesIn(const State &state)
{
    QSet<qint64> addresses;
    for (const auto &[key, node] : state.all(Kind::Node)) {
        const QJsonObject first = objectsAt(node->json, "status.addresses").value(0);
        const quint32 address = QHostAddress(stringAt(first, "address")).toIPv4Address();
        if (state.serviceRange().contains(address))
            addresses.insert(address);
    }
    return addresses;
}

Result<QString> chooseAddress(const Inputs &in, const QString &wanted, const Taken &taken)
{
    const network::Subnet range = in.state.serviceRange();
    const qint64 last = range.address + qint64(range.size()) - 2;
    const QSet<qint64> nodes = nodeAddressesIn(in.state);
    if (wanted.isEmpty()) {
        const qint64 first =
            range.address + std::min(kMaxStaticAddresses, qint64(range.size()) / 16);
        Taken::Counts unavailable = taken.addresses;
        for (const qint64 node : nodes)
            unavailable.insert(node, 1);
        const auto free = pickFree(unavailable, first, last, in.random);
        if (!free)
            return fail(code::internal, "failed to allocate a serviceIP: range is full");
        return QHostAddress(quint32(*free)).toString();
    }
    const auto refuse = [&](const QString &why) {
        return rejected(in.key, "spec.clusterIP", '"' + wanted + '"', why);
    };
    const quint32 address = QHostAddress(wanted).toIPv4Address();
    if (QHostAddress(address).toString() != wanted || address <= range.address || address > last)
        return refuse(
            QStringLiteral(
                "the provided IP is not in the valid range. The range of valid IPs is %1/%2")
                .arg(QHostAddress(range.address).toString())
                .arg(range.length));
    const bool isApiService = in.key.ns == "default" && in.key.name == "kubernetes";
    if (taken.addresses.contains(address) || (wanted == apiAddress(range) && !isApiService))
        return refuse("provided IP is already allocated");
    if (nodes.contains(address) && !isApiService)
        return refuse("provided IP is the address of a node");
    return wanted;
}

Result<bool>
allocateClusterIp(const Inputs &in, QJsonObject &spec, const QJsonObject &old, const Taken &taken)
{
    const QString had = stringAt(old, "clusterIP");
    QString address = stringAt(spec, "clusterIP");
    if (address.isEmpty())
        address = stringsAt(spec, "clusterIPs").value(0, had);
    if (stringAt(spec, "type") == "ExternalName") {
        if (address != had)
            return false; // validation refuses it
        for (const char *name :
             {"clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy", "internalTrafficPolicy"})
            removeAt(spec, name);
        return false;
    }
    if (!had.isEmpty() && address != had)
        return rejected(in.key, "spec.clusterIP", '"' + address + '"', "may not change once set");
    const bool isNew = had.isEmpty() && address != "None";
    if (isNew) {
        QD_TRY_ASSIGN(chosen, chooseAddress(in, address, taken));
        address = *chosen;
    }
    setAt(spec, "clusterIP", address);
    // Further addresses and other families stay, for validation to report.
    if (arrayAt(spec, "clusterIPs").size() < 2)
        setAt(spec, "clusterIPs", QJsonArray{address});
    if (!spec.contains("ipFamilies"))
        setAt(spec, "ipFamilies", QJsonArray{"IPv4"});
    if (!spec.contains("ipFamilyPolicy"))
        setAt(spec, "ipFamilyPolicy", "SingleStack");
    return isNew;
}

/// A port that has no node port gets the one that the port of the same name had.
QList<QJsonObject> withOldNodePorts(const QJsonObject &spec, const QJsonObject &old)
{
    QList<QJsonObject> ports = objectsAt(spec, "ports");
    QSet<qint64> requested;
    for (const QJsonObject &port : ports)
        requested.insert(integerAt(port, "nodePort"));
    QHash<QString, qint64> had;
    for (const QJsonObject &port : objectsAt(old, "ports"))
        had.insert(stringAt(port, "name"), integerAt(port, "nodePort"));
    for (QJsonObject &port : ports) {
        const qint64 number = had.value(stringAt(port, "name"));
        if (number == 0)
            continue;
        if (!hasNodePorts(spec) && integerAt(port, "nodePort") == number)
            removeAt(port, "nodePort");
        else if (
            hasNodePorts(spec) && integerAt(port, "nodePort") == 0 && !requested.contains(number))
            setAt(port, "nodePort", number);
    }
    return ports;
}

/// The first node port that each port number asks for.
QHash<qint64, qint64> nodePortsByNumber(const QJsonObject &spec)
{
    QHash<qint64, qint64> found;
    for (const QJsonObject &port : objectsAt(spec, "ports")) {
        if (qint64 &first = found[integerAt(port, "port")]; first == 0)
            first = integerAt(port, "nodePort");
    }
    return found;
}

Result<bool>
allocateNodePorts(const Inputs &in, QJsonObject &spec, const QJsonObject &old, bool picksPorts)
{
    const Taken &taken = in.taken;
    Taken own;
    own.add({{"spec", old}});
    Taken unavailable{.nodePorts = taken.nodePorts};
    unavailable.add({{"spec", spec}});
    bool isNew = false;
    QJsonArray ports;
    QHash<qint64, qint64> byNumber = nodePortsByNumber(spec);
    for (QJsonObject port : withOldNodePorts(spec, old)) {
        // As in Kubernetes, the protocols of a port share a node port only in a new Service.
        qint64 &shared = byNumber[integerAt(port, "port")];
        if (!in.current && shared != 0 && integerAt(port, "nodePort") == 0)
            setAt(port, "nodePort", shared);
        const qint64 number = integerAt(port, "nodePort");
        const auto refuse = [&](const QString &why) {
            return rejected(
                in.key, QStringLiteral("spec.ports[%1].nodePort").arg(ports.size()),
                QString::number(number), why);
        };
        if (hasNodePorts(spec) && (number == 0 ? picksPorts : !own.nodePorts.contains(number))) {
            isNew = true;
            if (number == 0) {
                const auto free = pickFree(
                    unavailable.nodePorts, kMinNodePort + kStaticNodePorts, kMaxNodePort,
                    in.random);
                if (!free)
                    return fail(code::internal, "failed to allocate a nodePort: range is full");
                unavailable.nodePorts.insert(*free, 1);
                setAt(port, "nodePort", *free);
                shared = *free;
            } else if (number < kMinNodePort || number > kMaxNodePort) {
                return refuse(QStringLiteral("provided port is not in the valid range. The range "
                                             "of valid ports is %1-%2")
                                  .arg(kMinNodePort)
                                  .arg(kMaxNodePort));
            } else if (taken.nodePorts.contains(number)) {
                return refuse("provided port is already allocated");
            }
        }
        ports.append(port);
    }
    if (!ports.isEmpty())
        setAt(spec, "ports", ports);
    if (hasNodePorts(old) && !hasNodePorts(spec) && arrayAt(spec, "externalIPs").isEmpty())
        removeAt(spec, "externalTrafficPolicy");
    return isNew;
}

} // namespace

void Taken::add(const QJsonObject &service, int count)
{
    const auto change = [count](Counts &counts, qint64 value) {
        if ((counts[value] += count) == 0)
            counts.remove(value);
    };
    if (!isBuiltInDnsService(service))
        change(addresses, QHostAddress(stringAt(service, "spec.clusterIP")).toIPv4Address());
    for (const QJsonObject &port : objectsAt(service, "spec.ports"))
        change(nodePorts, integerAt(port, "nodePort"));
}

void Taken::note(const Change &change)
{
    if (change.kind() == Kind::Service && change.before)
        add(change.before->json, -1);
    if (change.kind() == Kind::Service && change.after)
        add(change.after->json);
}

Result<bool> allocateAddresses(const Inputs &in, QJsonObject &service)
{
    QJsonObject spec = objectAt(service, "spec");
    const QJsonObject old = in.current ? objectAt(in.current->json, "spec") : QJsonObject();
    if (spec == old)
        return false;
    const Taken &taken = in.taken;
    const auto newAddress = allocateClusterIp(in, spec, old, taken);
    const bool declines = stringAt(spec, "type") == "LoadBalancer" &&
                          !boolAt(spec, "allocateLoadBalancerNodePorts", true);
    const bool picksPorts = !declines && !forgoesNodePorts(service);
    const auto newPorts = newAddress ? allocateNodePorts(in, spec, old, picksPorts) : newAddress;
    if (!newPorts)
        return newPorts;
    setAt(service, "spec", spec);
    return *newAddress || *newPorts;
}

} // namespace qd::kube::registry
