// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/docker_view/grants.h"

#include "agent/kube/core/system_namespace.h"
#include "agent/kube/docker_view/engine/traefik.h"
#include "agent/kube/kinds/ingress.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/docker_view.h"

namespace qd::kube::dockerview {
namespace {

struct Applicant {
    QString key; ///< NAMESPACE/NAME
    bool runsTraefik = false;
};

bool takesPart(const State &state, const QString &ns)
{
    const ObjectPtr home = state.find({Kind::Namespace, {}, ns});
    return home && sharing::isUnconfined(home->labels);
}

/// A removed application keeps its grant, so that is found too.
Result<Applicant> findApplicant(const State &state, const Grants &grants, const QString &word)
{
    QMap<QString, bool> found;
    for (const QString &key : grants.keys())
        found[key] = false;
    for (const Kind kind : {Kind::Deployment, Kind::Job}) {
        for (const auto &[key, workload] : state.all(kind)) {
            if (hasView(objectAt(workload->json, "spec.template")))
                found[applicationOf(workload->json)] |= isForTraefik(workload->json);
        }
    }
    found.removeIf([&word](const auto &each) {
        return each.key() != word && each.key().section(u'/', 1) != word;
    });
    if (found.isEmpty())
        return fail(code::notFound, "No application " + word + " has a view of docker.sock");
    QD_TRY(require(
        found.size() == 1, "Several applications have this name: " + found.keys().join(u", ")));
    return Applicant{found.firstKey(), found.first()};
}

Result<Grant> changed(Grant grant, const api::DockerViewChange &request, bool runsTraefik)
{
    grant.seesCluster = request.cluster.value_or(grant.seesCluster);
    grant.restarts = request.restarts.value_or(grant.restarts);
    const bool isImplied = grant.isTraefik || (runsTraefik && request.cluster);
    grant.isTraefik = request.traefik.value_or(grant.seesCluster && isImplied);
    QD_TRY(require(
        grant.seesCluster || !grant.isTraefik,
        "Traefik serves other projects only if it sees the whole cluster"));
    return grant;
}

QString hostsOfRoutes(const State &state, RouteKind kind)
{
    QStringList hosts;
    for (const auto &[key, ingress] : state.all(kinds::kIngress)) {
        if (routeKindOf(ingress->json) != kind || !takesPart(state, key.ns))
            continue;
        for (const QJsonObject &rule : objectsAt(ingress->json, "spec.rules"))
            hosts += stringAt(rule, "host");
    }
    hosts.removeDuplicates();
    return hosts.join(u", ");
}

QStringList
effectsOf(const State &state, const QString &key, const Grants &before, const Grants &after)
{
    QStringList effects;
    const auto addForHosts = [&](RouteKind kind, const QString &text) {
        if (const QString hosts = hostsOfRoutes(state, kind); !hosts.isEmpty())
            effects += text + hosts;
    };
    if (after[key].seesCluster && !before[key].seesCluster)
        effects += "The labels and logs of every application become visible to " + key +
                   ", with any passwords in them";
    if (after[key].restarts && !before[key].restarts)
        effects += key + " may restart every service whose labels and logs it sees";
    if (after[key].isTraefik && !before[key].isTraefik) {
        effects += "Its Traefik serves the labels of all projects but confined users', and they "
                   "get no route from the ingress";
        addForHosts(RouteKind::Yields, "These hosts move from the ingress to Traefik: ");
        addForHosts(
            RouteKind::Earlier, "These hosts stay with the ingress, without Traefik's login, "
                                "until the next qdctl compose up of their projects: ");
        for (const LostHost &lost : lostHosts(state, after))
            effects += lost.host + " will be offline. " + lost.cause + ". " + lost.remedy;
    } else if (before[key].isTraefik && traefiksOf(after).isEmpty()) {
        effects += "The ingress serves Traefik's labels again, from each project's next qdctl "
                   "compose up, without any login of Traefik's own configuration";
        addForHosts(RouteKind::Yields, "These hosts are offline until then: ");
    }
    return effects;
}

} // namespace

Task<api::DockerView> changeGrant(Context context, api::DockerViewChange request)
{
    QD_CO_TRY(co_await context.cache.sync());
    const State &state = context.state();
    const ObjectPtr system = state.find(systemNamespaceKey());
    const Grants before = system ? grantsOf(system->json) : Grants();
    QD_CO_TRY_ASSIGN(applicant, findApplicant(state, before, request.application));
    const QString key = applicant->key;
    QD_CO_TRY_ASSIGN(grant, changed(before[key], request, applicant->runsTraefik));
    QD_CO_TRY(require(
        !request.cluster.value_or(false) || takesPart(state, key.section(u'/', 0, 0)),
        "The namespace of " + key +
            " has a Pod Security level, as for confined users, who would "
            "then read the whole cluster. Deploy it in another namespace"));

    Grants after = before;
    after[key] = *grant;
    const api::DockerView reply{
        key,
        grant->seesCluster,
        grant->restarts,
        grant->isTraefik,
        key + u' ' + describe(*grant),
        effectsOf(state, key, before, after)};
    if (request.dryRun || *grant == before[key])
        co_return reply;

    const Mutation store = [before, after](QJsonObject &object) -> Result<void> {
        if (grantsOf(object) != before)
            return fail(code::conflict, "Another view has changed meanwhile; try again");
        storeGrants(object, after);
        return {};
    };
    QD_CO_TRY(co_await context.api.mutate(systemNamespaceKey(), QString(), store));
    co_return reply;
}

} // namespace qd::kube::dockerview
