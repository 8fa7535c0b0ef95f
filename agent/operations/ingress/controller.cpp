// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/controller.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/docker_view/engine/traefik.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/ingress.h"
#include "agent/network/overlay/engine/cluster_ranges.h"
#include "agent/operations/core/keys.h"
#include "agent/operations/ingress/engine/webhooks.h"
#include "agent/operations/outside/service.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/health/problems.h"

#include <QHostAddress>
#include <QMetaEnum>

namespace qd::ingress {
namespace {

using kube::kinds::kIngress;
using kube::kinds::kIngressClass;

const QString kOwnersKey = kRoot + "/owners";
const QString kClaimKey = QString(operations::kSharedRoot) + "/address-claims/ingress";
const QString kGrantKey = QString(operations::kSharedRoot) + "/address-grants/ingress";
constexpr std::string_view kStatusPath = "status.loadBalancer.ingress";

constexpr int kCompileDelayMs = 50;
/// Notices changes of the membership, and expired certificates.
constexpr int kRecompileMs = 15'000;
constexpr int kFleetWaitMs = 500;
constexpr std::chrono::seconds kCatchUpWait{10};
constexpr std::chrono::milliseconds kCatchUpPollInterval{20};

struct AddressClaim {
    QString request;
    QStringList nodes;
    int port = 0;
    QD_FIELDS(request, nodes, port)
};

/// By machine ID.
QMap<QString, QString> nodeIps(const kube::State &state)
{
    QMap<QString, QString> ips;
    for (const auto &[key, node] : state.all(kube::Kind::Node)) {
        ips.insert(
            kube::stringAt(node->json, "status.nodeInfo.machineID"),
            kube::stringAt(kube::objectsAt(node->json, "status.addresses").value(0), "address"));
    }
    return ips;
}

/// What a DNS record should name: if possible an IPv4 address, and never one in the mesh.
QString visitorsAddress(const api::NodeAddresses &node, const QString &nodeIp)
{
    for (const QString &host : node.outside + (node.onMesh ? node.direct : QStringList())) {
        if (network::parseIpv4(host))
            return host;
    }
    return node.onMesh ? node.direct.value(0) : nodeIp;
}

bool isPublic(const QString &ip)
{
    const auto address = network::parseIpv4(ip);
    return address ? network::isPublic(*address) : !ip.isEmpty();
}

/// Fails if the record has changed since this call. An empty value deletes it.
store::WriteRequest
replacement(const operations::RecordMirror &records, const QString &name, const QByteArray &value)
{
    const QString key = records.keyOf(name);
    return store::ifUnchanged(
        value.isEmpty() ? store::deleteRequest(key) : store::putRequest(key, value),
        records.indexOf(name));
}

bool changesTraefik(const kube::Change &change)
{
    return (change.kind() == kube::Kind::Deployment || change.kind() == kube::Kind::Job) &&
           kube::dockerview::isForTraefik(change.object().json);
}

/// The ingress has left these hosts to a Traefik, so nothing serves them.
QList<HealthProblem> traefiksProblems(const kube::State &state)
{
    namespace view = kube::dockerview;
    const kube::ObjectPtr system = state.find(kube::systemNamespaceKey());
    const view::Grants grants = system ? view::grantsOf(system->json) : view::Grants();
    QList<HealthProblem> found;
    for (const view::LostHost &lost : view::lostHosts(state, grants)) {
        const QString id = "services/" + lost.service + u'#' + lost.host;
        found << health::problemOf(
            "ingress.route", HealthProblem::Severity::Warning, {id, lost.host}, lost.cause);
        found.last().remedy = lost.remedy;
    }
    return found;
}

/// The hosts whose Traefik is gone, and whose application has not been deployed since.
QList<HealthProblem> withheldProblems(const kube::State &state)
{
    namespace view = kube::dockerview;
    QList<HealthProblem> found;
    for (const auto &[key, ingress] : state.all(kIngress)) {
        if (!view::isWithheld(ingress->json) || !view::traefikFor(state, ingress->json).isEmpty())
            continue;
        const QString cause = "It was left to a Traefik that no longer serves " +
                              view::applicationOf(ingress->json) +
                              ". The ingress would serve it without that Traefik's login";
        for (const QJsonObject &rule : kube::objectsAt(ingress->json, "spec.rules")) {
            const QString host = kube::stringAt(rule, "host");
            const QString id = "ingress/" + key.ns + u'/' + key.name + u'#' + host;
            found << health::problemOf(
                "ingress.route", HealthProblem::Severity::Warning, {id, host}, cause);
            found.last().remedy = "Bring Traefik back, or run qdctl compose up in the host's "
                                  "project to let the ingress serve it";
        }
    }
    return found;
}

} // namespace

Controller::Controller(const operations::Context &context, certificates::Manager &certificates)
    : m_context(context)
    , m_certificates(certificates)
    , m_nodes(context.agent)
    , m_stored(context.agent.store, kSettingsKey, kFormat)
    , m_owners(context.agent.store, kOwnersKey, kFormat)
    , m_tables(context.agent.store, nodeDirectory("*"))
    , m_claim(context.agent.store, kClaimKey)
    , m_grant(context.agent.store, kGrantKey)
    , m_public(context.agent.store, operations::kVoterRoot + QStringLiteral("/ingress/public"))
{
    m_settingsRows.set(m_settings);
    rpc::serve(context.agent.methods, api::kIngressSettings, m_settingsRows);
    rpc::serve(context.agent.methods, api::kIngressRoutes, m_routeRows);
    rpc::serve(context.agent.methods, api::kIngressRouteList, [this](const auto &call) {
        call.reply(api::Items<IngressRoute>{m_plan.rows});
    });
    connect(
        &m_context.fleet, &fleet::Service::unitsChanged, this, [this](const QSet<QString> &units) {
            const auto hasRoute = [this](const QString &unit) {
                return m_sourceNames.contains("unit/" + unit) ||
                       m_context.fleet.text(unit).value_or(QString()).contains(u"[X-Ingress]");
            };
            if (isUsed() && std::ranges::any_of(units, hasRoute))
                wake();
        });
}

operations::Controller::Spec Controller::specFor(operations::Scope scope)
{
    using enum kube::Kind;
    static const QList kinds{kIngress, kIngressClass, Service,  EndpointSlice,
                             Node,     Secret,        Namespace};
    const bool leads = scope != operations::Scope::EveryNode;
    return {
        .name = "ingress",
        .scope = scope,
        .records = {&m_stored, &m_owners, &m_tables, &m_claim, &m_grant, &m_public, &m_unconfirmed},
        .isRelevant =
            [this](const auto &change) {
                return isUsed() && (kinds.contains(change.kind()) || changesTraefik(change));
            },
        .delayMs = kCompileDelayMs,
        .needsQuorum = leads,
        .reportsFailures = false,
        .step = std::bind_front(&Controller::decide, this, leads)};
}

/// It also works while the ingress is disabled, because enabling that must not open these hosts.
operations::Controller::Spec Controller::withholdingSpec()
{
    return {
        .name = "ingress-withholding",
        .scope = operations::Scope::LeaderWithPods,
        .kinds = {kIngress, kube::Kind::Namespace},
        .isRelevant = changesTraefik,
        .step = [this](operations::Step &step) {
            const kube::State &state = m_context.kubernetes.state();
            for (const auto &[key, ingress] : state.all(kIngress)) {
                if (kube::dockerview::needsWithholding(state, ingress->json))
                    step.act(key.ns + u'/' + key.name, withhold(ingress));
            }
        }};
}

Task<> Controller::withhold(kube::ObjectPtr ingress)
{
    namespace view = kube::dockerview;
    const kube::Mutation mark = [this](QJsonObject &json) {
        if (view::needsWithholding(m_context.kubernetes.state(), json))
            kube::setEntry(json, "metadata.labels", view::kRouteLabel, view::kWithheld);
        return Result<void>();
    };
    const auto written = co_await m_context.kubernetes.api.mutate(ingress->key, ingress->uid, mark);
    if (!written && !kube::hasReason(written.error(), "NotFound"))
        co_return fail(written.error());
    co_return {};
}

bool Controller::isUsed() const
{
    return m_stored.indexOf() != 0 || m_settings.enabled || !m_tables.all().isEmpty() ||
           m_claim.indexOf() != 0;
}

void Controller::wake()
{
    m_leader.wake();
    m_follower.wake();
}

Task<> Controller::catchUp()
{
    QD_CO_TRY(co_await m_stored.sync());
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    const quint64 lastBegun = m_begunCompilations;
    wake();
    for (const QDeadlineTimer deadline(kCatchUpWait); isUsed() && m_compilation <= lastBegun;) {
        if (deadline.hasExpired())
            co_return fail(code::deadline, "The routes are not compiled; see qdctl ingress status");
        co_await sleepFor(kCatchUpPollInterval);
    }
    co_return {};
}

Result<Unconfirmed> Controller::unconfirmed() const
{
    QD_TRY_ASSIGN(stored, m_unconfirmed.get());
    const QByteArray table = encodeTable(m_plan.table);
    Unconfirmed next{digestOf(table), stored->hosts};
    next.hosts.removeIf([this](auto each) { return !m_settings.nodes.contains(each.key()); });
    for (const QString &node : m_settings.nodes) {
        const QByteArray given = m_tables.all().value(node + "/ingress/table", table);
        if (given != table) // one that cannot be read is replaced, and no node has loaded it
            next.note(node, decodeTable(given).value_or(Table()), m_plan.table);
    }
    return next;
}

QString Controller::revision() const
{
    return m_compiledIndex == m_stored.indexOf() ? digestOf(encodeTable(m_plan.table)) : QString();
}

IngressSettings Controller::describe(const Settings &settings) const
{
    if (!settings.enabled)
        return {};
    IngressSettings row{
        .enabled = true,
        .allVoters = settings.nodes.isEmpty(),
        .addressRequest = settings.address,
        .httpPort = settings.httpPort,
        .httpsPort = settings.httpsPort};
    const QMap<QString, QString> ips = nodeIps(m_context.kubernetes.state());
    for (const control::Member &member : m_nodes.members()) {
        if (row.allVoters ? member.worker : !settings.nodes.contains(member.nodeId))
            continue;
        row.nodes << member.nodeId;
        row.nodeNames << member.name;
        const QString address = visitorsAddress(
            outside::addressesOf(m_context.agent.store, member), ips.value(member.nodeId));
        if (isPublic(address) && settings.address.isEmpty())
            row.publicNodes << member.nodeId;
        if (m_context.fleet.state().machines().contains(member.nodeId))
            row.addresses << address;
    }
    // Beside a public server, the addresses at home are of no use in DNS.
    if (m_context.config.isOnMesh && std::ranges::any_of(row.addresses, isPublic))
        row.addresses.removeIf(std::not_fn(isPublic));
    row.addresses.removeDuplicates();
    if (!settings.address.isEmpty())
        row.addresses = QStringList{QString::fromLatin1(m_grant.all().value({})).trimmed()};
    row.addresses.removeIf([](const QString &ip) { return QHostAddress(ip).isNull(); });
    return row;
}

QList<Source> Controller::unitSources() const
{
    const fleet::ClusterState &cluster = m_context.fleet.state();
    const QMap<QString, QString> ips = nodeIps(m_context.kubernetes.state());
    QList<Source> sources;
    for (const QString &name : cluster.unitNames()) {
        const fleet::ClusterState::Job *job = cluster.job(name);
        if (!job || job->desired == Unit::Target::Inactive)
            continue;
        QStringList active;
        for (const auto &[machine, state] : job->states.asKeyValueRange()) {
            if (job->desired == Unit::Target::Launched && cluster.machines().contains(machine) &&
                (state.activeState == u"active" || state.activeState == u"reloading"))
                active << ips.value(machine, cluster.machines().value(machine).publicIp);
        }
        if (const auto source =
                unitSource(name, cluster.text(job->hash).value_or(QString()), active))
            sources << *source;
    }
    return sources;
}

void Controller::decide(bool leads, operations::Step &step)
{
    if (!isUsed() || leads != isPublisher())
        return;
    step.repeatIn(m_context.fleet.isReady() ? kRecompileMs : kFleetWaitMs);
    if (m_context.fleet.isReady())
        step.act({}, reconcile(leads));
}

Task<> Controller::reconcile(bool leads)
{
    const kube::Context &kubernetes = m_context.kubernetes;
    const std::pair indexes(m_stored.indexOf(), m_owners.indexOf());
    QD_CO_TRY_ASSIGN(settings, m_stored.get());
    // Until Kubernetes is active, there is no leader to publish the routes.
    if (settings->enabled && !kubernetes.cache.isActive()) {
        QD_CO_TRY(co_await kubernetes.cache.sync());
        QD_CO_TRY(co_await kubernetes.api.activate());
    }
    QD_CO_TRY_ASSIGN(owners, m_owners.get());
    const quint64 compilation = ++m_begunCompilations;
    const QList<Source> sources =
        withWebhooks(
            ingressSources(kubernetes.state(), settings->classes.value_or(QStringList())),
            kubernetes.state()) +
        unitSources();
    m_sourceNames.clear();
    for (const Source &source : sources)
        m_sourceNames.insert(source.name);

    Plan plan = settings->enabled ? compile(sources, *owners, kubernetes.state()) : Plan();
    QD_CO_TRY_ASSIGN(demands, co_await m_certificates.setDemands(plan.demands.values()));
    if (leads != isPublisher() || indexes != std::pair(m_stored.indexOf(), m_owners.indexOf()))
        co_return {}; // another step follows
    attachCertificates(plan, *demands, kubernetes.nowMs());
    plan.table.httpPort = settings->httpPort;
    plan.table.httpsPort = settings->httpsPort;
    plan.table.proxies = settings->proxies;
    plan.table.ipv6 = settings->ipv6;
    plan.table.challengeHosts = m_certificates.challengeHosts();
    plan.table.thumbprint = m_certificates.thumbprint();
    if (leads)
        recordEvents(plan, sources);
    m_plan = std::move(plan);
    m_compilation = compilation;
    m_compiledIndex = m_stored.indexOf();
    m_settings = describe(*settings);
    m_settingsRows.set(m_settings);
    m_routeRows.assign(m_plan.rows);
    if (leads)
        QD_CO_TRY(co_await publish(sources));
    co_return {};
}

void Controller::recordEvents(const Plan &next, const QList<Source> &sources)
{
    QSet<QString> known;
    for (const IngressRoute &row : std::as_const(m_plan.rows))
        known.insert(row.source + row.message);
    for (const IngressRoute &row : next.rows) {
        if (row.message.isEmpty() || known.contains(row.source + row.message))
            continue;
        known.insert(row.source + row.message);
        const bool isRejected = row.state == IngressRoute::State::Rejected;
        const QString message = row.host + row.path + ": " + row.message;
        if (const kube::ObjectPtr object =
                std::ranges::find(sources, row.source, &Source::name)->object)
            m_context.kubernetes.events.record(
                *object, "ingress-controller", kube::EventType::Warning,
                isRejected ? "RouteRejected" : "RouteDegraded", message);
        if (isRejected)
            m_context.agent.events.record(
                {.severity = ClusterEvent::Severity::Warning,
                 .kind = "ingress.rejected",
                 .subject = row.source,
                 .message = message});
    }
}

Task<> Controller::publish(QList<Source> sources)
{
    QList<store::WriteRequest> writes = tableWrites();
    // Before the tables, from whose old content it follows.
    QD_CO_TRY_ASSIGN(due, unconfirmed());
    const Unconfirmed noted = m_unconfirmed.all().value({});
    if (due->hosts != noted.hosts || (!due->hosts.isEmpty() && due->revision != noted.revision))
        writes.prepend(replacement(
            m_unconfirmed, {}, due->hosts.isEmpty() ? QByteArray() : kFormat.encode(*due)));
    // Before the routes, so that the next leader cannot give a served host to another namespace.
    if (m_settings.enabled && m_plan.owners.namespaces != m_owners.get()->namespaces)
        writes.prepend(replacement(m_owners, {}, kFormat.encode(m_plan.owners)));
    // It is remembered until an admin changes the settings, which accepts the present nodes.
    const QByteArray settingsIndex = QByteArray::number(m_compiledIndex);
    const bool wasPublic = m_public.all().value({}) == settingsIndex;
    if (!wasPublic && (!m_settings.publicNodes.isEmpty() || m_public.indexOf() != 0))
        writes << replacement(
            m_public, {}, m_settings.publicNodes.isEmpty() ? QByteArray() : settingsIndex);
    const AddressClaim claim{m_settings.addressRequest, m_settings.nodes, m_settings.httpPort};
    const QByteArray encoded = claim.request.isEmpty() ? QByteArray() : kFormat.encode(claim);
    if (encoded != m_claim.all().value({}))
        writes << replacement(m_claim, {}, encoded);
    for (const store::WriteRequest &write : std::as_const(writes)) {
        if (const auto done = co_await operations::commit(m_context.agent.store, write); !done)
            co_return fail(done.error().during("Cannot publish the routes"));
    }
    QD_CO_TRY(co_await publishStatus(std::move(sources)));
    QD_CO_TRY(co_await publishClass());
    const store::WriteRequest cleanUp = replacement(m_stored, {}, {});
    if (!m_settings.enabled && m_compiledIndex != 0 && m_compiledIndex == m_stored.indexOf())
        QD_CO_TRY(co_await operations::commit(m_context.agent.store, cleanUp));
    co_return {};
}

/// In an order that gives a node no table without its certificates. A certificate is rewritten
/// before it enters the table, and the table before one is deleted, so that a deposed leader's
/// conflicting write fails.
QList<store::WriteRequest> Controller::tableWrites() const
{
    const QByteArray table = encodeTable(m_plan.table);
    QMap<QString, QByteArray> surplus = m_tables.all();
    QList<store::WriteRequest> writes;
    for (const QString &node : m_settings.nodes) {
        const QString directory = node + "/ingress/";
        const QByteArray stored = surplus.take(directory + "table");
        for (const auto &[digest, pem] : m_plan.pems.asKeyValueRange()) {
            if (surplus.take(directory + digest) != pem || !stored.contains(digest.toLatin1()))
                writes << replacement(m_tables, directory + digest, pem);
        }
        const auto rest = surplus.lowerBound(directory);
        if (stored != table || (rest != surplus.end() && rest.key().startsWith(directory)))
            writes << replacement(m_tables, directory + "table", table);
    }
    for (QStringList names = surplus.keys(); !names.isEmpty();) // digests sort before "table"
        writes << replacement(m_tables, names.takeLast(), {});
    return writes;
}

Task<> Controller::publishClass()
{
    const kube::Context &kubernetes = m_context.kubernetes;
    const kube::Key key{kIngressClass, {}, kClassName};
    const kube::ObjectPtr current = kubernetes.state().find(key);
    if (m_settings.enabled && !current) {
        const QString annotation = kube::kinds::kDefaultIngressAnnotation;
        QJsonObject object{{"apiVersion", "networking.k8s.io/v1"}, {"kind", "IngressClass"}};
        kube::setAt(object, "metadata.name", kClassName);
        kube::setAt(object, "spec.controller", kControllerName);
        if (kube::kinds::defaultClassOf(kubernetes.state(), kIngressClass, annotation).isEmpty())
            kube::setEntry(object, "metadata.annotations", annotation, "true");
        auto creation = kubernetes.api.create(kIngressClass, object, {});
        QD_CO_TRY(co_await creation);
    } else if (
        !m_settings.enabled && current &&
        kube::stringAt(current->json, "spec.controller") == kControllerName) {
        auto removal = kubernetes.api.remove(key, {});
        QD_CO_TRY(co_await removal);
    }
    co_return {};
}

Task<> Controller::publishStatus(QList<Source> sources)
{
    const kube::State &state = m_context.kubernetes.state();
    const QJsonValue none(QJsonValue::Undefined);
    QJsonArray addresses;
    for (const QString &ip : std::as_const(m_settings.addresses))
        addresses.append(QJsonObject{{"ip", ip}});
    QSet<QString> served;
    for (const IngressRoute &row : std::as_const(m_plan.rows)) {
        if (row.state != IngressRoute::State::Rejected && !addresses.isEmpty())
            served.insert(row.source);
    }
    // An Ingress that has changed its class loses our addresses, but not another controller's.
    for (const auto &[key, status] : std::exchange(m_statuses, {})) {
        const kube::ObjectPtr object = state.find(key);
        if (object && status.isArray() && kube::valueAt(object->json, kStatusPath) == status)
            m_statuses[key] = none;
    }
    for (const Source &source : std::as_const(sources)) {
        if (source.object)
            m_statuses[source.object->key] =
                served.contains(source.name) ? QJsonValue(addresses) : none;
    }
    Result<void> result;
    for (const auto &entry : m_statuses) {
        const kube::ObjectPtr object = state.find(entry.first);
        if (!object || kube::valueAt(object->json, kStatusPath) == entry.second)
            continue;
        auto write = m_context.kubernetes.api.mutate(
            object->key, object->uid, [status = entry.second](QJsonObject &json) {
                kube::setAt(json, kStatusPath, status);
                return Result<void>();
            });
        const auto written = co_await write;
        if (!written && !kube::hasReason(written.error(), "NotFound"))
            result = fail(written.error().during("Cannot set the status of " + object->key.name));
    }
    co_return result;
}

QList<HealthProblem> Controller::problems() const
{
    using Severity = HealthProblem::Severity;
    QList<HealthProblem> found;
    if (!m_context.runtime.isLeader())
        return found;
    const health::Subject all{"ingress", "all nodes"};
    const auto hasTable = [this](const QString &node) {
        return m_tables.all().contains(node + "/ingress/table");
    };
    if (!error().isEmpty())
        found << health::problemOf("ingress.stale", Severity::Warning, all, error());
    else if (!std::ranges::all_of(m_settings.nodes, hasTable))
        found << health::problemOf(
            "ingress.stale", Severity::Warning, all, "The routes have not been published yet");
    if (m_settings.enabled && m_settings.nodes.isEmpty())
        found << health::problemOf(
            "ingress.down", Severity::Error, all, "Its nodes have left the cluster");
    else if (
        m_settings.enabled && m_settings.publicNodes.isEmpty() &&
        m_public.all().value({}) == QByteArray::number(m_compiledIndex))
        found << health::problemOf(
            "ingress.down", Severity::Error, all,
            "None of its nodes has a public address any more. Add such a node, or run qdctl "
            "ingress enable to serve only private networks");
    for (const IngressRoute &row : m_plan.rows) {
        if (row.state != IngressRoute::State::Active)
            found << health::problemOf(
                "ingress.route", Severity::Warning, {row.id, row.host + row.path},
                row.source + ": " + row.message);
    }
    const kube::State &state = m_context.kubernetes.state();
    return found + traefiksProblems(state) + withheldProblems(state);
}

QList<operations::Sample> Controller::samples() const
{
    using State = IngressRoute::State;
    QList<operations::Sample> all;
    if (!m_context.runtime.isLeader() || !m_settings.enabled)
        return all;
    for (const State state : {State::Active, State::Degraded, State::Rejected}) {
        const QString name = QMetaEnum::fromType<State>().valueToKey(int(state));
        const auto count = std::ranges::count(m_plan.rows, state, &IngressRoute::state);
        all.append(
            {"quarterdeck_ingress_routes",
             "Routes by state.",
             double(count),
             {{"state", name.toLower()}}});
    }
    return all;
}

} // namespace qd::ingress
