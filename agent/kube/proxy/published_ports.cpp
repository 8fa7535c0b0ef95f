// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/proxy/published_ports.h"

#include "agent/kube/core/published_ports.h"
#include "agent/network/overlay/node_status.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/files.h"
#include "shared/protocol/api/methods/ports.h"

namespace qd::kube::proxy {
namespace {

/// The kernel has no notification for a new listening socket.
constexpr int kRivalCheckIntervalMs = 2000;
constexpr qint64 kBootGraceMs = 120'000;
constexpr quint32 kFirstUserUid = 1000;
constexpr qsizetype kMaxReportedPorts = 8;

QString nameOfPort(NodePort port)
{
    return QString::number(port.second) + (port.first == Protocol::Tcp ? "/TCP" : "/UDP");
}

} // namespace

PublishedPorts::PublishedPorts(
    const Context &context, const control::FeatureContext &agent, const NodeView &view,
    std::function<void()> changed)
    : m_context(context)
    , m_view(view)
    , m_changed(std::move(changed))
    , m_path(agent.workloads.stateDirectory + kCededPortsFile)
    , m_saved(readOrEmpty(m_path))
    , m_bootGraceEndMs(context.clock.monotonicMs() + kBootGraceMs)
{
    rpc::serve(agent.methods, api::kNodePortsInUse, [this](const auto &call) {
        call(readRivals().map([](const auto &rivals) { return api::PortsInUse{rivals.keys()}; }));
    });
}

Result<QMap<QString, Rival>> PublishedPorts::readRivals() const
{
    QD_TRY_ASSIGN(sockets, listeningSockets());
    QMap<QString, Rival> rivals;
    for (const ListeningSocket &socket : *sockets) {
        if (m_ipv6.owns(socket))
            continue;
        Rival &rival = rivals[nameOfPort(socket.port)];
        rival = std::max(rival, socket.uid < kFirstUserUid ? Rival::System : Rival::User);
    }
    return rivals;
}

void PublishedPorts::claim(Service &service)
{
    auto before = m_services.extract(service.key);
    const bool isExcluded =
        publishesNoPorts(m_view.state().find({Kind::Node, {}, m_context.nodeName}));
    const Ipv4 nodeIp = network::parseIpv4(m_context.nodeIp).value_or(0);
    const auto onNode = service.isExternalLocal ? std::optional(m_context.nodeName) : std::nullopt;
    for (ServicePort &each : service.ports) {
        const NodePort key{each.protocol, std::exchange(each.published, 0)};
        if (key.second == 0 || isExcluded)
            continue;
        Port &port = m_services[service.key][key];
        if (before && before.mapped().contains(key))
            port = before.mapped().at(key);
        else if (m_saved.split('\n').contains(nameOfPort(key).toLatin1()))
            port.claim.reservedUntilMs = m_bootGraceEndMs;
        else if (const auto rivals = readRivals()) // check() reports a failure
            port.claim.observe(rivals->value(nameOfPort(key)), m_context.clock.monotonicMs());
        port.relayed = {usableBackends(each, onNode), service.allowed};
        port.isOwnListener = std::ranges::any_of(each.backends, [&](const Backend &backend) {
            return backend.endpoint.address == nodeIp && backend.port == key.second;
        });
        if (port.claim.isServed)
            each.published = key.second;
    }
    if (before || m_services.contains(service.key))
        m_timer.start(0);
}

void PublishedPorts::check()
{
    const auto rivals = readRivals();
    std::map<NodePort, Ipv6Relay::Port> relayed;
    QStringList problems;
    QByteArray ceded;
    bool hasChanged = false;
    for (auto &[service, ports] : m_services) {
        for (auto &[key, port] : ports) {
            const QString name = nameOfPort(key);
            const bool wasServed = port.claim.isServed;
            if (rivals)
                port.claim.observe(rivals->value(name), m_context.clock.monotonicMs());
            hasChanged |= port.claim.isServed != wasServed;
            if (port.isOwnListener)
                continue;
            const QString owner = "Service " + service.ns + u'/' + service.name;
            if (!port.claim.isServed) {
                ceded += name.toLatin1() + '\n';
                problems << "Another program has port " + name + " of " + owner;
            } else if (rivals && rivals->contains(name)) {
                problems << "A user's program listens in vain on port " + name + " of " + owner;
            }
            if (port.claim.isServed)
                relayed[key] = port.relayed;
        }
    }
    const Result<void> saved = ceded == m_saved ? Result<void>() : overwriteFile(m_path, ceded);
    if (saved)
        m_saved = ceded;
    for (const auto &step : {rivals.map([](const auto &) {}), saved, m_ipv6.serve(relayed)}) {
        if (!step)
            problems.prepend(step.error().text());
    }
    m_context.networkStatus->setProblem(
        network::NodeStatus::Part::Ports, problems.mid(0, kMaxReportedPorts).join("; "));
    if (!m_services.empty())
        m_timer.start(kRivalCheckIntervalMs);
    if (hasChanged)
        m_changed();
}

} // namespace qd::kube::proxy
