// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/policy/enforcer.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/interfaces.h"
#include "agent/kube/policy/engine/script.h"
#include "agent/kube/policy/host.h"
#include "agent/network/overlay/driver/files.h"
#include "shared/async/async.h"
#include "shared/base/log.h"
#include "shared/formats/kube/drill.h"

#include <QFile>

namespace qd::policy {
namespace {

using Severity = ClusterEvent::Severity;

/// Changes that arrive during this pause share the next pass. It ends early for a pod that waits.
constexpr std::chrono::milliseconds kPauseBetweenPasses{30};
constexpr std::chrono::milliseconds kRepairDelay{200};
constexpr std::chrono::seconds kPassRetryDelay{3};
constexpr std::chrono::seconds kSettleTimeout{30};

} // namespace

Enforcer::Enforcer(
    const control::FeatureContext &agent, Sources &sources, network::FirewallKeeper &firewall,
    network::NodeStatus &status, QString nodeName, Publish publish)
    : m_sources(sources)
    , m_firewall(firewall)
    , m_status(status)
    , m_events(agent.events)
    , m_membership(agent.membership)
    , m_nodeName(std::move(nodeName))
    , m_markerPath(agent.workloads.stateDirectory + "/network/policy")
    , m_isAvailable(agent.workloads.unavailable.isEmpty())
    , m_publish(std::move(publish))
    , m_isMarked(m_isAvailable && QFile::exists(m_markerPath))
    , m_nftables(
          [this] {
              if (std::exchange(m_installed, {}).size() > removalScript().size())
                  report(
                      Severity::Warning, "policy.repaired",
                      "Another program changed the nftables table of network policy; restoring it");
              m_retryTimer.start(kRepairDelay);
          },
          kPolicyTable, "inet")
{
    m_worker.setMaxThreadCount(1);
    connect(&sources, &Sources::changed, this, &Enforcer::schedule);
    if (m_isMarked) {
        PolicyEndpoint row;
        row.id = row.name = "node/" + m_nodeName;
        row.state = PolicyEndpoint::State::Waiting;
        row.message = "Waiting for the store. Installed rules stay, and no pod starts.";
        m_publish({row});
    }
}

void Enforcer::attach(const QJsonObject &pod, const QString &address, const QString &netns)
{
    Pod local = readPod(pod);
    local.node = m_nodeName;
    local.netns = netns;
    local.address = network::parseIpv4(address).value_or(0);
    if (local.address == 0)
        return;
    m_localPods.insert(local.uid, local);
    schedule();
}

void Enforcer::detach(const QString &uid)
{
    if (m_localPods.remove(uid) > 0)
        schedule();
}

std::pair<QString, QString> Enforcer::podAt(quint32 address) const
{
    for (const Pod &pod : m_localPods) {
        if (pod.address == address)
            return {pod.ns, pod.name};
    }
    return {};
}

QString Enforcer::networkAt(quint32 address) const
{
    const auto pod = std::ranges::find(m_localPods, address, &Pod::address);
    return pod == m_localPods.end() ? QString() : pod->netns;
}

Task<> Enforcer::admit(QString uid)
{
    if (!m_localPods.contains(uid) || (!m_isMarked && !hasPolicy()))
        co_return {};
    const auto settled = co_await settle(0);
    if (settled || (settled.error().code != code::deadline &&
                    !m_filtered.contains(m_localPods.value(uid).address)))
        co_return {};
    co_return fail(settled.error());
}

Task<> Enforcer::settle(quint64 calicoIndex)
{
    const QDeadlineTimer deadline(kSettleTimeout);
    const std::function<bool()> isRead = [this, calicoIndex] {
        return m_sources.isCurrent() && m_sources.calicoIndex() >= calicoIndex;
    };
    auto waited = co_await waitUntil(&m_sources, &Sources::changed, isRead, deadline);
    if (!waited)
        co_return fail(code::deadline, "Timed out: cannot read the network policy from the store");
    if (!m_isAvailable)
        co_return {};
    schedule();
    m_awaited = m_requested;
    Q_EMIT progressed();
    const std::function<bool()> isDone = [this, count = m_requested] {
        return m_completed >= count;
    };
    waited = co_await waitUntil(this, &Enforcer::progressed, isDone, deadline);
    if (!waited)
        co_return fail(code::deadline, "Timed out: the network policy is not applied yet");
    co_return m_outcome;
}

QList<Ipv4> Enforcer::nodeAddresses() const
{
    QList<Ipv4> addresses;
    for (const control::Member &member : m_membership.members())
        addresses.append(network::parseIpv4(member.address).value_or(0));
    for (const CalicoHost &host : m_sources.calico().hosts)
        addresses.append(host.address);
    return addresses;
}

void Enforcer::schedule()
{
    // A pod that is deleted by force keeps its last labels while it still runs.
    for (Pod &local : m_localPods) {
        if (const Pod *current = m_sources.find(local)) {
            local.labels = current->labels;
            local.annotation = current->annotation;
            local.legacyAnnotation = current->legacyAnnotation;
            local.isStopping = current->isStopping;
        }
    }
    ++m_requested;
    if (m_isAvailable && m_sources.isCurrent())
        m_timer.start(0);
}

bool Enforcer::hasPolicy() const
{
    return m_sources.hasNetworkPolicies() || m_sources.calico().hosts.contains(m_nodeName) ||
           std::ranges::any_of(m_localPods, [](const Pod &pod) {
               return pod.annotation || kube::drill::isNamespace(pod.ns);
           });
}

Task<> Enforcer::run()
{
    while (m_completed != m_requested) {
        const quint64 count = m_requested;
        if (hasPolicy() || m_isMarked) {
            const auto found = co_await findPorts();
            const bool isCalicoHost = m_sources.calico().hosts.contains(m_nodeName);
            const Model model =
                compile(inputs(), [this](const Endpoint &each) { return each.node == m_nodeName; });
            const bool isNeeded = hasPolicy();
            if (!m_isMarked) { // so there is no table either
                m_installed = removalScript();
                m_forwards = false;
                const QByteArray version = "1\n";
                const auto marked =
                    co_await inWorker(m_worker, network::updateFile, m_markerPath, version);
                if (!marked)
                    report(Severity::Error, "policy.failed", marked.error().text());
                m_isMarked = true;
            }
            const auto installed = co_await install(model, isCalicoHost);
            Result<void> routed;
            if (installed)
                routed = co_await route(isCalicoHost);
            m_outcome = installed ? found : installed;
            if (!m_outcome || !routed)
                m_retryTimer.start(kPassRetryDelay);
            else if (!isNeeded)
                m_isMarked = QFile::exists(m_markerPath) && !QFile::remove(m_markerPath);
            publish(model, routed);
        }
        m_completed = count;
        Q_EMIT progressed();
        const std::function<bool()> isAwaited = [this] { return m_awaited > m_completed; };
        const QDeadlineTimer pause(kPauseBetweenPasses);
        if (m_isMarked)
            ignore(co_await waitUntil(this, &Enforcer::progressed, isAwaited, pause));
    }
    co_return {};
}

Task<> Enforcer::findPorts()
{
    const QList<Pod> pods = m_sources.isolates() ? m_localPods.values() : QList<Pod>();
    for (const Pod &pod : pods) {
        if (pod.port != 0)
            continue;
        QD_CO_TRY_ASSIGN(port, co_await inWorker(m_worker, findPort, pod.netns));
        if (m_localPods.value(pod.uid).address == pod.address)
            std::tie(m_localPods[pod.uid].port, m_localPods[pod.uid].mac) = *port;
    }
    co_return {};
}

Task<> Enforcer::install(Model model, bool isCalicoHost)
{
    const QByteArray script = tableScript(model, isCalicoHost);
    Result<void> done;
    // A foreign change from now on clears m_installed.
    if (std::exchange(m_installed, script) != script) {
        m_filtersBridge = false;
        done = co_await m_nftables.apply(script);
    }
    const QByteArray bridgeRemoval = removalScript("bridge");
    if (script.contains(bridgeRemoval))
        m_mayHaveBridgeTable = true;
    else if (std::exchange(m_mayHaveBridgeTable, false))
        ignore(co_await m_nftables.apply(bridgeRemoval)); // a kernel may lack that family
    if (!done) {
        // The old rules may allow what the new ones do not. Without rules, nothing is allowed.
        for (QList<Rule> &rules : model.lists)
            rules.clear();
        for (Endpoint &endpoint : model.endpoints) // the bridge's table may be the cause
            endpoint.port = 0;
        const QByteArray closedScript = tableScript(model, isCalicoHost);
        const auto closed = co_await m_nftables.apply(closedScript);
        m_installed.clear();
        done = fail(done.error().during(
            closed ? "Cannot apply the network policy, so new connections are dropped"
                   : "Cannot apply the network policy; the previous rules, if any, stay"));
    }
    const bool filtersPods = std::ranges::any_of(model.endpoints, [](const Endpoint &each) {
        return each.type == Endpoint::Type::Pod && each.isFiltered();
    });
    if (filtersPods && !m_filtersBridge) {
        const auto bridged = co_await inWorker(m_worker, filterBridge);
        m_filtersBridge = bridged.value_or(false);
        if (done && !bridged)
            done = fail(bridged.error().during("Cannot filter the traffic within this node"));
    }
    co_return done;
}

Task<> Enforcer::route(bool isCalicoHost)
{
    if (!isCalicoHost && m_forwards == false)
        co_return {};
    if (!isCalicoHost) {
        m_monitor.reset();
    } else if (!m_monitor) {
        auto monitor = network::KernelMonitor::open([this] { schedule(); });
        QD_CO_TRY(monitor);
        m_monitor = std::move(*monitor);
    }
    const Calico calico = m_sources.calico();
    const QList<Ipv4> nodes = nodeAddresses();
    const auto routed = co_await inWorker(m_worker, syncCalicoRoutes, calico, m_nodeName, nodes);
    if (m_forwards != isCalicoHost) {
        const QString name = QStringLiteral("calico");
        const network::FirewallKeeper::Section section = [isCalicoHost] {
            return setCalicoForwarding(isCalicoHost);
        };
        const auto changed = co_await m_firewall.keep(name, section);
        if (!isCalicoHost)
            ignore(co_await m_firewall.forget(name));
        QD_CO_TRY(changed);
        m_forwards = isCalicoHost;
    }
    co_return routed;
}

void Enforcer::publish(const Model &model, const Result<void> &routed)
{
    QList<PolicyEndpoint> rows;
    QStringList problems;
    m_filtered.clear();
    m_sealed.clear();
    for (const Endpoint &endpoint : model.endpoints) {
        if (!endpoint.isFiltered())
            continue;
        m_filtered += endpoint.addresses;
        if (endpoint.isSealed)
            m_sealed += endpoint.addresses;
        PolicyEndpoint &row = rows.emplace_back();
        row.name = endpoint.name;
        for (const Ipv4 address : endpoint.addresses)
            row.addresses.append(network::formatIpv4(address));
        row.id = m_nodeName + u'/' + row.name + u'/' + row.addresses.value(0);
        row.ingress = endpoint.ingress.sources;
        row.egress = endpoint.egress.sources + endpoint.confinement.sources;
        QStringList messages = endpoint.problems;
        for (const QString &problem : endpoint.problems)
            problems.append(endpoint.name + ": " + problem);
        if (!routed && endpoint.type == Endpoint::Type::Container)
            messages.append(routed.error().text());
        row.message = m_outcome ? messages.join(u' ') : m_outcome.error().text();
        row.state = !m_outcome           ? PolicyEndpoint::State::Failed
                    : messages.isEmpty() ? PolicyEndpoint::State::Enforced
                                         : PolicyEndpoint::State::Degraded;
    }
    m_publish(rows);
    m_status.setProblem(
        network::NodeStatus::Part::Policy, m_outcome ? "" : m_outcome.error().text());
    if (!m_outcome || !routed)
        problems.append((m_outcome ? routed : m_outcome).error().text());
    for (const QString &problem : std::as_const(problems)) {
        if (!m_reported.contains(problem))
            report(Severity::Error, "policy.failed", problem);
    }
    if (problems.isEmpty() && !m_reported.isEmpty())
        report(Severity::Info, "policy.recovered", "The network policy is applied in full again");
    m_reported = problems;
}

void Enforcer::report(Severity severity, const char *kind, const QString &message)
{
    qCWarning(lcNode).noquote() << message;
    m_events.record({.severity = severity, .kind = kind, .subject = "policy", .message = message});
}

} // namespace qd::policy
