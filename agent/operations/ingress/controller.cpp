// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/controller.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/fleet/service.h"
#include "agent/kube/core/leadership.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/ingress.h"
#include "agent/store/client/operations.h"
#include "shared/formats/kube/status.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/ingress.h"
#include "shared/protocol/health/problems.h"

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

} // namespace

Controller::Controller(const operations::Context &context, certificates::Manager &certificates)
    : m_context(context)
    , m_certificates(certificates)
    , m_nodes(context.agent)
    , m_records(context.agent.store, kRoot, [this] { wake(); })
    , m_tables(
          context.agent.store, operations::kNodeSecretRoot, [this] { wake(); }, "/ingress/")
    , m_claim(context.agent.store, kClaimKey, [this] { wake(); })
    , m_grant(context.agent.store, kGrantKey, [this] { wake(); })
    , m_loop([this] { return step(); }, kCompileDelayMs, kRecompileMs)
{
    m_settingsRows.set(m_settings);
    rpc::serve(context.agent.methods, api::kIngressSettings, m_settingsRows);
    rpc::serve(context.agent.methods, api::kIngressRoutes, m_routeRows);
    rpc::serve(context.agent.methods, api::kIngressRouteList, [this](const auto &call) {
        call.reply(api::Items<IngressRoute>{m_plan.rows});
    });
    follow();
}

void Controller::follow()
{
    const kube::Cache *cache = &m_context.kubernetes.cache;
    connect(&m_context.leadership, &kube::Leadership::changed, this, &Controller::wake);
    connect(cache, &kube::Cache::listed, this, &Controller::wake);
    connect(cache, &kube::Cache::changed, this, [this](const kube::Change &change) {
        using kube::Kind;
        const std::array kinds{kIngress,   kIngressClass, Kind::Service, Kind::EndpointSlice,
                               Kind::Node, Kind::Secret};
        if (std::ranges::count(kinds, change.kind()) > 0)
            wake();
    });
    connect(
        &m_context.fleet, &fleet::Service::unitsChanged, this, [this](const QSet<QString> &units) {
            const auto hasRoute = [this](const QString &unit) {
                return m_sourceNames.contains("unit/" + unit) ||
                       m_context.fleet.text(unit).value_or(QString()).contains(u"[X-Ingress]");
            };
            if (m_records.all().contains(kSettingsKey) && std::ranges::any_of(units, hasRoute))
                wake();
        });
}

void Controller::wake()
{
    if (m_records.all().contains(kSettingsKey) || m_settings.enabled || !m_tables.all().isEmpty())
        m_loop.wake();
}

Result<Settings> Controller::storedSettings() const
{
    return decodeRecord<Settings>(m_records.value(kSettingsKey), "ingress settings");
}

QString Controller::revision() const
{
    return m_compiledSettings == m_records.value(kSettingsKey)
               ? digestOf(encodeRecord(m_plan.table))
               : QString();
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
        if (m_context.fleet.state().machines().contains(member.nodeId))
            row.addresses << ips.value(member.nodeId);
    }
    if (!settings.address.isEmpty())
        row.addresses = QStringList{QString::fromLatin1(m_grant.value(kGrantKey)).trimmed()};
    row.addresses.removeIf([](const QString &ip) { return !network::parseIpv4(ip); });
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

