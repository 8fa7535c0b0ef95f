// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/update_order.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/handover.h"
#include "shared/formats/kube/labels.h"

namespace qd::deploy {
namespace {

using kube::objectsAt;
using kube::stringAt;

/// The authors of manifests and charts choose a strategy, probes and hooks themselves.
bool isRenderedService(const Application &app, const QJsonObject &object)
{
    return (app.source == u"compose" || app.source == u"form") &&
           stringAt(object, "kind") == u"Deployment";
}

QStringList routedServices(const Application &app)
{
    QStringList names;
    for (const QJsonObject &object : app.objects) {
        if (!kube::annotationOf(object, "quarterdeck/redirect").isEmpty())
            continue; // its backend gets no requests
        for (const QJsonObject &rule : objectsAt(object, "spec.rules")) {
            for (const QJsonObject &path : objectsAt(rule, "http.paths"))
                names += stringAt(path, "backend.service.name");
        }
    }
    return names;
}

/// A pod's TCP ports, by the kind of Service that leads to them.
struct ServedPorts {
    QList<int> routed;
    QList<int> others;
};

ServedPorts servedPortsOf(const Application &app, const QJsonObject &pod)
{
    const QStringList routed = routedServices(app);
    const kube::StringMap labels = kube::stringMapAt(pod, "metadata.labels");
    ServedPorts ports;
    for (const QJsonObject &service : app.objects) {
        const kube::StringMap selector = kube::stringMapAt(service, "spec.selector");
        if (stringAt(service, "kind") != u"Service" || selector.isEmpty() ||
            !kube::Selector::fromMap(selector).matches(labels))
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

/// Whether it uses the network of another service, or another uses its network.
bool sharesNetwork(const Application &app, const QJsonObject &pod)
{
    return std::ranges::any_of(app.objects, [&pod](const QJsonObject &other) {
        const QString owner = stringAt(kube::composepod::optionsOf(podOf(other)), "networkOf");
        return !owner.isEmpty() &&
               (podOf(other) == pod || owner == kube::composepod::serviceOf(pod));
    });
}

/// What the author of a service that asks for start-first does not get.
QString shortfallOf(const QJsonObject &pod, QString obstacle, int port, const UpdateFacts &facts)
{
    // The controllers enforce this one, because the claim appears only once the pod has started.
    const QString prefix = kube::composepod::ownClaimPrefix(pod);
    for (const QString &claim : facts.claims) {
        if (obstacle.isEmpty() && claim.startsWith(prefix))
            obstacle = "it has data in the volume " + claim;
    }
    if (!obstacle.isEmpty())
        return "cannot start first, because " + obstacle + ". Its old version stops first";
    if (port == 0 && !containersOf(pod).value(0).contains(u"readinessProbe"))
        return "names no health check and no port, so its old version may stop before the new one "
               "is ready";
    return {};
}

} // namespace

Result<QStringList> chooseUpdateOrders(Application &app, const UpdateFacts &facts)
{
    QStringList warnings;
    for (QJsonObject &object : app.objects) {
        if (!isRenderedService(app, object))
            continue;
        const QString name = stringAt(object, "metadata.name");
        const QString asked = kube::annotationOf(object, kUpdateOrderAnnotation);
        QD_TRY(require(
            asked.isEmpty() || asked == u"start-first" || asked == u"stop-first",
            "Invalid update order of " + name + "; expected start-first or stop-first"));
        const QJsonObject pod = podOf(object);
        const ServedPorts ports = servedPortsOf(app, pod);
        // Without a route, nothing holds requests, so draining would only prolong a stop.
        const bool isRouted = !ports.routed.isEmpty() && (facts.isAdopted || !asked.isEmpty());
        const bool isShared = sharesNetwork(app, pod);
        const QString obstacle = isShared ? QStringLiteral("it shares a network with a service")
                                          : kube::obstacleToOverlap(pod);
        const bool wantsOverlap = asked.isEmpty() ? isRouted : asked == u"start-first";
        // A further domain must not displace a port that has worked.
        const int last = kube::handoverOf(object).value_or(kube::Handover()).port;
        const int port =
            ports.routed.contains(last) ? last : (ports.routed + ports.others).value(0);
        // In a shared network, the port may be that of a service that waits for this one.
        const kube::Handover handover{wantsOverlap && obstacle.isEmpty(), isShared ? 0 : port};
        kube::setEntry(
            object, "metadata.annotations", kube::kHandoverAnnotation,
            isRouted || handover.startsFirst ? handover.encode()
                                             : QJsonValue(QJsonValue::Undefined));
        Q_ASSERT(podOf(object) == pod);
        const QString shortfall = shortfallOf(pod, obstacle, handover.port, facts);
        if (asked == u"start-first" && !shortfall.isEmpty())
            warnings += "The service " + name + u' ' + shortfall;
    }
    return warnings;
}

} // namespace qd::deploy
