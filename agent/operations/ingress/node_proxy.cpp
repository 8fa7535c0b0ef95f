// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/node_proxy.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/event_sink.h"
#include "agent/kube/core/node_view.h"
#include "agent/kube/core/service_ports.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/operations/ingress/engine/traffic.h"
#include "shared/base/build_version.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/published_ports.h"
#include "shared/protocol/health/problems.h"
#include "shared/protocol/upgrade/migration.h"

#include <QFile>
#include <QSslConfiguration>

namespace qd::ingress {
namespace {

using NodeState = IngressNode::State;

constexpr int kApplyDelayMs = 10;
constexpr int kProbeIntervalMs = 2'000;
constexpr std::chrono::seconds kServerProbeInterval{1};

QList<QSslCertificate> nodeCas()
{
    static const QList<QSslCertificate> cas = QSslConfiguration::systemCaCertificates();
    return cas;
}

} // namespace

NodeProxy::NodeProxy(const operations::Context &context)
    : m_context(context)
    , m_haproxy(context.agent)
    , m_rows(
          context.agent.methods, control::NodeLookup(context.agent), api::kIngressProxies,
          api::kNodeIngressProxies, &IngressNode::node)
    , m_stored(context.agent.store, nodeDirectory(context.agent.machineId))
    , m_controller(
          context.runtime, {.name = "ingress proxy",
                            .scope = operations::Scope::EveryNode,
                            .delayMs = kApplyDelayMs,
                            .backoff = {std::chrono::milliseconds(500), std::chrono::seconds(8)},
                            .needsQuorum = false,
                            .reportsFailures = false,
                            .step = std::bind_front(&NodeProxy::decide, this)})
{
    // These are not in the spec, because a node that runs from its checkpoint cannot wait for them.
    connect(&m_stored, &operations::RecordMirror::changed, this, &NodeProxy::invalidate);
    connect(&context.kubernetes.cache, &kube::Cache::listed, this, &NodeProxy::invalidate);
    connect(&context.view, &kube::NodeView::switched, this, &NodeProxy::invalidate);
    connect(&context.view, &kube::NodeView::changed, this, [this](const kube::Change &change) {
        if (!value("table").isEmpty() &&
            (change.kind() == kube::Kind::Service || change.kind() == kube::Kind::EndpointSlice ||
             change.object().key == kube::systemNamespaceKey()))
            invalidate();
    });
    if (context.config.isOnMesh)
        m_gateway.emplace(context, [this] { invalidate(); });
    rpc::serve(context.agent.methods, api::kNodeIngressCheck, [this](const auto &call) {
        check(call->ports, call->ipv6).spawn(this, call);
    });
    rpc::serveTask(
        context.agent.methods, api::kNodeIngressTraffic, this, &NodeProxy::traffic, this);
}

Task<api::IngressTraffic> NodeProxy::traffic()
{
    QD_CO_TRY_ASSIGN(dump, co_await m_haproxy.statistics());
    QD_CO_TRY_ASSIGN(desired, m_desired ? Result<Desired>(*m_desired) : readDesired());
    co_return api::IngressTraffic{parseTraffic(*dump, desired->configuration)};
}

Task<api::IngressSupport> NodeProxy::check(QList<int> ports, std::optional<bool> ipv6) const
{
    // Such a Service would have to yield its port.
    QList<int> added = ports;
    const QStringList held = m_info.value("description").split(u' ');
    added.removeIf([&held](int port) { return held.contains(QString::number(port)); });
    QD_CO_TRY(checkNoServiceHas(added, Rivals::All));
    if (!ports.isEmpty())
        QD_CO_TRY(co_await m_haproxy.checkNode(ports, servesIpv6(ipv6)));
    co_return api::IngressSupport{kSupportLevel};
}

QByteArray NodeProxy::value(const QString &name) const
{
    const auto &saved = m_context.view.savedKeys();
    return saved ? saved->value(m_stored.keyOf(name)) : m_stored.all().value(name);
}

void NodeProxy::invalidate()
{
    m_desired.reset();
    m_controller.wake();
}

void NodeProxy::decide(operations::Step &step)
{
    if (!m_context.view.savedKeys() &&
        (!m_stored.isReady() || !m_context.kubernetes.cache.isReady()))
        return;
    const bool hasTable = !value("table").isEmpty();
    if (!hasTable && !m_haproxy.exists()) {
        m_row = {};
        m_info.clear();
        m_remoteServers.clear();
        m_unreachable.clear();
        return m_rows.assignLocal({});
    }
    m_stepMs = step.monotonicMs;
    if (m_holds.expire(m_stepMs))
        m_desired.reset();
    step.act({}, hasTable ? serve() : remove());
    if (m_controller.error().isEmpty())
        step.repeatIn(std::min<qint64>(kProbeIntervalMs, m_holds.remainingMs(m_stepMs)));
}

Task<> NodeProxy::remove()
{
    // The local copy of the store may be behind.
    const auto table = co_await store::quorumGet(m_context.agent.store, m_stored.keyOf("table"));
    if (isKeyNotFound(table))
        co_return co_await m_haproxy.remove();
    QD_CO_TRY(table);
    co_return {};
}

Task<> NodeProxy::serve()
{
    if (m_row.state == NodeState::Unknown)
        report(NodeState::Starting, {});
    const auto applied = co_await apply();
    if (!applied)
        report(m_info.isEmpty() ? NodeState::Down : NodeState::Degraded, applied.error().text());
    co_return applied;
}

Task<> NodeProxy::watchServers()
{
    while (!m_remoteServers.isEmpty() || !m_lostServers.isEmpty()) {
        QD_CO_TRY_ASSIGN(lost, co_await findLostServers(m_remoteServers));
        if (std::exchange(m_lostServers, *lost) != *lost)
            invalidate();
        co_await sleepFor(kServerProbeInterval);
    }
    co_return {};
}

bool NodeProxy::servesIpv6(std::optional<bool> setting) const
{
    return m_haproxy.bindIp() == u"0.0.0.0" && QFile::exists("/proc/sys/net/ipv6") &&
           wantsIpv6(setting, kube::upgradeHistoryOf(m_context.view.state()));
}

Result<NodeProxy::Desired> NodeProxy::readDesired()
{
    const QByteArray stored = value("table");
    QD_TRY_ASSIGN(table, decodeTable(stored));
    Pems pems;
    for (const QString &digest : table->certificates) {
        const QByteArray pem = value(digest);
        if (!pem.isEmpty() && m_isAccepted.value(digest, true))
            pems.insert(digest, pem);
    }
    m_holds.observe(*table, m_context.view.state(), m_stepMs);
    m_remoteServers =
        remoteServersOf(*table, m_context.view.state(), m_context.kubernetes.nodeName);
    const NodeNetwork network{
        servesIpv6(table->ipv6), m_lostServers, m_gateway ? m_gateway->detours() : Detours(),
        m_context.kubernetes.nodeName, nodeCas};
    QD_TRY_ASSIGN(
        configuration,
        render(*table, pems, m_context.view.state(), m_haproxy.bindIp(), m_holds, network));
    Configuration own = *configuration;
    m_unreachable = own.unreachable;
    for (const QString &gateway : std::as_const(own.gateways))
        m_remoteServers[gateway] += gateway;
    if (isInstalledArchive()) { // a new ID causes a reload, which starts the new archive's HAProxy
        own.id += u' ' + runningVersion();
        own.text.replace(configuration->id.toLatin1(), own.id.toLatin1());
    }
    return Desired{digestOf(stored), *table, pems, own};
}

Task<> NodeProxy::apply()
{
    const auto running = co_await m_haproxy.info();
    m_info = running.value_or(Haproxy::Info());
    // What an earlier agent has loaded may be newer than the local copy of the store.
    if (running && !m_hasSynced && !m_context.view.savedKeys())
        QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    m_hasSynced = true;
    if (value("table").isEmpty())
        co_return {};
    if (!m_desired) {
        QD_CO_TRY_ASSIGN(read, readDesired());
        m_desired = *read;
    }
    const Desired desired = *m_desired;
    if (!m_watching.isRunning())
        m_watching = watchServers().spawn(this, ignore);
    // First, so that endpoints stay current while a reload is slow or fails.
    const auto needsReload = co_await m_haproxy.updateServers(desired.configuration);
    if (needsReload.value_or(true) || m_info.value("description") != desired.configuration.id) {
        const auto reloaded = co_await reload(desired);
        if (!reloaded && reloaded.error().code == code::badInput)
            QD_CO_TRY(co_await findRejected(desired));
        QD_CO_TRY(reloaded);
    } else if (m_savedText != desired.configuration.text) {
        QD_CO_TRY(co_await m_haproxy.save(desired.configuration));
    }
    m_savedText = desired.configuration.text;
    QHash<QString, bool> verdicts;
    for (const QString &digest : desired.table.certificates) {
        if (desired.pems.contains(digest) || m_isAccepted.contains(digest))
            verdicts.insert(digest, desired.pems.contains(digest));
    }
    m_isAccepted = verdicts;
    m_row.revision = desired.revision;
    m_row.routes = qint32(desired.table.routes.size());
    const auto complete = checkComplete(desired);
    report(
        complete ? NodeState::Ready : NodeState::Degraded,
        complete ? QString() : complete.error().text());
    co_return {};
}

Task<> NodeProxy::reload(Desired desired)
{
    const QList<int> ports{desired.table.httpPort, desired.table.httpsPort};
    QD_CO_TRY(co_await m_haproxy.checkNode(ports, servesIpv6(desired.table.ipv6)));
    QD_CO_TRY(co_await m_haproxy.validate(desired.configuration));
    m_savedText.clear();
    QD_CO_TRY(co_await m_haproxy.save(desired.configuration));
    QD_CO_TRY(co_await m_haproxy.load(desired.configuration.id));
    ++m_row.reloads;
    QD_CO_TRY_ASSIGN(info, co_await m_haproxy.info());
    m_info = *info;
    co_return {};
}

/// Tries each new certificate alone: which ones are too weak depends on the node's OpenSSL.
Task<> NodeProxy::findRejected(Desired desired)
{
    const kube::State &state = m_context.view.state();
    QD_CO_TRY_ASSIGN(plain, render(desired.table, {}, state, m_haproxy.bindIp()));
    QD_CO_TRY(co_await m_haproxy.validate(*plain));
    const QStringList digests = desired.pems.keys();
    for (const QString &digest : digests) {
        if (m_isAccepted.contains(digest))
            continue;
        Table table;
        table.certificates.insert(kAnyHost, digest);
        QD_CO_TRY_ASSIGN(alone, render(table, desired.pems, state, m_haproxy.bindIp()));
        const auto valid = co_await m_haproxy.validate(*alone);
        if (!valid && valid.error().code != code::badInput)
            co_return valid;
        m_isAccepted.insert(digest, valid.has_value());
        invalidate();
    }
    co_return {};
}

Result<void> NodeProxy::checkComplete(const Desired &desired) const
{
    const Table &table = desired.table;
    for (const auto &[host, digest] : table.certificates.asKeyValueRange()) {
        if (!desired.pems.contains(digest))
            return invalid(
                "HAProxy cannot load the certificate for " + host +
                "; its key or signature may be too weak");
    }
    return checkNoServiceHas({table.httpPort, table.httpsPort}, Rivals::Unyielding);
}

Result<void> NodeProxy::checkNoServiceHas(const QList<int> &ports, Rivals rivals) const
{
    const upgrade::History history = kube::upgradeHistoryOf(m_context.view.state());
    QSet<QString> names;
    for (const int port : ports)
        names += QString::number(port) + "/TCP";
    for (const auto &[key, service] : m_context.view.state().all(kube::Kind::Service)) {
        if (rivals == Rivals::Unyielding &&
            kube::servesAllAddresses(upgrade::untilMigration(history, service->json)))
            continue;
        for (const QJsonObject &entry :
             kube::objectsAt(service->json, "status.loadBalancer.ingress")) {
            if (kube::stringAt(entry, "ip") == m_context.kubernetes.nodeIp &&
                names.intersects(kube::servicePortsOf(service->json)))
                return fail(
                    code::conflict, "The Service " + key.ns + u'/' + key.name +
                                        " takes a port of the ingress at this node's address");
        }
    }
    return {};
}

void NodeProxy::report(NodeState state, const QString &message)
{
    if (state != m_row.state && state != NodeState::Starting) {
        const bool isReady = state == NodeState::Ready;
        m_context.agent.events.record(
            {.severity = isReady ? ClusterEvent::Severity::Info : ClusterEvent::Severity::Warning,
             .kind = isReady ? "ingress.ready" : "ingress.failed",
             .subject = m_context.agent.nodeName,
             .message = isReady ? "The ingress is ready" : message});
    }
    m_row.state = state;
    m_row.message = message;
    m_row.version = m_info.value("version");
    m_rows.assignLocal({m_row});
}

QList<HealthProblem> NodeProxy::problems() const
{
    using Severity = HealthProblem::Severity;
    const auto node = health::Subject::ofNode(m_context.agent.machineId, m_context.agent.nodeName);
    if (m_row.state == NodeState::Down)
        return {health::problemOf("ingress.down", Severity::Error, node, m_row.message)};
    const QString cause = m_controller.error().isEmpty() ? m_row.message : m_controller.error();
    if (!cause.isEmpty())
        return {health::problemOf("ingress.stale", Severity::Warning, node, cause)};
    QList<HealthProblem> found;
    if (m_gateway && !m_gateway->error().isEmpty())
        found << health::problemOf("ingress.stale", Severity::Warning, node, m_gateway->error());
    for (const auto &[host, why] : m_unreachable.asKeyValueRange()) {
        const health::Subject route{m_context.agent.machineId + u'/' + host, host};
        found << health::problemOf("ingress.route", Severity::Warning, route, why);
    }
    return found;
}

QList<operations::Sample> NodeProxy::samples() const
{
    if (m_row.state == NodeState::Unknown)
        return {};
    return {
        {"quarterdeck_ingress_up", "Whether HAProxy responds.", m_info.isEmpty() ? 0. : 1.},
        {"quarterdeck_ingress_reloads_total", "Starts and reloads of HAProxy.",
         double(m_row.reloads)},
        {"quarterdeck_ingress_connections", "Open connections of the current HAProxy process.",
         m_info.value("currconns").toDouble()}};
}

} // namespace qd::ingress
