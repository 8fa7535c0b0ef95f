// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/docker_view/engine/traefik.h"

#include "agent/kube/core/system_namespace.h"
#include "agent/kube/kinds/ingress.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/compose_sharing.h"
#include "shared/formats/kube/isolation.h"
#include "shared/formats/kube/labels.h"

#include <QRegularExpression>

namespace qd::kube::dockerview {
namespace {

constexpr qsizetype kMaxRuleLength = 4096;
constexpr qsizetype kMaxHostLength = 253;
constexpr qsizetype kMaxHostsOfService = 64;

using Workloads = std::vector<ObjectPtr>;

Workloads workloadsOf(const State &state, const QString &application)
{
    Workloads found;
    for (const Kind kind : {Kind::Deployment, Kind::Job}) {
        for (const ObjectPtr &each : state.inNamespace(kind, application.section(u'/', 0, 0))) {
            if (each->labels.value("app.kubernetes.io/instance") == application.section(u'/', 1))
                found.push_back(each);
        }
    }
    return found;
}

bool isStopped(const ObjectPtr &workload)
{
    return integerAt(workload->json, "spec.replicas", 1) == 0;
}

/// The view may be a socket proxy's. If no name or image tells which is Traefik, any may be.
Workloads proxiesOf(const State &state, const QString &application)
{
    const auto isOther = [](const ObjectPtr &each) {
        const QJsonObject main = objectsAt(each->json, "spec.template.spec.containers").value(0);
        return each->key.name != u"traefik" &&
               !matchesWhole(stringAt(main, "image"), "(.*/)?traefik([:@][^/]*)?");
    };
    Workloads proxies = workloadsOf(state, application);
    if (!std::ranges::all_of(proxies, isOther))
        std::erase_if(proxies, isOther);
    std::erase_if(proxies, isStopped);
    return proxies;
}

/// Empty for a copy, and for a service whose labels Traefik does not get.
StringMap routeLabelsOf(const State &state, const Key &service)
{
    const auto home = state.find({Kind::Namespace, {}, service.ns});
    const auto secret =
        state.find({Kind::Secret, service.ns, Description::secretName(service.name)});
    const auto description = secret ? Description::fromSecret(secret->json) : std::nullopt;
    if (!home || !sharing::isUnconfined(home->labels) || !description ||
        description->home != service.ns ||
        matchesWhole(description->labels.value("traefik.enable"), "(?i)false|f|0"))
        return {};
    return description->labels;
}

QStringList hostsIn(const StringMap &labels)
{
    static const QRegularExpression matcher(R"(Host(?:SNI)?\(([^)]*)\))");
    static const QRegularExpression punctuation("[`\" ]");
    QStringList hosts;
    for (const auto &[name, rule] : labels.asKeyValueRange()) {
        if (!matchesWhole(name, R"((?i)traefik\.\w+\.routers\.[^.]+\.rule)"))
            continue;
        for (const auto &match : matcher.globalMatch(rule.left(kMaxRuleLength)))
            hosts += match.captured(1).remove(punctuation).toLower().split(u',');
    }
    hosts.removeIf(
        [](const QString &host) { return host.isEmpty() || host.size() > kMaxHostLength; });
    hosts.removeDuplicates();
    return hosts.mid(0, kMaxHostsOfService);
}

/// Those that the ingress serves in any case.
QStringList keptHostsIn(const State &state, const QString &ns)
{
    QStringList hosts;
    for (const ObjectPtr &ingress : state.inNamespace(kinds::kIngress, ns)) {
        if (routeKindOf(ingress->json) == RouteKind::Yields)
            continue;
        for (const QJsonObject &rule : objectsAt(ingress->json, "spec.rules"))
            hosts += stringAt(rule, "host");
    }
    return hosts;
}

/// Everyone reaches a published port. Without a port in the labels, Traefik may choose that one.
bool publishesItsPort(const State &state, const Key &service, const StringMap &labels)
{
    QStringList ports;
    for (const auto &[name, value] : labels.asKeyValueRange()) {
        if (name.endsWith(u".server.port", Qt::CaseInsensitive))
            ports += value;
    }
    for (const char *suffix : {"-published", "-node-ports"}) {
        const ObjectPtr published = state.find({Kind::Service, service.ns, service.name + suffix});
        for (const QJsonObject &port :
             objectsAt(published ? published->json : QJsonObject(), "spec.ports")) {
            if (ports.isEmpty() || ports.contains(QString::number(integerAt(port, "targetPort"))))
                return true;
        }
    }
    return false;
}

/// Whether its isolation applies, with no connection for `client` and no policy of the user's own.
bool isIsolatedFrom(const State &state, const Object &workload, const Object &client)
{
    StringMap labels = stringMapAt(workload.json, "spec.template.metadata.labels");
    labels[isolation::kMarker] = isolation::kVersion;
    const QStringList names{
        applicationOf(client.json), client.key.ns + "/*", isolation::kEveryClient};
    bool isIsolated = false;
    for (const ObjectPtr &policy : state.inNamespace(Kind::NetworkPolicy, workload.key.ns)) {
        const StringMap selector = stringMapAt(policy->json, "spec.podSelector.matchLabels");
        if (!Selector::fromMap(selector).matches(labels))
            continue;
        const QString admitted = annotationOf(policy->json, isolation::kClient);
        const bool isOurs = policy->key.name.endsWith(u".isolation") || !admitted.isEmpty();
        if (!isOurs || names.contains(admitted))
            return false;
        isIsolated |= selector.contains(isolation::kMarker);
    }
    return isIsolated;
}

bool reaches(const State &state, const Object &proxy, const Object &workload)
{
    const auto memberOf = [&state](const Key &key) {
        const ObjectPtr service = state.find({Kind::Service, key.ns, key.name});
        return service ? isolation::memberOf(service->json) : std::nullopt;
    };
    const auto usesNode = [](const Object &each) {
        return boolAt(each.json, "spec.template.spec.hostNetwork");
    };
    auto client = memberOf(proxy.key);
    const auto server = memberOf(workload.key);
    if (!client || !server || usesNode(proxy) || usesNode(workload))
        return true;
    client->isUnconfined = true; // or else it would not see this service
    return isolation::admits(*server, *client) || !isIsolatedFrom(state, workload, proxy);
}

/// Also if it is stopped. `ignored` has UIDs of workloads.
bool runsTraefik(const State &state, const QString &application, const QStringList &ignored = {})
{
    return std::ranges::any_of(workloadsOf(state, application), [&](const ObjectPtr &each) {
        return isForTraefik(each->json) && !ignored.contains(each->uid);
    });
}

QString findTraefik(const State &state, const QJsonObject &ingress, const QStringList &ignored)
{
    if (routeKindOf(ingress) != RouteKind::Yields)
        return {};
    if (runsTraefik(state, applicationOf(ingress), ignored))
        return applicationOf(ingress);

    const ObjectPtr system = state.find(systemNamespaceKey());
    const auto home = state.find({Kind::Namespace, {}, stringAt(ingress, "metadata.namespace")});
    if (!system || (home && !sharing::isUnconfined(home->labels)))
        return {};
    return traefiksOf(grantsOf(system->json));
}

} // namespace

QString traefikFor(const State &state, const QJsonObject &ingress)
{
    return findTraefik(state, ingress, {});
}

bool needsWithholding(const State &state, const QJsonObject &ingress)
{
    const QStringList replaced = annotationOf(ingress, kReplaces).split(u',', Qt::SkipEmptyParts);
    return !isWithheld(ingress) && !findTraefik(state, ingress, replaced).isEmpty();
}

QList<LostHost> lostHosts(const State &state, const Grants &grants)
{
    const QString traefik = traefiksOf(grants);
    if (traefik.isEmpty())
        return {};
    Workloads proxies;
    for (const auto &[application, grant] : grants.asKeyValueRange()) {
        if (grant.isTraefik)
            std::ranges::copy(proxiesOf(state, application), std::back_inserter(proxies));
    }

    QList<LostHost> lost;
    for (const auto &entry : state.all(Kind::Deployment)) {
        const Object &workload = *entry.second;
        const StringMap labels = routeLabelsOf(state, workload.key);
        const QStringList hosts = hostsIn(labels);
        const QString application = applicationOf(workload.json);
        const auto serves = [&](const ObjectPtr &proxy) {
            return reaches(state, *proxy, workload) ||
                   publishesItsPort(state, workload.key, labels);
        };
        if (hosts.isEmpty() || isStopped(entry.second) || std::ranges::any_of(proxies, serves) ||
            (!grants[application].isTraefik && runsTraefik(state, application)))
            continue;
        LostHost each{
            .host = {},
            .service = workload.key.ns + u'/' + workload.key.name,
            .cause = "The Traefik of " + traefik,
            .remedy = {}};
        if (proxies.empty()) {
            each.cause += " is stopped or removed";
            each.remedy =
                "Start it, or end its role with qdctl app docker-view NAME --scope project";
        } else {
            each.cause += " shares no network with " + each.service + ", which is isolated";
            each.remedy = "Put both on one network, or use qdctl app connect";
        }
        const QStringList kept = keptHostsIn(state, workload.key.ns);
        for (const QString &host : hosts) {
            each.host = host;
            if (!kept.contains(host))
                lost += each;
        }
    }
    return lost;
}

} // namespace qd::kube::dockerview
