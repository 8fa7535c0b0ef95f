// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/update_order.h"

#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_options.h"
#include "shared/formats/kube/handover.h"
#include "shared/protocol/application/served_ports.h"

namespace qd::deploy {
namespace {

using kube::stringAt;

/// The authors of manifests and charts choose a strategy, probes and hooks themselves.
bool isRenderedService(const Application &app, const QJsonObject &object)
{
    return (app.source == u"compose" || app.source == u"form") &&
           stringAt(object, "kind") == u"Deployment";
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
QString shortfallOf(const QJsonObject &pod, QString obstacle, int port, const QStringList &claims)
{
    // The controllers enforce this one, because the claim appears only once the pod has started.
    const QString prefix = kube::composepod::ownClaimPrefix(pod);
    for (const QString &claim : claims) {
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

Result<QStringList> chooseUpdateOrders(Application &app, const QStringList &claims)
{
    QStringList warnings;
    for (QJsonObject &object : app.objects) {
        if (!isRenderedService(app, object))
            continue;
        const QString name = stringAt(object, "metadata.name");
        const QString asked = kube::annotationOf(object, kube::kUpdateOrderAnnotation);
        QD_TRY(require(
            asked.isEmpty() || asked == u"start-first" || asked == u"stop-first",
            "Invalid update order of " + name + "; expected start-first or stop-first"));
        const QJsonObject pod = podOf(object);
        const auto ports = definition::servedPortsOf(app.objects, pod);
        // Without a route, nothing holds requests, so draining would only prolong a stop.
        const bool isRouted = !ports.routed.isEmpty();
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
        const QString shortfall = shortfallOf(pod, obstacle, handover.port, claims);
        if (asked == u"start-first" && !shortfall.isEmpty())
            warnings += "The service " + name + u' ' + shortfall;
    }
    return warnings;
}

} // namespace qd::deploy
