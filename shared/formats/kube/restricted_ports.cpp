// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/formats/kube/restricted_ports.h"

#include "shared/base/string_utils.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube {
namespace {

bool isTcpPort(const QJsonObject &port)
{
    return port["protocol"].toString("TCP") == u"TCP";
}

bool listsPort(const QString &list, const QJsonValue &number)
{
    return QString(list).remove(u' ').split(u',').contains(QString::number(number.toInt(-1)));
}

/// A number or a name.
QJsonValue targetOfPort(const QJsonObject &port)
{
    return port.contains(u"targetPort") ? port["targetPort"] : port["port"];
}

QList<QJsonObject> tcpPortsOfPod(const QJsonObject &pod)
{
    QList<QJsonObject> ports;
    for (const QJsonObject &container :
         objectsAt(pod, "spec.containers") + objectsAt(pod, "spec.initContainers"))
        ports += objectsAt(container, "ports");
    ports.removeIf(std::not_fn(isTcpPort));
    return ports;
}

/// One port of a Service.
struct Entrance {
    QJsonObject service;
    QJsonObject port;

    /// The pod's port to which it leads; 0 if there is none.
    int numberIn(const QJsonObject &pod) const
    {
        const auto selector = podSelectorOf(service);
        const bool isSelected = selector && selector->matches(stringMapAt(pod, "metadata.labels"));
        return isSelected ? targetPortIn(pod, port) : 0;
    }

    bool sharesTargetWith(const Entrance &other, const QList<QJsonObject> &workloads) const
    {
        const QJsonObject selector = objectAt(service, "spec.selector");
        const bool hasSamePods = selector.isEmpty()
                                     ? service == other.service
                                     : selector == objectAt(other.service, "spec.selector");
        if (hasSamePods && targetOfPort(port) == targetOfPort(other.port))
            return true;
        return std::ranges::any_of(workloads, [&](const QJsonObject &workload) {
            const QJsonObject pod = objectAt(workload, "spec.template");
            return numberIn(pod) != 0 && numberIn(pod) == other.numberIn(pod);
        });
    }
};

/// The objects of one namespace.
struct Neighbourhood {
    QList<QJsonObject> ingresses; ///< with a restriction
    QList<Entrance> entrances;
    QList<QJsonObject> workloads;
};

/// Each with the host of its route.
QList<std::pair<QString, Entrance>>
entrancesOfRoutes(const QJsonObject &ingress, const QList<Entrance> &entrances)
{
    QList<std::pair<QString, Entrance>> found;
    const auto add = [&](const QString &host, const QJsonObject &backend) {
        for (const Entrance &each : entrances) {
            if (backend["name"] == valueAt(each.service, "metadata.name") &&
                (backend["port"]["number"] == each.port["port"] ||
                 backend["port"]["name"] == each.port["name"].toString()))
                found.emplaceBack(host, each);
        }
    };
    for (const QJsonObject &rule : objectsAt(ingress, "spec.rules")) {
        for (const QJsonObject &path : objectsAt(rule, "http.paths"))
            add(rule["host"].toString("*"), objectAt(path, "backend.service"));
    }
    add("*", objectAt(ingress, "spec.defaultBackend.service"));
    return found;
}

/// The ports of a node that lead straight to this port of the pod, except at a loopback address.
QList<int> nodePortsOfPod(const QJsonObject &pod, int number)
{
    if (number != 0 && boolAt(pod, "spec.hostNetwork"))
        return {number};
    QList<int> found;
    for (const QJsonObject &port : tcpPortsOfPod(pod)) {
        if (port["containerPort"] == number && port["hostPort"].toInt() > 0 &&
            !stringAt(port, "hostIP").startsWith(u"127."))
            found += port["hostPort"].toInt();
    }
    return found;
}

void addBypasses(QList<Bypass> &found, const QJsonObject &ingress, const Neighbourhood &around)
{
    const QString kept = annotationOf(ingress, kOpenPortsAnnotation);
    const auto add = [&](const Bypass &bypass) {
        const auto isSame = [&](const Bypass &each) {
            return each.port == bypass.port && each.object == bypass.object;
        };
        if (!listsPort(kept, bypass.port) && std::ranges::none_of(found, isSame))
            found += bypass;
    };
    for (const auto &[host, routed] : entrancesOfRoutes(ingress, around.entrances)) {
        for (const Entrance &each : around.entrances) {
            if (isolation::isPublished(each.service) && !listsPort(kept, each.port["nodePort"]) &&
                each.sharesTargetWith(routed, around.workloads))
                add({each.service, each.port["port"].toInt(), host});
        }
        for (const QJsonObject &workload : around.workloads) {
            const QJsonObject pod = objectAt(workload, "spec.template");
            for (const int port : nodePortsOfPod(pod, routed.numberIn(pod)))
                add({workload, port, host});
        }
    }
}

} // namespace

QStringList restrictionsOf(const QJsonObject &ingress)
{
    QStringList kinds;
    const StringMap annotations = stringMapAt(ingress, "metadata.annotations");
    for (const auto &[name, value] : annotations.asKeyValueRange()) {
        if (matchesWhole(name, ".*/auth-(secret|url)"))
            kinds += "a login";
        else if (matchesWhole(name, ".*/deny-?list(-source-range)?"))
            kinds += "a deny list";
        else if ( // cert-manager's solvers have one that admits everyone
            matchesWhole(name, ".*/(allow|white)-?list(-source-range)?") &&
            !matchesWhole(value, R"((?s)(.*[,\s])?0\.0\.0\.0/0([,\s].*)?)"))
            kinds += "an allow list";
    }
    return kinds;
}

QList<Bypass> bypassesIn(const QList<QJsonObject> &objects, const QString &defaultNs)
{
    QMap<QString, Neighbourhood> namespaces;
    for (const QJsonObject &object : objects) {
        const QString kind = stringAt(object, "kind");
        const QString ns = valueAt(object, "metadata.namespace").toString(defaultNs);
        Neighbourhood &around = namespaces[ns];
        // The backend of a redirect gets no requests.
        if (kind == u"Ingress" && !restrictionsOf(object).isEmpty() &&
            annotationOf(object, "quarterdeck/redirect").isEmpty())
            around.ingresses += object;
        if (matchesWhole(kind, "Deployment|StatefulSet|DaemonSet|Job"))
            around.workloads += object;
        for (const QJsonObject &port : objectsAt(object, "spec.ports")) {
            if (kind == u"Service" && isTcpPort(port))
                around.entrances += {object, port};
        }
    }

    QList<Bypass> found;
    for (const Neighbourhood &around : std::as_const(namespaces)) {
        for (const QJsonObject &ingress : around.ingresses)
            addBypasses(found, ingress, around);
    }
    return found;
}

int targetPortIn(const QJsonObject &pod, const QJsonObject &port)
{
    for (const QJsonObject &each : tcpPortsOfPod(pod)) {
        if (each["name"] == targetOfPort(port))
            return each["containerPort"].toInt();
    }
    return targetOfPort(port).toInt();
}

bool isClosedPort(const QJsonObject &service, const QJsonObject &port)
{
    return isTcpPort(port) &&
           listsPort(annotationOf(service, kClosedPortsAnnotation), port["port"]);
}

QList<QJsonObject> unclosedPortsOf(const QJsonObject &service)
{
    QList<QJsonObject> ports = objectsAt(service, "spec.ports");
    ports.removeIf([&service](const QJsonObject &port) { return isClosedPort(service, port); });
    return ports;
}

} // namespace qd::kube
