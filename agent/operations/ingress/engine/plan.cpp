// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/engine/plan.h"

#include "agent/kube/core/service_endpoints.h"
#include "agent/operations/ingress/engine/logins.h"
#include "agent/operations/ingress/engine/shares.h"
#include "agent/operations/ingress/engine/trust.h"
#include "agent/store/raft/check.h"
#include "shared/base/invalid.h"
#include "shared/base/visible.h"
#include "shared/protocol/health/problems.h"

namespace qd::ingress {
namespace {

using certificates::covers;
using certificates::wildcardOf;

constexpr qsizetype kMaxShownLength = 256;

void degrade(IngressRoute &row, const QString &cause)
{
    if (row.state == IngressRoute::State::Rejected)
        return;
    row.state = IngressRoute::State::Degraded;
    row.message = health::joinFacts({row.message, cause});
}

IngressRoute rejectedRow(const Source &source, qsizetype index)
{
    const Route &route = source.routes.at(index);
    const Backend &backend = route.backend;
    const QString target =
        backend.redirect.isEmpty() ? backend.service + u':' + backend.port : backend.redirect;
    const bool hasSlash = !route.exact && route.path.size() > 1 && route.path.endsWith(u'/');
    const QString path = hasSlash ? route.path.chopped(1) : route.path;
    return {
        .id = source.name + u'#' + QString::number(index),
        .source = source.name,
        .host = visible(route.host.left(kMaxShownLength)),
        .path = path.left(kMaxShownLength),
        .pathType = route.exact      ? "Exact"
                    : path.isEmpty() ? "Default"
                                     : "Prefix",
        .backend = visible(target.left(kMaxShownLength))};
}

/// Units with the same route and options share its traffic.
bool merge(Backend &held, Backend other)
{
    const QStringList addresses = std::exchange(other.addresses, held.addresses);
    if (held.service.isEmpty())
        other.port = held.port;
    if (other != held)
        return false;
    held.addresses += addresses;
    return true;
}

class Compiler {
public:
    Compiler(Plan &plan, const kube::State &state)
        : m_plan(plan)
        , m_owners(plan.owners.namespaces)
        , m_state(state)
    {
    }

    void assignHosts(const QList<Source> &sources, const Owners &previous);
    void bindSecrets(Source &source);
    void addRoutes(const Source &source);
    void bindVerifiers();

private:
    struct Holder {
        QString source;
        qsizetype index = 0;
        bool isBrokenUnit = false;
    };

    struct Login {
        qsizetype row = 0;
        qsizetype route = 0;
        QString ns;
        QUrl url;
    };

    QString ownerOf(const QString &host) const
    {
        return m_owners.value(host, m_owners.value(wildcardOf(host)));
    }
    Result<void> bind(const Source &source, const QString &host, const QString &secret);
    Result<void> add(const Source &source, Route route);

