// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/application/served_ports.h"

#include "shared/formats/kube/labels.h"

namespace qd::definition {

using namespace kube;

namespace {

QStringList routedServices(const Objects &objects)
{
    QStringList names;
    for (const QJsonObject &object : objects) {
        if (!annotationOf(object, "quarterdeck/redirect").isEmpty())
            continue; // its backend gets no requests
        for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
            for (const QJsonObject &path : objectsAt(rule, "http.paths"))
                names += stringAt(path, "backend.service.name");
        }
    }
    return names;
}

} // namespace

ServedPorts servedPortsOf(const Objects &objects, const QJsonObject &pod)
{
    const QStringList routed = routedServices(objects);
    const StringMap labels = stringMapAt(pod, "metadata.labels");
    ServedPorts ports;
    for (const QJsonObject &service : objects) {
        const StringMap selector = stringMapAt(service, "spec.selector");
        if (stringAt(service, "kind") != u"Service" || selector.isEmpty() ||
            !Selector::fromMap(selector).matches(labels))
            continue;
        QList<int> &list =
            routed.contains(stringAt(service, "metadata.name")) ? ports.routed : ports.others;
        for (const QJsonObject &port : objectsAt(service, "spec.ports")) {
            if (port["protocol"].toString("TCP") == u"TCP")
                list += port["targetPort"].toInt(port["port"].toInt());
        }
    }
    return ports;
}

} // namespace qd::definition
