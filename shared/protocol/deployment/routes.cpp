// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/deployment/routes.h"

#include "shared/formats/kube/restricted_ports.h"
#include "shared/formats/kube/status.h"

namespace qd::deploy {
namespace {

/// Other routes are not probed, so that a site that is down can still get a password.
bool changesBackend(const Change &ingress, const QList<Change> &changes)
{
    QStringList services;
    for (const QJsonObject &rule : kube::objectsAt(ingress.object, "spec.rules")) {
        for (const QJsonObject &path : kube::objectsAt(rule, "http.paths"))
            services += "Service/" + kube::stringAt(path, "backend.service.name");
    }
    const bool changesRules =
        kube::arrayAt(ingress.before, "spec.rules") != kube::arrayAt(ingress.object, "spec.rules");
    return changesRules || std::ranges::any_of(changes, [&](const Change &other) {
               return restartsPods(other) ||
                      (isWrite(other) && services.contains(nameOf(other.object)));
           });
}

RouteQuery routeQueryOf(const QList<Change> &changes, const QString &ns)
{
    // Repeating a deployment that has failed must not make it succeed.
    const bool isRepetition = std::ranges::none_of(changes, isWrite);
    RouteQuery query{ns};
    for (const Change &change : changes) {
        if (kube::stringAt(change.object, "kind") != u"Ingress" ||
            change.action >= Change::Delete ||
            kube::valueAt(change.object, "metadata.namespace").toString(ns) != ns)
            continue;
        const QString name = kube::stringAt(change.object, "metadata.name");
        if (!kube::restrictionsOf(change.object).isEmpty())
            query.restricted += name;
        if (isRepetition || changesBackend(change, changes))
            query.probed += name;
    }
    return query;
}

} // namespace

Task<bool> verifyRoutes(Target *target, QList<Change> changes, Execution *run)
{
    const Deployment &record = run->deployment;
    const RouteQuery query = routeQueryOf(changes, record.ns);
    if (query.restricted.isEmpty() && query.probed.isEmpty())
        co_return true;
    const Target::Request request{
        .path = QString(kDeploymentsPath) + u'/' + record.ns + u'/' + record.name,
        .query = {
            {"restricted", query.restricted.join(u',')}, {"probed", query.probed.join(u',')}}};
    const auto response = co_await target->send(request);
    if (!response && QList{403, 404, 405}.contains(kube::httpCodeOf(response.error())))
        co_return true; // another Kubernetes
    QD_CO_TRY(response);
    const QCborMap fields = QCborMap::fromJsonObject(kube::objectAt(*response, "routes"));
    QD_CO_TRY_ASSIGN(faults, api::fromCbor<RouteFaults>(fields));

    const bool isRefused = !faults->refused.isEmpty();
    if (!isRefused && faults->unprotected.isEmpty())
        co_return true;

    const QString awaited = "Ingress/" + (isRefused ? query.probed : query.restricted).value(0);
    for (ObjectProgress &each : run->deployment.objects) {
        if (each.object == awaited)
            each = {
                awaited, Status::Waiting,
                isRefused ? faults->refused : "Waiting for the nodes to load its restrictions"};
    }
    const bool hasWaited = target->nowMs() >= run->wait.readySinceMs + kRouteWaitMs;
    // A new pod without a probe is ready before its program listens.
    const bool mayStillStart = target->nowMs() < run->deadlineMs &&
                               (!hasWaited || std::ranges::any_of(changes, restartsPods));
    if (isRefused && !mayStillStart)
        co_return fail(kUnhealthy, faults->refused);
    if (!isRefused && hasWaited)
        co_return fail(kUnprotected, faults->unprotected);
    co_return false;
}

} // namespace qd::deploy