    Plan &m_plan;
    QMap<QString, QString> &m_owners;
    const kube::State &m_state;
    std::map<std::tuple<QString, QString, bool>, Holder> m_holders;
    QList<Login> m_logins;
};

void Compiler::assignHosts(const QList<Source> &sources, const Owners &previous)
{
    for (const bool isKept : {true, false}) {
        for (const Source &source : sources) {
            for (const Route &route : source.routes) {
                const QString owner =
                    isKept ? previous.namespaces.value(route.host) : ownerOf(route.host);
                if ((owner == source.ns || (owner.isEmpty() && !isKept)) &&
                    !m_owners.contains(route.host) && checkHost(route.host))
                    m_owners.insert(route.host, source.ns);
            }
        }
    }
}

Result<void> Compiler::bind(const Source &source, const QString &host, const QString &secret)
{
    QD_TRY(checkHost(host));
    QD_TRY(require(ownerOf(host) == source.ns, "This namespace has no route for " + host));
    const certificates::Demand fresh{{kube::Kind::Secret, source.ns, secret}, {}, source.issuer};
    if (const QString bound = m_plan.secrets.value(host); !bound.isEmpty())
        return require(bound == fresh.id(), host + " already uses the Secret " + bound);
    m_plan.secrets.insert(host, fresh.id());
    if (!m_plan.demands.contains(fresh.id()))
        m_plan.demands.insert(fresh.id(), fresh);
    QStringList &names = m_plan.demands[fresh.id()].hosts;
    if (host != kAnyHost && !covers(names, host)) {
        names.removeIf([&host](const QString &name) { return wildcardOf(name) == host; });
        names.insert(std::ranges::lower_bound(names, host) - names.begin(), host);
    }
    return {};
}

void Compiler::bindSecrets(Source &source)
{
    QString firstError;
    for (const Source::Tls &tls : std::as_const(source.tls)) {
        // Many namespaces may hold one wildcard certificate, each for its own hosts.
        QStringList hosts = tls.hosts;
        hosts.removeIf([&](const QString &host) {
            return host.startsWith(u'*') && ownerOf(host) != source.ns;
        });
        for (const Route &route : std::as_const(source.routes)) {
            if (tls.hosts.isEmpty() || covers(tls.hosts, route.host))
                hosts << route.host;
        }
        hosts.removeDuplicates();
        if (hosts.isEmpty())
            hosts = tls.hosts;
        for (const QString &host : std::as_const(hosts)) {
            if (const auto bound = bind(source, host, tls.secret); !bound && firstError.isEmpty())
                firstError = bound.error().text();
        }
    }
    if (!firstError.isEmpty())
        source.notes << "A TLS host is ignored: " + firstError;
}

Result<void> Compiler::add(const Source &source, Route route)
{
    QD_TRY(checkMatch(route));
    const QString owner = ownerOf(route.host);
    QD_TRY(require(
        owner.isEmpty() || owner == source.ns, "The host belongs to the namespace " + owner));
    const Result<void> usable = checkUsable(source, route);
    // Leaving the route out would hand its requests to a shorter prefix.
    if (!usable)
        route.close(source.ns);
    route.backend.httpsOnly =
        route.backend.httpsOnly && m_plan.secrets.contains(route.host) && !isChallengeRoute(route);

    QList<Route> &routes = m_plan.table.routes;
    const auto [entry, isNew] = m_holders.try_emplace(
        {route.host, route.path, route.exact},
        Holder{source.name, routes.size(), !usable && !source.object});
    Holder &holder = entry->second;
    if (isNew) {
        routes << route;
    } else if (
        usable && holder.isBrokenUnit &&
        (route.isRestricted() || !routes[holder.index].isRestricted())) {
        // One bad instance does not block the others.
        routes[holder.index] = route;
        holder = {source.name, holder.index};
    } else if (
        usable && (routes[holder.index].options != route.options ||
                   !merge(routes[holder.index].backend, route.backend))) {
        return fail(code::conflict, holder.source + " has the same host and path");
    }
    return usable;
}

void Compiler::addRoutes(const Source &source)
{
    for (qsizetype i = 0; i < source.routes.size(); ++i) {
        const Route &route = source.routes.at(i);
        IngressRoute &row = m_plan.rows.emplaceBack(rejectedRow(source, i));
        if (const auto added = add(source, route); !added) {
            row.message = added.error().text();
            continue;
        }
        QD_INVARIANT(
            m_owners.value(route.host, source.ns) == source.ns ||
                m_owners.value(route.host).isEmpty(),
            "a host has one namespace");
        row.state = IngressRoute::State::Active;
        row.tlsSecret = m_plan.secrets.value(route.host);
        if (const auto servers = serversOf(route.backend, m_state))
            row.endpoints = qint32(servers->size());
        else if (route.backend.redirect.isEmpty())
            degrade(row, servers.error().text());
        for (const QString &note : source.notes)
            degrade(row, note);
        const auto options = routes::parseOptions(route.declared());
        QD_INVARIANT(options.has_value(), "a served route has valid options");
        row.restrictions = routes::describeRestrictions(*options);
        if (!options->authUrl.isEmpty())
            m_logins.append(
                {m_plan.rows.size() - 1, m_holders.at({route.host, route.path, route.exact}).index,
                 source.ns, options->authUrl});
    }
}

/// A route without its verifier responds with 503.
void Compiler::bindVerifiers()
{
    for (const Login &login : std::as_const(m_logins)) {
        Route &route = m_plan.table.routes[login.route];
        const auto verifier =
            findVerifier(route, login.ns, login.url, m_plan.table.routes, m_state);
        if (verifier)
            route.verifier = *verifier;
        if (const auto servers = verifier ? serversOf(*verifier, m_state) : fail(verifier.error());
            !servers)
            degrade(
                m_plan.rows[login.row],
                "Visitors are refused; auth-url: " + servers.error().text());
    }
}

/// Another route of its host would get the requests of a restricted one that is not in the table.
void closeUnguardedHosts(const QList<Source> &sources, QList<Source> &admitted)
{
    QSet<std::pair<QString, QString>> hosts;
    for (qsizetype i = 0; i < sources.size(); ++i) {
        const QList<Route> &wanted = sources.at(i).routes;
        for (qsizetype k = 0; k < wanted.size(); ++k) {
            if (wanted[k].isRestricted() &&
                (k >= admitted[i].routes.size() || !checkMatch(wanted[k])))
                hosts.insert({sources.at(i).ns, wanted[k].host});
        }
    }
    for (Source &source : admitted) {
        for (const Route &route : std::as_const(source.routes)) {
            if (hosts.contains({source.ns, route.host}))
                source.error = "A restricted route of its host is rejected";
        }
    }
}

QStringList podServers(const Backend &backend, const kube::State &state)
{
    QStringList servers;
    for (const kube::ObjectPtr &slice : state.inNamespace(kube::Kind::EndpointSlice, backend.ns)) {
        if (slice->labels.value("kubernetes.io/service-name") != backend.service ||
            kube::stringAt(slice->json, "addressType") != u"IPv4")
            continue;
        for (const QJsonObject &endpoint : kube::objectsAt(slice->json, "endpoints")) {
            if (kube::boolAt(endpoint, "conditions.ready", true))
                servers << kube::stringsAt(endpoint, "addresses").value(0) + u':' + backend.port;
        }
    }
    return servers;
}

/// One row stands for all of them, so that they do not fill the listings either.
void rejectExcess(Plan &plan, const Source &source, qsizetype admitted)
{
    if (admitted == source.routes.size())
        return;
    IngressRoute &row = plan.rows.emplaceBack(rejectedRow(source, admitted));
    row.message = "The namespace has too many routes";
    if (const qsizetype more = source.routes.size() - admitted - 1; more > 0)
        row.message += QStringLiteral("; the next %1 are rejected too").arg(more);
    if (!plan.fullNamespaces.contains(source.ns))
        plan.fullNamespaces << source.ns;
}

/// The key of such a certificate could impersonate the other namespace's site.
void refuseForeignWildcards(Plan &plan)
{
    for (const auto &[host, ns] : plan.owners.namespaces.asKeyValueRange()) {
        const auto demand = plan.demands.find(plan.secrets.value(wildcardOf(host)));
        if (demand != plan.demands.end() && demand->key.ns != ns)
            demand->refusal = wildcardOf(host) + " would cover " + host + " of the namespace " +
                              ns + "; name the hosts, or supply the Secret";
    }
}

} // namespace

Plan compile(const QList<Source> &sources, const Owners &previous, const kube::State &state)
{
    Plan plan;
    Compiler compiler(plan, state);
    QList<Source> admitted = sources;
    for (Source &source : admitted)
        resolveUsers(source, state);
    admitted = withinShares(admitted);
    closeUnguardedHosts(sources, admitted);
    plan.owners = reservedHosts(sources, admitted, previous);
    compiler.assignHosts(admitted, previous);
    for (Source &source : admitted)
        compiler.bindSecrets(source);
    // A restricted route wins its path, so that an older open one cannot void the restriction.
    for (const bool isRestricted : {true, false}) {
        for (qsizetype i = 0; i < sources.size(); ++i) {
            if (sources.at(i).routes.value(0).isRestricted() != isRestricted)
                continue;
            compiler.addRoutes(admitted.at(i));
            rejectExcess(plan, sources.at(i), admitted.at(i).routes.size());
        }
    }
    compiler.bindVerifiers();
    refuseForeignWildcards(plan);
    return plan;
}

void attachCertificates(Plan &plan, const QList<certificates::Demand> &demands, qint64 nowMs)
{
    QHash<QString, QString> digests;
    for (const certificates::Demand &demand : demands) {
        plan.demands.insert(demand.id(), demand);
        if (!demand.certificate)
            continue;
        const QByteArray pem = demand.certificate->chain + demand.certificate->key;
        plan.pems.insert(*digests.insert(demand.id(), digestOf(pem)), pem);
    }
    for (const auto &[host, id] : plan.secrets.asKeyValueRange()) {
        if (digests.contains(id))
            plan.table.certificates.insert(host, digests.value(id));
    }
    for (const QString &digest : std::as_const(plan.table.certificates))
        QD_INVARIANT(plan.pems.contains(digest), "a table has its certificates");
    for (IngressRoute &row : plan.rows) {
        if (row.tlsSecret.isEmpty())
            continue;
        const auto &certificate = plan.demands[row.tlsSecret].certificate;
        if (!certificate)
            degrade(row, "Secret " + row.tlsSecret + ": " + certificate.error().text());
        else if (certificate->validity.until.toMSecsSinceEpoch() <= nowMs)
            degrade(row, "The certificate has expired");
        else if (row.host != kAnyHost && !covers(certificate->hosts, row.host))
            degrade(row, "The certificate does not cover the host");
    }
}

Result<QStringList> serversOf(const Backend &backend, const kube::State &state)
{
    QD_TRY(trustOf(backend, state));
    QStringList servers = backend.addresses;
    if (backend.isPodPort) {
        servers = podServers(backend, state);
    } else if (!backend.ns.isEmpty()) {
        QD_TRY(require(!backend.service.isEmpty(), "Only a Service can be a backend"));
        const kube::Key service{kube::Kind::Service, backend.ns, backend.service};
        const kube::ObjectPtr object = state.find(service);
        if (object && kube::stringAt(object->json, "spec.type") == u"ExternalName")
            return invalid("An ExternalName cannot be a backend; use qdctl ingress forward");
        QD_TRY_ASSIGN(ready, kube::readyEndpoints(state, service, backend.port));
        for (const kube::ReadyEndpoint &endpoint : *ready)
            servers << endpoint.address + u':' + QString::number(endpoint.port);
    }
    servers.removeIf([](const QString &address) { return !isServerAddress(address); });
    servers.removeDuplicates();
    servers.sort();
    if (servers.isEmpty())
        return fail(code::notFound, "No endpoint with an IPv4 address is ready");
    return servers;
}

} // namespace qd::ingress
