// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/core/service_endpoints.h"

#include "shared/formats/kube/status.h"

namespace qd::kube {

Result<QList<ReadyEndpoint>>
readyEndpoints(const State &state, const Key &service, const QString &port)
{
    const ObjectPtr object = state.find(service);
    if (!object)
        return fail(notFoundError(service));
    const auto unavailable = [&](const QString &what) {
        return fail(
            statusError(503, "ServiceUnavailable", what + " for service \"" + service.name + u'"'));
    };
    const QList<QJsonObject> ports = objectsAt(object->json, "spec.ports");
    const auto offered = std::ranges::find_if(ports, [&](const QJsonObject &each) {
        return stringAt(each, "protocol") == u"TCP" &&
               (port.isEmpty() || stringAt(each, "name") == port ||
                integerAt(each, "port") == port.toInt());
    });
    if (offered == ports.end())
        return unavailable("no service port " + port + " found");
    QList<ReadyEndpoint> endpoints;
    for (const ObjectPtr &slice : state.inNamespace(Kind::EndpointSlice, service.ns)) {
        // Admission refuses loopback and link-local addresses, but cannot do that for a name.
        if (slice->labels.value("kubernetes.io/service-name") != service.name ||
            stringAt(slice->json, "addressType") == u"FQDN")
            continue;
        quint16 target = 0;
        for (const QJsonObject &each : objectsAt(slice->json, "ports")) {
            if (stringAt(each, "name") == stringAt(*offered, "name"))
                target = quint16(integerAt(each, "port"));
        }
        for (const QJsonObject &endpoint : objectsAt(slice->json, "endpoints")) {
            if (target > 0 && boolAt(endpoint, "conditions.ready", true))
                endpoints.append(
                    {stringsAt(endpoint, "addresses").value(0), target,
                     stringAt(endpoint, "targetRef.name"), stringAt(endpoint, "nodeName")});
        }
    }
    if (endpoints.isEmpty())
        return unavailable("no endpoints available");
    return endpoints;
}

} // namespace qd::kube
