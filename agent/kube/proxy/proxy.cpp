// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/proxy.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/kube/core/published_ports.h"
#include "agent/kube/core/system_namespace.h"
#include "agent/kube/proxy/conntrack.h"
#include "agent/kube/proxy/engine/table.h"
#include "agent/kube/proxy/localhost_ports.h"
#include "agent/kube/proxy/published_ports.h"
#include "agent/kube/proxy/range_guard.h"
#include "agent/network/firewall/chain.h"
#include "agent/network/firewall/iptables.h"
#include "agent/network/firewall/nftables.h"
#include "agent/network/overlay/firewall_keeper.h"
#include "shared/async/async.h"
#include "shared/async/retry.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/ports.h"

namespace qd::kube::proxy {
namespace {

using namespace std::chrono_literals;

/// Changes that arrive during this pause share the next transaction.
constexpr auto kPauseBetweenUpdates = 30ms;
constexpr std::chrono::milliseconds kMinRepairDelay = 50ms;
constexpr std::chrono::milliseconds kMaxRepairDelay = 10s;
/// After this long without a repair, the delay starts at its minimum again.
constexpr qint64 kRepairMemoryMs = 60'000;
constexpr auto kSyncRetryDelay = 500ms;
constexpr auto kReserveRetryDelay = 5s;

/// Lets containers past a host firewall's INPUT policy to the Services that this node itself
/// serves, such as DNS and the Kubernetes API.
Result<void> admitLocalServices()
{
    network::Chain chain{"filter", "INPUT", "QD-SERVICES", {}};
    for (const QByteArray bridge : {"qd0", "docker0"})
        chain.rules.append("-i " + bridge + " -m conntrack --ctstate DNAT -j ACCEPT");
    return network::updateFirewall(
        [&chain](const QByteArray &saved) { return network::chainChanges(saved, chain); });
}

class Proxy : public QObject {
public:
    Proxy(
        const Context &context, const control::FeatureContext &agent, const NodeView &view,
        const QString &addressBeforeMesh)
        : m_context(context)
        , m_view(view)
        , m_events(agent.events)
        , m_nodeIp(network::parseIpv4(context.nodeIp).value_or(0))
        , m_addressBeforeMesh(network::parseIpv4(addressBeforeMesh))
        , m_nftables([this] { repair(); }, kTableName)
        , m_localhost(
              agent.workloads.runDirectory,
              [this](const Error &error) {
                  report(Severity::Warning, "services.failed", error.text());
              })
        , m_guard(context, agent, view, [this] { updateAll(); })
        , m_published(context, agent, view, [this] { updateAll(); })
    {
        m_conntrackWorker.setMaxThreadCount(1);
        connect(&view, &NodeView::changed, this, [this](const Change &change) {
            if (change.object().key == systemNamespaceKey() ||
                publishesNoPorts(change.before) != publishesNoPorts(change.after))
                updateAll();
            if (m_tracker.note(change) || (!m_hasStarted && change.kind() == Kind::Namespace))
                m_timer.start(0);
        });
        connect(&view, &NodeView::switched, this, &Proxy::takeOver);
        m_tracker.noteAll(view.state());
        if (view.isActive())
            m_timer.start(0);
    }

private:
    void updateAll()
    {
        m_tracker.noteAll(m_view.state());
        m_timer.start(0);
    }

    void wake()
    {
        if (!m_view.isActive())
            return;
        if (!std::exchange(m_hasStarted, true)) {
            m_guard.start();
            m_context.hostFirewall->add(QStringLiteral("services"), admitLocalServices);
            catchUp().spawn(this, ignore);
        }
        m_context.hostFirewall->setServiceRange(m_view.state().serviceRange());
        if (!m_updating.isRunning())
            m_updating = update().spawn(this, ignore);
    }

    Task<> catchUp()
    {
        ignore(co_await retry(kSyncRetryDelay, &Cache::sync, &m_context.cache));
        takeOver();
        co_return {};
    }

    /// From now on, an earlier agent's table may be replaced.
    void takeOver()
    {
        m_isCurrent = true;
        m_needsAll = m_needsAll || !m_ownsTable;
        m_timer.start(0);
    }

    void repair()
    {
        if (m_ownsTable && !m_needsAll)
            report(
                Severity::Warning, "services.repaired",
                "Another program changed the nftables table of Services; restoring it");
        m_needsAll = true;
        m_mustBackOff = true;
        m_timer.start(0);
    }

    /// Two programs that undo each other's changes must not keep the CPU busy.
    std::chrono::milliseconds nextRepairDelay()
    {
        const qint64 nowMs = m_context.clock.monotonicMs();
        const bool isRepeated = nowMs - std::exchange(m_lastRepairMs, nowMs) < kRepairMemoryMs;
        m_repairDelay =
            std::clamp(m_repairDelay * (isRepeated ? 2 : 0), kMinRepairDelay, kMaxRepairDelay);
        return m_repairDelay;
    }

