// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/planning/docker_access.h"

#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/docker_view.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/planning/startable.h"

namespace qd::deploy {
namespace {

namespace dockerview = kube::dockerview;
using dockerview::RouteKind;

/// Empty if it is missing, or if the user may not read it.
Task<QJsonObject> visibleNamespace(Target *cluster, QString name)
{
    const auto found = co_await cluster->find(referenceTo("Namespace", QString(), name));
    if (!found && QList{403, 405}.contains(kube::httpCodeOf(found.error())))
        co_return QJsonObject();
    co_return found;
}

/// The application's objects of this kind once the plan is carried out, also those that it skips.
Task<QList<QJsonObject>> objectsAfter(Target *cluster, const Plan *plan, QJsonObject reference)
{
    const QString selector = "app.kubernetes.io/instance=" + plan->application.name;
    QD_CO_TRY_ASSIGN(stored, co_await cluster->list(reference, selector));
    QList<QJsonObject> objects = *stored;
    for (const Change &change : plan->changes) {
        if (change.object["kind"] != reference.value("kind") || change.action == Change::Keep)
            continue;
        objects.removeIf([&change](const QJsonObject &each) {
            return kube::stringAt(each, "metadata.name") ==
                   kube::stringAt(change.object, "metadata.name");
        });
        if (change.action != Change::Delete)
            objects += change.object;
    }
    co_return objects;
}

/// Names the proxy of each Ingress from labels that stays beside the application's own Traefik.
/// False if it has none.
Task<bool> describeOwnTraefik(Target *cluster, Plan *plan)
{
    const QString ns = plan->application.ns;
    auto listing = objectsAfter(cluster, plan, referenceTo("Deployment", ns));
    QD_CO_TRY_ASSIGN(workloads, co_await listing);
    if (std::ranges::none_of(*workloads, dockerview::isForTraefik))
        co_return false;
    QJsonObject reference = referenceTo("NetworkPolicy", ns);
    reference["kind"] = "Ingress"; // of the same group
    QD_CO_TRY_ASSIGN(ingresses, co_await objectsAfter(cluster, plan, reference));
    for (QJsonObject ingress : std::as_const(*ingresses)) {
        ingress["kind"] = "Ingress"; // the items of a list have none
        const RouteKind kind = dockerview::routeKindOf(ingress);
        const bool isAsked =
            kube::stringMapAt(ingress, "metadata.labels").contains(dockerview::kRouteLabel);
        for (const QString &host : hostsOf(ingress)) {
            if (kind == RouteKind::Yields)
                plan->warnings += "The ingress leaves " + host + " to this project's Traefik";
            else if (kind == RouteKind::Earlier || isAsked)
                plan->warnings += host + " stays with the ingress, without any login of this " +
                                  "project's Traefik, until its service is deployed without " +
                                  "x-quarterdeck-ingress: true";
        }
    }
    co_return true;
}

/// For a plan after which a Traefik still has the routes. The leader's label is then no change.
void leaveRoutes(Plan &plan)
{
    for (Change &change : plan.changes) {
        if (change.action != Change::Update || !dockerview::isWithheld(change.before) ||
            dockerview::routeKindOf(change.object) != RouteKind::Yields)
            continue;
        for (QJsonObject *each : {&change.object, &change.after})
            kube::setEntry(
                *each, "metadata.labels", dockerview::kRouteLabel, dockerview::kWithheld);
        const auto isSame = [&change](const char *path) {
            return kube::valueAt(change.before, path) == kube::valueAt(change.after, path);
        };
        if (isSame("spec") && isSame("metadata.labels") && isSame("metadata.annotations"))
            change.action = Change::Unchanged;
    }
}

/// For a plan after which no Traefik sees the application's labels.
void returnRoutes(Plan &plan)
{
    QStringList replaced;
    for (const Change &change : std::as_const(plan.changes)) {
        if (change.action == Change::Delete && dockerview::isForTraefik(change.object))
            replaced += kube::stringAt(change.object, "metadata.uid");
    }
    // An earlier revision may predate a Traefik, and no converter names the proxy for it.
    const QString note = plan.application.note;
    const bool goesBack = note.startsWith(kGoBackNote) || note.startsWith(kRestoreNote);

    for (Change &change : plan.changes) {
        if (change.action > Change::Update || dockerview::isWithheld(change.object) ||
            dockerview::routeKindOf(change.object) != RouteKind::Yields)
            continue;
        if (!replaced.isEmpty())
            kube::setEntry(
                change.object, "metadata.annotations", dockerview::kReplaces, replaced.join(u','));
        const bool returns = !replaced.isEmpty() || dockerview::isWithheld(change.before);
        for (const QString &host : hostsOf(change.object)) {
            if (returns)
                plan.warnings += host + " returns to the ingress, without any login of the " +
                                 "Traefik that has served it";
            else if (goesBack && change.action == Change::Create)
                plan.warnings += host + " is served by the ingress, and not by a Traefik";
        }
    }
}

} // namespace

void keepWithheld(QJsonObject &object, const QJsonObject &stored, const Application &application)
{
    const bool isUnattended =
        application.note == kUpdateNote || application.note.startsWith(kCommitNote);
    if (isUnattended && dockerview::isWithheld(stored))
        kube::setEntry(object, "metadata.labels", dockerview::kRouteLabel, dockerview::kWithheld);
}

Task<> describeDockerAccess(Target *cluster, Plan *plan)
{
    QStringList viewers;
    bool deploysTraefik = false;
    QMap<QString, RouteKind> routes; // by host
    for (const Change &change : std::as_const(plan->changes)) {
        if (change.action >= Change::Delete)
            continue;
        deploysTraefik |= dockerview::isForTraefik(change.object);
        if (dockerview::hasView(podOf(change.object)))
            viewers += kube::stringAt(change.object, "metadata.name");
        for (const QString &host : hostsOf(change.object)) {
            if (const auto kind = dockerview::routeKindOf(change.object); kind != RouteKind::Own)
                routes[host] = kind;
        }
    }
    if (viewers.isEmpty() && routes.isEmpty() && !deploysTraefik)
        co_return {};

    const Application &app = plan->application;
    QD_CO_TRY_ASSIGN(system, co_await visibleNamespace(cluster, "kube-system"));
    QD_CO_TRY_ASSIGN(home, co_await visibleNamespace(cluster, app.ns));
    const bool isUnconfined =
        kube::sharing::isUnconfined(kube::stringMapAt(*home, "metadata.labels"));
    const dockerview::Grants grants = dockerview::grantsOf(*system);
    dockerview::Grant grant = grants.value(app.ns + u'/' + app.name);
    grant.seesCluster &= isUnconfined;
    const QString advice =
        grant.seesCluster ? "" : ". An admin can widen that with qdctl app docker-view";
    for (const QString &service : std::as_const(viewers))
        plan->warnings += service + u' ' + dockerview::describe(grant) + advice;

    const QString traefik = dockerview::traefiksOf(grants);
    QD_CO_TRY_ASSIGN(hasOwnTraefik, co_await describeOwnTraefik(cluster, plan));
    if (!*hasOwnTraefik && (traefik.isEmpty() || !isUnconfined)) {
        returnRoutes(*plan);
        co_return {};
    }
    leaveRoutes(*plan);
    if (*hasOwnTraefik)
        co_return {};
    for (const auto &[host, kind] : routes.asKeyValueRange()) {
        if (kind == RouteKind::Yields)
            plan->warnings +=
                host + " is served by the Traefik of " + traefik + ", and not by the ingress";
        else
            plan->warnings += host + " is served by the ingress, without any login of the " +
                              "Traefik of " + traefik + ", until the next qdctl compose up";
    }
    co_return {};
}

} // namespace qd::deploy
