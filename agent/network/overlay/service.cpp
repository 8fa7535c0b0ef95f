// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/service.h"

#include "agent/cluster/control/cluster_collection.h"
#include "agent/network/overlay/backend_switch.h"
#include "agent/network/overlay/cluster_settings.h"
#include "agent/network/overlay/engine/json_object.h"
#include "agent/network/overlay/overlay.h"
#include "agent/network/overlay/reachability.h"

namespace qd::network {
namespace {

/// Keeps the reply of network.status within a frame.
constexpr qsizetype kMaxListedLeases = 4096;
constexpr std::chrono::seconds kEnableTimeout{20};
constexpr std::chrono::milliseconds kEnableCheckInterval{250};
constexpr char kOverlayIsOff[] = "The overlay network is off on this node (--overlay off).";
constexpr char kOverlayNotStarted[] =
    "The overlay network is not running: run qdctl network enable, or start flanneld.service.";

QList<SubnetLease> leaseRows(const Registry &registry, const control::NodeLookup &nodes)
{
    QMap<Subnet, QString> names;
    for (const control::Member &member : nodes.members()) {
        if (const auto lease = registry.leaseOf(member.nodeId))
            names.insert(lease->subnet, member.name);
    }
    const auto config = parseNetworkConfig(registry.config().value_or(QByteArray()));
    const bool isAlloc = config && config->backend == Backend::Alloc;
    QList<SubnetLease> rows;
    for (const Lease &lease : registry.leases()) {
        SubnetLease &row = rows.emplace_back();
        row.subnet = lease.subnet.text();
        row.nodeName = names.value(lease.subnet);
        if (lease.expirationUs)
            row.expires = QDateTime::fromMSecsSinceEpoch(*lease.expirationUs / 1000, Qt::UTC);
        if (lease.holder.publicIp == 0) {
            row.backend = QStringLiteral("invalid");
            continue;
        }
        row.publicIp = formatIpv4(lease.holder.publicIp);
        row.backend = lease.holder.backend.isEmpty()
                          ? backendName(isAlloc ? Backend::Alloc : Backend::Udp)
                          : lease.holder.backend;
    }
    return rows;
}

/// The collection `subnetLeases`, for one subscriber.
class LeaseCollection : public rpc::Collection<SubnetLease> {
public:
    LeaseCollection(const Overlay::Setup &setup, const QString &prefix, control::NodeLookup nodes)
        : Collection(&SubnetLease::subnet)
        , m_nodes(std::move(nodes))
        , m_registry(
              setup.store, setup.clock, prefix, [this] { assign(leaseRows(m_registry, m_nodes)); })
    {
    }
    Task<> load() { return m_registry.load(false); }

private:
    control::NodeLookup m_nodes;
    Registry m_registry;
};

class Service : public QObject {
public:
    Service(
        const control::FeatureContext &context, NodeStatus &status, FirewallKeeper &firewall,
        std::function<bool()> wasRemoved, QList<quint16> directPorts);
    ~Service() override;

private:
    void serve(rpc::Methods &methods);
    void followSettings();
    void startOverlay();
    void reportOff(const QString &message);
    QString prefix() const { return m_overlay ? m_overlay->prefix() : kDefaultPrefix; }
    Task<api::NetworkStatus> status();
    Task<api::NetworkStatus> enable(QString range);
    Task<api::NetworkStatus> setBackend(api::NetworkBackend request);
    Task<> checkSwitch(api::NetworkSwitchCheck check);
    Task<api::NetworkSwitchSupport> confirmSwitch(api::NetworkSwitchCheck check);