    Task<> update()
    {
        while (m_needsAll || m_tracker.hasChanges()) {
            if (std::exchange(m_mustBackOff, false))
                co_await sleepFor(nextRepairDelay());
            for (Service &service : m_tracker.takeChanges(m_view.state())) {
                if (m_guard.isNodeAddress(service.clusterIp))
                    service = {service.key};
                for (const ServicePort &port : service.ports) // it would count as a rival
                    m_reserved.erase({port.protocol, port.published});
                if (m_addressBeforeMesh && service.externalIps.contains(m_nodeIp))
                    service.externalIps.insert(*m_addressBeforeMesh);
                m_localhost.set(service);
                m_published.claim(service);
                m_table.set(service.key, rulesFor(service, m_context.nodeName));
            }
            // An earlier agent's table may be newer than a cache that has not caught up.
            const bool mayChange = m_isCurrent || m_ownsTable;
            const bool isAll = std::exchange(m_needsAll, false);
            if (!isAll && !m_ownsTable)
                continue;
            const QByteArray script =
                isAll ? m_table.takeAll(mayChange, m_view.state().serviceRange())
                      : m_table.takeChanges();
            if (script.isEmpty())
                continue;
            const auto applied = co_await m_nftables.apply(script);
            if (applied) {
                finishUpdate();
            } else if (mayChange) {
                reportFailure(applied.error());
                m_needsAll = m_mustBackOff = true;
            }
            co_await sleepFor(kPauseBetweenUpdates);
        }
        if (m_ownsTable)
            reserveNodePorts();
        co_return {};
    }

    void finishUpdate()
    {
        m_ownsTable = true;
        if (m_context.networkStatus->setProblem(Part::Services, {}))
            report(Severity::Info, "services.recovered", "The rules of Services are current again");
        reserveNodePorts();
        const UdpRoutes routes = m_table.takeUdpChanges();
        if (routes.empty())
            return;
        inWorker(
            m_conntrackWorker, deleteStaleFlows, routes, m_nodeIp, m_view.state().serviceRange())
            .spawn(this, [this](const Result<void> &deleted) {
                if (!deleted)
                    report(Severity::Warning, "services.failed", deleted.error().text());
            });
    }

    /// Keeps other programs from taking a port whose traffic they would never receive. The relay of
    /// a local cluster also finds NodePorts by these sockets.
    void reserveNodePorts()
    {
        const auto &desired = m_table.nodePorts();
        std::erase_if(m_reserved, [&](const auto &held) { return !desired.contains(held.first); });
        if (m_nodeIp == 0 || network::Subnet{0x7f000000, 8}.contains(m_nodeIp))
            return;
        for (const auto &[port, key] : desired) {
            const auto [held, isNew] = m_reserved.try_emplace(port);
            if (held->second.isValid())
                continue;
            auto holder = listenOn(QHostAddress(m_nodeIp), port);
            if (holder) {
                held->second = std::move(*holder);
                continue;
            }
            if (!m_timer.isActive())
                m_timer.start(kReserveRetryDelay);
            if (const ObjectPtr service = m_view.state().find(key); service && isNew) {
                m_context.events.record(
                    *service, QStringLiteral("kube-proxy"), EventType::Warning,
                    QStringLiteral("PortInUse"),
                    QStringLiteral(
                        "Cannot reserve port %1 on %2: %3. The Service gets its traffic.")
                        .arg(port.second)
                        .arg(m_context.nodeName, holder.error().text()));
            }
        }
    }

    using Part = network::NodeStatus::Part;
    using Severity = ClusterEvent::Severity;

    void reportFailure(const Error &error)
    {
        const QString message = error.during("Cannot update the rules of Services").text();
        if (m_context.networkStatus->setProblem(Part::Services, message))
            report(Severity::Error, "services.failed", message);
    }

    void report(Severity severity, const char *kind, const QString &message)
    {
        qCWarning(lcNode).noquote() << message;
        m_events.record(
            {.severity = severity, .kind = kind, .subject = "proxy", .message = message});
    }

    Context m_context;
    const NodeView &m_view;
    control::EventSink &m_events;
    Ipv4 m_nodeIp;
    std::optional<Ipv4> m_addressBeforeMesh;
    ServiceTracker m_tracker;
    Table m_table;
    network::Nftables m_nftables;
    LocalhostPorts m_localhost;
    RangeGuard m_guard;
    PublishedPorts m_published;
    std::map<NodePort, FileDescriptor> m_reserved; ///< invalid while the port is taken
    QThreadPool m_conntrackWorker;
    SingleShotTimer m_timer{[this] { wake(); }};
    TaskHandle m_updating;
    bool m_hasStarted = false;
    bool m_isCurrent = false; ///< the cache has caught up since the agent started
    bool m_ownsTable = false; ///< this process has written the kernel's table
    bool m_needsAll = true;
    bool m_mustBackOff = false;
    std::chrono::milliseconds m_repairDelay{0};
    qint64 m_lastRepairMs = 0;
};

} // namespace

control::Feature start(
    const Context &context, const control::FeatureContext &agent, const NodeView &view,
    const QString &addressBeforeMesh)
{
    if (!agent.workloads.unavailable.isEmpty()) { // it publishes nothing, so nothing conflicts
        rpc::serve(agent.methods, api::kNodePortsInUse, [](const auto &call) {
            call.reply(api::PortsInUse());
        });
        return nullptr;
    }
    return std::make_unique<Proxy>(context, agent, view, addressBeforeMesh);
}

} // namespace qd::kube::proxy
