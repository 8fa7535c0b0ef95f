// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/webhooks.h"

#include "shared/formats/kube/git_secrets.h"

namespace qd::ingress {

QList<Source> withWebhooks(const QList<Source> &ingresses, const kube::State &state)
{
    const Backend voters{
        .ns = "default", .service = "kubernetes", .port = "443", .protocol = "https"};
    QMap<QString, Source> webhooks;
    for (const Source &ingress : ingresses) {
        const QString application =
            kube::annotationOf(ingress.object->json, "app.quarterdeck/owner").section(u'/', 1);
        const kube::ObjectPtr secret =
            state.find({kube::Kind::Secret, ingress.ns, applications::webhookName(application)});
        if (!secret)
            continue;
        const QString name = "webhook/" + ingress.ns + u'/' + application;
        if (!webhooks.contains(name))
            webhooks.insert(name, {name, ingress.ns});
        QList<Route> &routes = webhooks[name].routes;
        for (const Route &route : ingress.routes) {
            if (std::ranges::count(routes, route.host, &Route::host) == 0)
                routes.append(
                    {route.host, applications::webhookPathOf(secret->json), true, voters});
        }
    }
    return ingresses + webhooks.values();
}

} // namespace qd::ingress
