// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/ingress/service.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/peers.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/operations/ingress/class_check.h"
#include "agent/operations/ingress/controller.h"
#include "agent/operations/ingress/engine/traffic.h"
#include "agent/operations/ingress/forwards.h"
#include "agent/operations/ingress/node_proxy.h"
#include "agent/operations/ingress/port_closer.h"
#include "agent/operations/ingress/route_check.h"
#include "agent/store/client/operations.h"
#include "shared/base/invalid.h"
#include "shared/protocol/api/methods/ingress.h"

namespace qd::ingress {
namespace {

constexpr std::chrono::seconds kEnableWait{20};
constexpr std::chrono::milliseconds kEnablePollInterval{250};
constexpr int kNodeCheckDeadlineMs = 10'000;

/// The parts of a voter, and the methods that span them.
class VoterService : public operations::Feature {
public:
    explicit VoterService(const operations::Context &context);

    QList<HealthProblem> problems() const override
    {
        return m_proxy.problems() + m_controller.problems() + m_routeCheck.problems() +
               m_certificates.problems();
    }
    QList<operations::Sample> samples() const override
    {
        return m_proxy.samples() + m_controller.samples() + m_certificates.samples();
    }
    RouteCheck &routeCheck() { return m_routeCheck; }

private:
    Result<Settings> merged(Settings settings, const api::IngressEnable &request) const;
    bool hasIpv6(const Settings &settings) const
    {
        return wantsIpv6(settings.ipv6, kube::upgradeHistoryOf(m_context.kubernetes.state()));
    }
    Task<> checkNodes(Settings settings);
    Task<api::IngressStatus> enable(api::IngressEnable request);
    Task<> disable();
    Task<> forward(api::IngressForward request);
    Task<api::IngressStatus> status();
    Task<api::IngressTraffic> traffic();
    Task<> checkChallenges(QStringList hosts);

