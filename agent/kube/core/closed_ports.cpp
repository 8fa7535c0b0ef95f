// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/closed_ports.h"

#include "agent/kube/core/system_namespace.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/restricted_ports.h"

namespace qd::kube {
namespace {

QList<Bypass> bypassesAround(const State &state, const QJsonObject &service)
{
    if (!isolation::isPublished(service))
        return {};
    const Key key = keyOf(Kind::Service, service);
    QList<QJsonObject> objects;
    for (const ObjectPtr &ingress : state.inNamespace(findResource("Ingress")->kind, key.ns)) {
        if (!restrictionsOf(ingress->json).isEmpty())
            objects += ingress->json;
    }
    if (objects.isEmpty())
        return {};

    for (const char *kind : {"Service", "Deployment", "StatefulSet", "DaemonSet"}) {
        for (const ObjectPtr &object : state.inNamespace(findResource(kind)->kind, key.ns)) {
            if (object->key != key)
                objects += object->json;
        }
    }
    return bypassesIn(objects << service);
}

} // namespace

QStringList portsToClose(const State &state, const QJsonObject &service)
{
    QStringList ports;
    for (const Bypass &bypass : bypassesAround(state, service)) {
        if (bypass.object == service)
            ports += QString::number(bypass.port);
    }
    ports.sort();
    return ports;
}

QJsonObject withClosedPorts(const State &state, QJsonObject service)
{
    const bool closes = isolation::isPublished(service) && upgradeHistoryOf(state).isMigrated();
    const QStringList ports = closes ? portsToClose(state, service) : QStringList();
    if (const QString value = ports.join(u',');
        value != annotationOf(service, kClosedPortsAnnotation))
        setEntry(
            service, "metadata.annotations", kClosedPortsAnnotation,
            value.isEmpty() ? QJsonValue(QJsonValue::Undefined) : value);
    return service;
}

} // namespace qd::kube