    Guard m_guard;
    Overlay::Setup m_setup;
    std::function<bool()> m_wasRemoved;
    bool m_isWorker;
    control::NodeLookup m_nodes;
    control::ClusterCollection<OverlayNode> m_rows;
    UnitLink m_units;
    ClusterSettings m_cluster;
    std::unique_ptr<Overlay> m_overlay; ///< null until the overlay is started
    Reachability m_reachability;
    BackendSwitch m_switch;
};

Service::Service(
    const control::FeatureContext &context, NodeStatus &status, FirewallKeeper &firewall,
    std::function<bool()> wasRemoved, QList<quint16> directPorts)
    : m_guard(context.store, firewall, context.workloads.stateDirectory)
    , m_setup{
          context.store,
          context.membership,
          context.clock,
          context.events,
          context.machineId,
          context.engineSocket,
          context.workloads,
          status,
          firewall,
          m_guard,
          [this] { return m_cluster.isPodNetworkRequired(); },
          std::move(directPorts),
      }
    , m_wasRemoved(std::move(wasRemoved))
    , m_isWorker(context.isWorker)
    , m_nodes(context)
    , m_rows(context.methods, m_nodes, api::kOverlayNodes, api::kNodeOverlay, &OverlayNode::node)
    , m_units(context.workloads.runDirectory)
    , m_cluster(context.store, context.workloads, [this] { followSettings(); })
    , m_reachability(m_nodes, context.events)
    , m_switch(context, std::bind_front(&Service::checkSwitch, this))
{
    serve(context.methods);
    const control::WorkloadSettings &settings = m_setup.settings;
    if (settings.unavailable.isEmpty())
        m_guard.watchBridge();
    if (!settings.unavailable.isEmpty() || settings.overlay == u"off") {
        const QString reason =
            settings.unavailable.isEmpty() ? kOverlayIsOff : settings.unavailable;
        reportOff(reason);
        m_units.setStatus(UnitLink::Status::Off, reason);
        followSettings();
        return;
    }
    if (settings.overlay == u"on" || m_units.wasStarted() || m_cluster.isPodNetworkRequired()) {
        startOverlay();
    } else {
        reportOff(kOverlayNotStarted);
        m_units.setStatus(UnitLink::Status::Waiting, kOverlayNotStarted);
    }
    m_units.watch([this] { startOverlay(); });
}

Service::~Service()
{
    if (!m_wasRemoved())
        return;
    if (m_overlay)
        m_overlay->removeNow();
    m_guard.removeNow();
}

void Service::serve(rpc::Methods &methods)
{
    rpc::serveTask(methods, api::kNetworkStatus, this, &Service::status, this);
    rpc::serve(methods, api::kNetworkEnable, [this](const auto &call) {
        enable(call->podNetwork).spawn(this, call);
    });
    rpc::serveTask(methods, api::kNetworkSetBackend, this, &Service::setBackend, this);
    rpc::serveTask(methods, api::kNodeNetworkCheck, this, &Service::confirmSwitch, this);
    rpc::serve(methods, api::kNetworkTest, [this](const auto &call) {
        if (call->node.isEmpty() && !m_setup.settings.unavailable.isEmpty())
            call.reply(fail(code::unsupported, m_setup.settings.unavailable));
        else if (call->node.isEmpty() && m_isWorker)
            call.reply(fail(code::unsupported, "A worker cannot test all nodes. Use a voter."));
        else if (call->node.isEmpty())
            m_reachability.testAll(call);
        else if (m_nodes.runsHere(call.raw(), call->node))
            m_reachability.testFromHere(call);
    });
    rpc::serveEach(
        methods, api::kSubnetLeases, [this](api::NoParameters, const rpc::CollectionDone &done) {
            const auto rows = std::make_shared<LeaseCollection>(m_setup, prefix(), m_nodes);
            rows->load().spawn(this, [rows, done](const Result<void> &loaded) {
                done(loaded ? Result<rpc::CollectionPtr>(rows) : fail(loaded.error()));
            });
        });
}

void Service::followSettings()
{
    const bool isRequired = m_cluster.isPodNetworkRequired();
    if (!m_setup.settings.unavailable.isEmpty())
        return;
    if (m_setup.settings.overlay == u"off")
        m_setup.status.setProblem(NodeStatus::Part::PodNetwork, isRequired ? kOverlayIsOff : "");
    else if (isRequired || m_overlay)
        startOverlay();
}

void Service::startOverlay()
{
    if (m_overlay)
        return m_overlay->reload();
    m_overlay = std::make_unique<Overlay>(
        m_setup, m_units, [this](const OverlayNode &row) { m_rows.assignLocal({row}); });
    m_reachability.setOverlay(m_overlay.get());
}

void Service::reportOff(const QString &message)
{
    OverlayNode row;
    row.message = message;
    m_rows.assignLocal({row});
    m_reachability.setOverlay(fail(code::unsupported, message));
    m_units.setPending(false);
}

Task<api::NetworkStatus> Service::status()
{
    QD_CO_TRY_ASSIGN(nodes, co_await m_rows.list());
    const auto registry = std::make_unique<Registry>(m_setup.store, m_setup.clock, prefix(), [] {});
    const auto loaded = co_await registry->load(false);
    QD_CO_TRY(loaded);
    api::NetworkStatus status{
        QString::fromUtf8(registry->config().value_or(QByteArray()).left(kMaxValueBytes)),
        nodes->items, leaseRows(*registry, m_nodes), nodes->warnings};
    if (!m_setup.settings.unavailable.isEmpty())
        status.warnings.prepend(m_setup.settings.unavailable);
    if (status.leases.size() > kMaxListedLeases) {
        status.warnings.append(QStringLiteral("Showing %1 of %2 leases")
                                   .arg(kMaxListedLeases)
                                   .arg(status.leases.size()));
        status.leases.resize(kMaxListedLeases);
    }
    co_return status;
}

/// Ends when no node is still starting the overlay, or else with their state at the timeout.
Task<api::NetworkStatus> Service::enable(QString range)
{
    if (!m_setup.settings.unavailable.isEmpty())
        co_return fail(code::unsupported, m_setup.settings.unavailable);
    QD_CO_TRY(co_await m_cluster.enablePodNetwork(std::move(range)));
    const QDeadlineTimer deadline(kEnableTimeout);
    const auto isStarting = [](const OverlayNode &node) {
        return node.state == OverlayNode::State::Waiting ||
               (node.state == OverlayNode::State::Off && node.message == kOverlayNotStarted);
    };
    while (true) {
        co_await sleepFor(kEnableCheckInterval);
        auto current = co_await status();
        if (!current || std::ranges::none_of(current->nodes, isStarting) || deadline.hasExpired())
            co_return current;
    }
}

Task<api::NetworkStatus> Service::setBackend(api::NetworkBackend request)
{
    const QString key = prefix() + "/config";
    QD_CO_TRY(co_await m_switch.run(key, request));
    co_return co_await status();
}

/// A node without an overlay takes no part in a switch.
Task<> Service::checkSwitch(api::NetworkSwitchCheck check)
{
    if (m_overlay)
        QD_CO_TRY(co_await m_overlay->checkSwitch(check));
    co_return {};
}

Task<api::NetworkSwitchSupport> Service::confirmSwitch(api::NetworkSwitchCheck check)
{
    QD_CO_TRY(co_await checkSwitch(check));
    co_return api::NetworkSwitchSupport{.nodeTraffic = true};
}

} // namespace

control::Feature start(
    const control::FeatureContext &context, NodeStatus &status, FirewallKeeper &firewall,
    std::function<bool()> wasRemoved, QList<quint16> directPorts)
{
    return std::make_unique<Service>(
        context, status, firewall, std::move(wasRemoved), std::move(directPorts));
}

} // namespace qd::network
