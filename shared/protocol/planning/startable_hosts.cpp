// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/startable.h"

namespace qd::deploy {
namespace {

/// Each "HOST/PATH".
QSet<QString> routesOf(const QJsonObject &ingress, const QString &host)
{
    QSet<QString> routes;
    for (const QJsonObject &rule : kube::objectsAt(ingress, "spec.rules")) {
        for (const QJsonObject &path : kube::objectsAt(rule, "http.paths")) {
            if (kube::stringAt(rule, "host") == host)
                routes += host + path["path"].toString("/");
        }
    }
    return routes;
}

/// A host belongs to one namespace, in which each path has one route. An Ingress has an address
/// only while it is served.
bool displaces(const QJsonObject &other, const Change &change, const QString &host)
{
    const QString className = kube::stringAt(change.after, "spec.ingressClassName");
    if (!hostsOf(other).contains(host) || ownerOf(other) == ownerOf(change.object) ||
        kube::arrayAt(other, "status.loadBalancer.ingress").isEmpty() ||
        (!className.isEmpty() && className != kube::stringAt(other, "spec.ingressClassName")))
        return false;
    if (kube::stringAt(other, "metadata.namespace") !=
        kube::stringAt(change.object, "metadata.namespace"))
        return true;
    return nameOf(other) != nameOf(change.object) &&
           routesOf(other, host).intersects(routesOf(change.object, host));
}

} // namespace

QSet<QString> hostsOf(const QJsonObject &object)
{
    QSet<QString> hosts;
    if (kube::stringAt(object, "kind") != u"Ingress")
        return hosts;
    for (const QJsonObject &rule : kube::objectsAt(object, "spec.rules"))
        hosts += kube::stringAt(rule, "host");
    hosts.remove(QString());
    return hosts;
}

Task<kube::StringMap> findTakenHosts(Target *cluster, Plan plan)
{
    kube::StringMap taken;
    const auto added = [](const Change &change) {
        return change.action < Change::Unchanged ? hostsOf(change.object) - hostsOf(change.before)
                                                 : QSet<QString>();
    };
    if (std::ranges::all_of(plan.changes, &QSet<QString>::isEmpty, added))
        co_return taken;
    const Target::Request everywhere{.path = "/apis/networking.k8s.io/v1/ingresses"};
    const auto listing = co_await cluster->send(everywhere);
    if (!listing && kube::hasReason(listing.error(), "Forbidden"))
        co_return taken;
    QD_CO_TRY(listing);

    for (QJsonObject other : kube::objectsAt(*listing, "items")) {
        other["kind"] = "Ingress";
        const QString owner = ownerOf(other).isEmpty()
                                  ? "the Ingress " + kube::stringAt(other, "metadata.namespace") +
                                        u'/' + kube::stringAt(other, "metadata.name")
                                  : "the application " + ownerOf(other);
        for (const Change &change : std::as_const(plan.changes)) {
            for (const QString &host : added(change)) {
                if (displaces(other, change, host))
                    taken.insert(host, host + " cannot be served, because " + owner + " has it");
            }
        }
    }
    co_return taken;
}

} // namespace qd::deploy