Task<bool> Controller::step()
{
    const kube::Context &kubernetes = m_context.kubernetes;
    const bool leads = m_context.leadership.isLeader();
    if (leads)
        QD_CO_TRY(co_await kubernetes.cache.sync());
    if (!m_records.isReady() || !m_tables.isReady() || !m_claim.isReady() || !m_grant.isReady() ||
        !kubernetes.cache.isReady() || !m_context.fleet.isReady())
        co_return true;
    const QByteArray stored = m_records.value(kSettingsKey);
    QD_CO_TRY_ASSIGN(settings, storedSettings());
    // Until Kubernetes is active, there is no leader to publish the routes.
    if (settings->enabled && !kubernetes.cache.isActive()) {
        QD_CO_TRY(co_await kubernetes.cache.sync());
        QD_CO_TRY(co_await kubernetes.api.activate());
    }
    QD_CO_TRY_ASSIGN(owners, decodeRecord<Owners>(m_records.value(kOwnersKey), "owners of hosts"));
    const QList<Source> sources = ingressSources(kubernetes.state()) + unitSources();
    m_sourceNames.clear();
    for (const Source &source : sources)
        m_sourceNames.insert(source.name);

    Plan plan = settings->enabled ? compile(sources, *owners, kubernetes.state()) : Plan();
    QD_CO_TRY_ASSIGN(demands, co_await m_certificates.setDemands(plan.demands.values()));
    attachCertificates(plan, *demands, kubernetes.nowMs());
    plan.table.httpPort = settings->httpPort;
    plan.table.httpsPort = settings->httpsPort;
    plan.table.challengeHosts = m_certificates.challengeHosts();
    plan.table.thumbprint = m_certificates.thumbprint();
    if (leads)
        recordEvents(plan, sources);
    m_plan = std::move(plan);
    m_compiledSettings = stored;
    m_settings = describe(*settings);
    m_settingsRows.set(m_settings);
    m_routeRows.assign(m_plan.rows);
    if (leads && m_context.leadership.isLeader())
        QD_CO_TRY(co_await publish(sources));
    co_return settings->enabled;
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

/// An empty value deletes the key.
Task<> Controller::put(QString key, QByteArray value, const certificates::StoredValues *stored)
{
    if (stored->value(key) == value)
        co_return {};
    const auto request =
        value.isEmpty() ? store::deleteRequest(key) : store::putRequest(key, value);
    const auto written = co_await store::write(m_context.agent.store, request);
    if (!isOkOrKeyNotFound(written))
        co_return fail(written.error().during("Cannot publish the routes"));
    co_return {};
}

Task<> Controller::publish(QList<Source> sources)
{
    // Before the routes, so that the next leader cannot give a served host to another namespace.
    if (m_settings.enabled)
        QD_CO_TRY(co_await put(kOwnersKey, encodeRecord(m_plan.owners), &m_records));
    QD_CO_TRY(co_await publishTables());
    const AddressClaim claim{m_settings.addressRequest, m_settings.nodes, m_settings.httpPort};
    const QByteArray encoded = claim.request.isEmpty() ? QByteArray() : encodeRecord(claim);
    QD_CO_TRY(co_await put(kClaimKey, encoded, &m_claim));
    QD_CO_TRY(co_await publishStatus(std::move(sources)));
    QD_CO_TRY(co_await publishClass());
    if (!m_settings.enabled && !m_compiledSettings.isEmpty()) {
        auto request = store::deleteRequest(kSettingsKey);
        request.prevValue = m_compiledSettings;
        QD_CO_TRY(co_await store::write(m_context.agent.store, request));
    }
    co_return {};
}

/// Digests sort before "table". Writing in ascending and deleting in descending order therefore
/// gives a node no table without its certificates.
Task<> Controller::publishTables()
{
    const QByteArray table = encodeRecord(m_plan.table);
    Values desired;
    for (const QString &node : std::as_const(m_settings.nodes)) {
        desired.insert(nodeDirectory(node) + "/table", table);
        for (const auto &[digest, pem] : m_plan.pems.asKeyValueRange())
            desired.insert(nodeDirectory(node) + u'/' + digest, pem);
    }
    QStringList keys = m_tables.all().keys();
    keys.removeIf([&desired](const QString &key) { return desired.contains(key); });
    std::ranges::reverse(keys);
    keys = desired.keys() + keys;
    for (const QString &key : std::as_const(keys)) {
        if (const QByteArray value = desired.value(key); value != m_tables.value(key))
            QD_CO_TRY(co_await put(key, value, &m_tables));
    }
    co_return {};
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
        return m_tables.all().contains(nodeDirectory(node) + "/table");
    };
    if (!error().isEmpty())
        found << health::problemOf("ingress.stale", Severity::Warning, all, error());
    else if (!std::ranges::all_of(m_settings.nodes, hasTable))
        found << health::problemOf(
            "ingress.stale", Severity::Warning, all, "The routes have not been published yet");
    if (m_settings.enabled && m_settings.nodes.isEmpty())
        found << health::problemOf(
            "ingress.down", Severity::Error, all, "Its nodes have left the cluster");
    for (const IngressRoute &row : m_plan.rows) {
        if (row.state != IngressRoute::State::Active)
            found << health::problemOf(
                "ingress.route", Severity::Warning, {row.id, row.host + row.path},
                row.source + ": " + row.message);
    }
    return found;
}

QList<operations::Sample> Controller::samples() const
{
    using State = IngressRoute::State;
    QList<operations::Sample> all;
    if (!m_context.leadership.isLeader() || !m_settings.enabled)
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