    operations::Context m_context;
    control::NodeLookup m_nodes;
    NodeProxy m_proxy;
    certificates::Manager m_certificates;
    Controller m_controller;
    ClassCheck m_classCheck{m_context, m_controller.storedSettings()};
    PortCloser m_portCloser{m_context};
    RouteCheck m_routeCheck{m_context, m_controller, m_proxy};
};

VoterService::VoterService(const operations::Context &context)
    : m_context(context)
    , m_nodes(context.agent)
    , m_proxy(context)
    , m_certificates(
          context, {[this] { m_controller.wake(); }, [this] { return m_controller.isPublisher(); },
                    std::bind_front(&VoterService::checkChallenges, this)})
    , m_controller(context, m_certificates)
{
    rpc::Methods &methods = context.agent.methods;
    rpc::serveTask(methods, api::kIngressEnable, this, &VoterService::enable, this);
    rpc::serveTask(methods, api::kIngressDisable, this, &VoterService::disable, this);
    rpc::serveTask(methods, api::kIngressStatus, this, &VoterService::status, this);
    rpc::serveTask(methods, api::kIngressTraffic, this, &VoterService::traffic, this);
    rpc::serveTask(methods, api::kIngressForward, this, &VoterService::forward, this);
    rpc::serve(methods, api::kIngressUnforward, [this](const auto &call) {
        removeForward(m_context.kubernetes, call.request()).spawn(this, call);
    });
}

Task<> VoterService::forward(api::IngressForward request)
{
    QD_CO_TRY_ASSIGN(settings, m_controller.storedSettings().get());
    QD_CO_TRY(require(settings->enabled, "The ingress is off; run qdctl ingress enable first"));
    for (const Route &route : m_controller.table().routes) {
        if (route.host == request.host.toLower() &&
            route.backend.service != forwardKey(route.host).name)
            co_return fail(code::conflict, route.host + " already has another route");
    }
    QD_CO_TRY(co_await setForward(m_context.kubernetes, m_nodes, request));

    const kube::Key key = forwardKey(request.host.toLower());
    const deploy::RouteQuery query{key.ns, {key.name}};
    for (const QDeadlineTimer deadline(deploy::kRouteWaitMs);;) {
        QD_CO_TRY_ASSIGN(faults, co_await m_routeCheck.faultsOf(query));
        if (faults->unprotected.isEmpty())
            co_return {};
        if (deadline.hasExpired())
            co_return fail(code::conflict, faults->unprotected);
        co_await sleepFor(kEnablePollInterval);
    }
}

Result<Settings> VoterService::merged(Settings settings, const api::IngressEnable &request) const
{
    settings.ipv6 = request.ipv6.value_or(!settings.enabled || hasIpv6(settings));
    settings.enabled = true;
    settings.address = request.address.value_or(settings.address);
    settings.httpPort = request.httpPort.value_or(settings.httpPort);
    settings.httpsPort = request.httpsPort.value_or(settings.httpsPort);
    if (request.nodes) {
        settings.nodes.clear();
        for (const QString &word : *request.nodes) {
            QD_TRY(require(!word.isEmpty(), "The name of a node is empty"));
            QD_TRY_ASSIGN(node, m_nodes.find(word));
            settings.nodes << *node;
        }
        settings.nodes.removeDuplicates();
    }
    if (request.classes)
        settings.classes = request.classes->isEmpty() ? std::nullopt : request.classes;
    TrustedProxies proxies = settings.proxies.value_or(TrustedProxies());
    proxies.ranges = request.trustedProxies.value_or(proxies.ranges);
    proxies.proxyProtocol =
        request.proxyProtocol.value_or(proxies.proxyProtocol && !proxies.ranges.isEmpty());
    settings.proxies = proxies;
    if (proxies.ranges.isEmpty() && !proxies.proxyProtocol)
        settings.proxies.reset();
    QD_TRY(checkSettings(settings));
    return settings;
}

/// An unreachable node does not prevent a change; the status reports it.
Task<> VoterService::checkNodes(Settings settings)
{
    const api::IngressPorts ports{{settings.httpPort, settings.httpsPort}, settings.ipv6};
    const QStringList serving = m_controller.describe(settings).nodes;
    QD_CO_TRY(
        require(!serving.isEmpty(), "The ingress's nodes have left the cluster; name others"));
    auto all = control::callEach(
        m_nodes, serving, api::kNodeIngressCheck, ports, kNodeCheckDeadlineMs,
        [this, ports] { return m_proxy.check(ports.ports, ports.ipv6); });
    QD_CO_TRY_ASSIGN(results, co_await all);
    for (const auto &[node, reply] : *results) {
        if (!reply &&
            (reply.error().code == code::notFound || reply.error().code == code::conflict))
            co_return fail(reply.error());
    }
    co_return {};
}

Task<api::IngressStatus> VoterService::enable(api::IngressEnable request)
{
    const operations::Records<Settings> &stored = m_controller.storedSettings();
    QD_CO_TRY(co_await stored.sync());
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    QD_CO_TRY_ASSIGN(current, stored.get());
    // The leader may be deleting the record of a disabled ingress.
    const auto index = current->enabled ? std::optional(stored.indexOf()) : std::nullopt;
    QD_CO_TRY_ASSIGN(settings, merged(*current, request));
    QD_CO_TRY(co_await checkNodes(*settings));
    QD_CO_TRY(co_await stored.put(QString(), *settings, index));
    m_context.agent.events.record(
        {.kind = "ingress.enabled",
         .subject = "ingress",
         .message = "Enabled on " + m_controller.describe(*settings).nodeNames.join(", ")});
    for (const QDeadlineTimer deadline(kEnableWait);;) {
        co_await sleepFor(kEnablePollInterval);
        auto now = co_await status();
        if (!now || now->ready || deadline.hasExpired())
            co_return now;
    }
}

Task<> VoterService::disable()
{
    bool wasEnabled = false;
    auto write = store::editKey(
        m_context.agent.store, kSettingsKey, [&wasEnabled](const Result<QByteArray> &stored) {
            wasEnabled = stored.has_value();
            return Result<QByteArray>(stored ? kFormat.encode(Settings()) : QByteArray());
        });
    QD_CO_TRY(co_await write);
    if (wasEnabled)
        m_context.agent.events.record(
            {.kind = "ingress.disabled", .subject = "ingress", .message = "Disabled"});
    co_return {};
}

Task<api::IngressStatus> VoterService::status()
{
    using State = IngressNode::State;
    QD_CO_TRY_ASSIGN(settings, m_controller.storedSettings().get());
    api::IngressStatus result{m_controller.describe(*settings)};
    if (!settings->enabled)
        co_return result;
    result.classes = settings->classes.value_or(QStringList());
    result.trustedProxies = settings->proxies.value_or(TrustedProxies()).ranges;
    result.proxyProtocol = settings->proxies && settings->proxies->proxyProtocol;
    result.ipv6 = hasIpv6(*settings);
    QD_CO_TRY_ASSIGN(gathered, co_await m_proxy.gather());
    const QString revision = m_controller.revision();
    for (const QString &node : std::as_const(result.settings.nodes)) {
        const auto known = std::ranges::find(gathered->rows, node, &IngressNode::node);
        const auto failure =
            std::ranges::find(gathered->failures, node, &control::NodeFailure::nodeId);
        IngressNode row{node, m_nodes.nameOf(node), State::Starting, "Waiting for the routes"};
        if (failure != gathered->failures.end())
            row = {node, row.nodeName, State::Unknown, failure->error.text()};
        else if (known != gathered->rows.end())
            row = *known;
        if (row.state == State::Ready && row.revision != revision) {
            row.state = State::Starting;
            row.message = "Loading the current routes";
        }
        result.nodes << row;
    }
    if (!m_controller.error().isEmpty())
        result.warnings << m_controller.error();
    if (result.settings.addresses.isEmpty())
        result.warnings
            << (settings->address.isEmpty()
                    ? "No node of the ingress is available"
                    : "The ingress has no floating address; see qdctl address list");
    result.ready = result.warnings.isEmpty() && !result.nodes.isEmpty() &&
                   std::ranges::all_of(result.nodes, [](const IngressNode &each) {
                       return each.state == State::Ready && !each.stale;
                   });
    // The ingress still serves everything else, so it stays ready.
    if (const QStringList &full = m_controller.fullNamespaces(); !full.isEmpty())
        result.warnings << "Routes are rejected, because these namespaces have too many: " +
                               full.join(", ");
    co_return result;
}

Task<api::IngressTraffic> VoterService::traffic()
{
    QD_CO_TRY_ASSIGN(settings, m_controller.storedSettings().get());
    const QStringList nodes = m_controller.describe(*settings).nodes;
    auto all = control::callEach(
        m_nodes, nodes, api::kNodeIngressTraffic, {}, kNodeCheckDeadlineMs,
        [this] { return m_proxy.traffic(); });
    QD_CO_TRY_ASSIGN(results, co_await all);
    api::IngressTraffic total;
    for (const auto &[node, reply] : *results) {
        if (reply)
            total.items += reply->items;
        else
            total.warnings << m_nodes.nameOf(node) + " is not counted: " + reply.error().text();
    }
    total.items = sumTraffic(total.items);
    co_return total;
}

/// A broken node does not hold up a renewal, but one that is still loading does.
Task<> VoterService::checkChallenges(QStringList hosts)
{
    QD_CO_TRY_ASSIGN(now, co_await status());
    const QString revision = m_controller.revision();
    hosts.removeIf(
        [this](const QString &host) { return m_controller.table().challengeHosts.contains(host); });
    co_return require(
        hosts.isEmpty() && !revision.isEmpty() && !now->settings.addresses.isEmpty() &&
            std::ranges::count(now->nodes, revision, &IngressNode::revision) > 0 &&
            std::ranges::count(now->nodes, IngressNode::State::Starting, &IngressNode::state) == 0,
        "The ingress does not respond to the challenges yet");
}

} // namespace

Task<deploy::RouteFaults> routeFaultsOf(const operations::Features *all, deploy::RouteQuery query)
{
    VoterService *const service = all->find<VoterService>();
    if (!service)
        co_return deploy::RouteFaults();
    co_return co_await service->routeCheck().faultsOf(query);
}

operations::FeaturePtr start(const operations::Context &context)
{
    if (context.agent.isWorker)
        return std::make_unique<NodeProxy>(context);
    return std::make_unique<VoterService>(context);
}

} // namespace qd::ingress
