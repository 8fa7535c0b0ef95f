// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/overlay/overlay.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/network/overlay/driver/docker_restart.h"
#include "agent/network/overlay/driver/firewall.h"
#include "agent/network/overlay/driver/ping.h"
#include "agent/network/overlay/engine/firewall_rules.h"
#include "shared/async/retry.h"
#include "shared/base/log.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/methods/mesh.h"

#include <QFile>

namespace qd::network {
namespace {

using Severity = ClusterEvent::Severity;

/// Lets a burst of changes settle.
constexpr int kStoreDelayMs = 10;
constexpr int kKernelDelayMs = 100;
constexpr int kPassRetryMs = 5000;
/// A failing pass may itself cause kernel events.
constexpr int kKernelDelayAfterFailureMs = 1000;
/// While it starts, dockerd briefly puts its previous address back on docker0.
constexpr int kDockerRestartGraceMs = 30'000;
constexpr std::chrono::milliseconds kStoreRetry{250};
/// Deleting the configuration and writing it again at once does not disturb containers.
constexpr int kRemovalGraceMs = 3000;
constexpr qsizetype kMaxPeerWarnings = 3;
constexpr char kOverlaySection[] = "overlay";

Result<void> checkUplink(const NetworkConfig &config, const Uplink &uplink)
{
    for (const Ipv4 address : {uplink.address, uplink.publicIp}) {
        if (config.network.contains(address)) {
            return fail(
                code::badInput, "Network " + config.network.text() +
                                    " contains this node's address " + formatIpv4(address));
        }
    }
    if (config.backend == Backend::HostGateway && uplink.publicIp != uplink.address) {
        return fail(
            code::badInput, "host-gw does not work behind NAT, and the public IP address " +
                                formatIpv4(uplink.publicIp) + " is not that of " + uplink.name);
    }
    return {};
}

NodeTraffic nodeTrafficOf(const Plan &plan, const QList<quint16> &directPorts)
{
    NodeTraffic traffic{plan.uplink.address, plan.uplink.publicIp, {}, directPorts};
    for (const Peer &peer : plan.assignment.peers) {
        const bool isMeshLink =
            plan.mesh && (plan.isOnMesh() || plan.mesh->network.contains(peer.holder.publicIp));
        if (!isMeshLink)
            traffic.peers << peer.holder.publicIp;
    }
    return traffic;
}

Task<> probePeers(Assignment assignment)
{
    QList<Ipv4> targets;
    for (const Peer &peer : std::as_const(assignment.peers))
        targets.append(peer.subnet.address);
    QD_CO_TRY_ASSIGN(results, co_await ping(assignment.subnet.address, targets));
    for (qsizetype i = 0; i < results->size(); ++i) {
        if (!results->at(i)) {
            co_return fail(
                code::unreachable,
                "No reply from " + formatIpv4(assignment.peers.at(i).holder.publicIp) + " over " +
                    backendName(assignment.config.backend) + ". Check the firewalls");
        }
    }
    co_return {};
}

/// A peer that ignores pings on the LAN too shows nothing about the tunnel.
Task<> probeNodeAddresses(NodeTraffic traffic)
{
    auto pinging = ping(traffic.address, traffic.peers, {}, kNodeTrafficMark);
    QD_CO_TRY_ASSIGN(tunnelled, co_await pinging);
    QList<Ipv4> silent;
    for (qsizetype i = 0; i < tunnelled->size(); ++i) {
        if (!tunnelled->at(i))
            silent.append(traffic.peers.at(i));
    }

    QD_CO_TRY_ASSIGN(direct, co_await ping(traffic.address, silent));
    for (qsizetype i = 0; i < direct->size(); ++i) {
        if (direct->at(i)) {
            co_return fail(
                code::unreachable, "The address " + formatIpv4(silent.at(i)) +
                                       " replies on the uplink, but not on " + kWireGuardDevice +
                                       ". Check the firewalls");
        }
    }
    co_return {};
}

} // namespace

Overlay::Overlay(Setup setup, const UnitLink &units, Publish publish)
    : m_setup(std::move(setup))
    , m_units(units)
    , m_publish(std::move(publish))
    , m_paths{
          m_setup.settings.stateDirectory + QStringLiteral("/network/assignment.json"),
          m_setup.settings.runDirectory + QStringLiteral("/network/native.env"),
 m_setup.settings.stateDirectory + QStringLiteral("/network/wireguard.key")}
    , m_host(m_paths)
{
    if (QFile::exists(m_paths.assignment)) {
        const auto saved = parseAssignment(readOrEmpty(m_paths.assignment));
        if (saved) {
            m_assignment = *saved;
            m_previousSubnet = saved->subnet;
        } else {
            record(
                Severity::Warning, "network.degraded",
                "Ignoring " + m_paths.assignment + ": " + saved.error().text());
        }
    }
    const bool hasDockerOptions =
        readOrEmpty(m_paths.dockerEnvironment).contains("DOCKER_OPT_BIP=");
    setPending((m_setup.settings.overlay == u"on" || m_setup.isRequired()) && !hasDockerOptions);
    m_isResuming = m_assignment && hasDockerOptions;
    connect(&m_setup.firewall, &FirewallKeeper::failed, this, [this](const QString &section) {
        if (section == kOverlaySection && !std::exchange(m_firewallRules, {}).isEmpty())
            schedule();
    });
    m_timer.setTimerType(Qt::PreciseTimer);
    m_findings.waitingFor = QStringLiteral("Starting the overlay network");
    publishState();
    reload();
}

Overlay::~Overlay()
{
    m_pass.cancel();
    m_connecting.cancel();
}

void Overlay::reload()
{
    m_needsReload = true;
    schedule();
}

void Overlay::applyOptions()
{
    const auto read = readOptions();
    m_optionsError = read ? QString() : read.error().text();
    m_firewallRules.clear();
    if (m_hasOptions && (!m_registry || m_registry->prefix() != m_options.prefix)) {
        m_connecting.cancel();
        m_keeper.reset();
        const auto due = [this] { schedule(kStoreDelayMs); };
        m_registry =
            std::make_unique<Registry>(m_setup.store, m_setup.clock, m_options.prefix, due);
        m_keeper = std::make_unique<LeaseKeeper>(LeaseKeeper::Setup{
            m_setup.store, *m_registry, m_setup.membership, m_setup.clock, m_setup.machineId, due});
        // Only a quorum read proves that a missing key was deleted, and is not merely not replayed
        // yet.
        m_connecting =
            retry(kStoreRetry, &Registry::load, m_registry.get(), true).spawn(this, ignore);
    }
}

Result<void> Overlay::readOptions()
{
    QByteArray text;
    for (const QString &path :
         {m_units.environmentFile(), QStringLiteral("/run/flannel/options.env")}) {
        const auto content = readTextFile(path, kMaxConfigFileBytes);
        if (!content && content.error().code != code::notFound)
            return fail(content.error());
        text += content.value_or(QByteArray()) + '\n';
    }
    QD_TRY_ASSIGN(options, parseFlannelOptions(text));
    m_options = *options;
    m_hasOptions = true;
    return {};
}

void Overlay::removeNow()
{
    m_pass.cancel();
    if (!m_monitor) // the overlay never ran
        return;
    m_setup.firewall.stop();
    if (const auto removed = m_host.removeNow(m_options.subnetFile); !removed)
        qCWarning(lcNode).noquote()
            << "Cannot remove the overlay network:" << removed.error().text();
    setPending(false);
    m_units.setStatus(
        UnitLink::Status::Off, QStringLiteral("This node was removed from its cluster."));
}

void Overlay::schedule(int delayMs)
{
    if (!m_timer.isActive() || m_timer.remainingTime() > delayMs)
        m_timer.start(delayMs);
}

void Overlay::noteKernelChange()
{
    schedule(m_applied ? kKernelDelayMs : kKernelDelayAfterFailureMs);
}

void Overlay::runPass()
{
    m_needsAnotherPass = m_pass.isRunning();
    if (m_needsAnotherPass)
        return;
    if (std::exchange(m_needsReload, false))
        applyOptions();
    m_findings = {};
    m_pass = pass().spawn(this, [this](const Result<void> &done) {
        if (!done) {
            m_applied.reset();
            m_findings.errors.append(done.error().text());
            schedule(kPassRetryMs);
        }
        if (m_needsAnotherPass)
            schedule();
        m_isResuming = false;
        publishState();
    });
}

Task<> Overlay::pass()
{
    if (!m_optionsError.isEmpty())
        m_findings.errors.append(m_optionsError);
    if (!m_hasOptions)
        co_return {};
    m_findings.warnings = m_options.warnings;
    if (!m_monitor) {
        QD_CO_TRY(co_await m_host.checkNoFlanneld());
        auto monitor = KernelMonitor::open([this] { noteKernelChange(); });
        QD_CO_TRY(monitor);
        m_monitor = std::move(*monitor);
    }
    const auto &mesh = m_setup.status.mesh;
    const bool isOnMesh =
        mesh && mesh->network.contains(parseIpv4(m_setup.settings.nodeIp).value_or(0));
    const FlannelOptions options = isOnMesh ? FlannelOptions() : m_options;
    QD_CO_TRY_ASSIGN(uplink, co_await m_host.findUplink(options, m_setup.settings.nodeIp));
    ignore(co_await loadPublicKey()); // the data path fails for the same cause, and reports it

    if (!m_registry->isLoaded()) {
        m_findings.waitingFor = m_assignment ? "Using the saved subnet until the store is available"
                                             : "Waiting for the store";
    } else if (m_registry->config()) {
        m_configMissingSinceMs.reset();
        followStore(*uplink);
    } else {
        m_findings.waitingFor =
            "Waiting for the network configuration: set " + m_registry->configKey();
        const qint64 now = m_setup.clock.monotonicMs();
        const qint64 since = m_configMissingSinceMs.value_or(now);
        m_configMissingSinceMs = since;
        if (!m_assignment || now >= since + kRemovalGraceMs)
            co_return co_await removeNetwork();
        schedule(int(since + kRemovalGraceMs - now));
    }
    if (!m_assignment)
        co_return {};
    const LeaseHolder holder =
        leaseHolderFor(m_assignment->config.backend, uplink->publicIp, m_setup.machineId);
    const Plan plan{
        *m_assignment, *uplink, holder.vtepMac, m_options.masquerade, m_setup.status.mesh};
    co_return co_await applyAssignment(plan);
}

Task<> Overlay::loadPublicKey()
{
    const auto config = parseNetworkConfig(m_registry->config().value_or(QByteArray()));
    if (m_publicKey.isEmpty() &&
        ((config && config->receives(Backend::WireGuard)) ||
         (m_assignment && m_assignment->config.receives(Backend::WireGuard)))) {
        QD_CO_TRY_ASSIGN(key, co_await m_host.wireGuardPublicKey());
        m_publicKey = *key;
    }
    co_return {};
}

LeaseHolder Overlay::holderFor(const NetworkConfig &config, const Uplink &uplink) const
{
    LeaseHolder holder = leaseHolderFor(config.backend, uplink.publicIp, m_setup.machineId);
    if (config.receives(Backend::WireGuard))
        holder.publicKey = m_publicKey;
    return holder;
}

/// Advances the lease, and updates the assignment from the registry.
void Overlay::followStore(const Uplink &uplink)
{
    QByteArray text = m_registry->config().value_or(QByteArray());
    auto config = parseNetworkConfig(text).and_then([&uplink](const NetworkConfig &parsed) {
        return checkUplink(parsed, uplink).map([&parsed] { return parsed; });
    });
    if (!config) {
        m_findings.errors.append(
            "Invalid " + m_registry->configKey() + ": " + config.error().text() +
            (m_assignment ? ". The previous configuration stays in use" : ""));
        if (!m_assignment)
            return;
        text = m_assignment->configText;
        config = m_assignment->config;
    }
    m_findings.warnings += config->warnings;
    const auto held = m_keeper->update(
        {*config, holderFor(*config, uplink), m_previousSubnet, {}, 0, m_options.renewMarginMs});
    if (!held)
        m_findings.errors.append(held.error().text());
    else if (const auto &subnet = *held)
        adopt(text, *config, *subnet);
    else
        m_findings.waitingFor = QStringLiteral("Leasing a subnet");
    if (!m_keeper->problem().isEmpty())
        m_findings.errors.append(m_keeper->problem());
    if (m_assignment)
        selectPeers(*m_assignment, uplink.publicIp);
}

void Overlay::adopt(const QByteArray &configText, const NetworkConfig &config, const Subnet &subnet)
{
    if (m_assignment && m_assignment->subnet != subnet) {
        record(
            Severity::Warning, "network.changed",
            "The node's subnet changed from " + m_assignment->subnet.text() + " to " +
                subnet.text());
    }
    m_assignment = Assignment{configText, config, subnet, {}};
    m_previousSubnet = subnet;
}

void Overlay::selectPeers(Assignment &assignment, Ipv4 publicIp)
{
    assignment.peers.clear();
    for (const Lease &lease : m_registry->leases()) {
        const QString reason = whyUnusable(lease, assignment, publicIp);
        if (reason.isEmpty())
            assignment.peers.append({lease.subnet, lease.holder});
        else if (lease.subnet != assignment.subnet && m_findings.notes.size() < kMaxPeerWarnings)
            m_findings.notes.append("Ignoring the lease " + lease.subnet.text() + ": " + reason);
    }
}

Task<> Overlay::applyAssignment(Plan plan)
{
    const LocalNetwork local = plan.local();
    Assignment guarded = plan.assignment;
    int outside = plan.uplink.index;
    if (plan.isOnMesh()) { // the guard trusts its device, and no source address
        guarded.peers.clear();
        auto finding = m_host.findUplink({}, {});
        const auto defaultRoute = co_await finding;
        outside = defaultRoute ? defaultRoute->index : 0;
    }
    const NodeTraffic traffic = nodeTrafficOf(plan, m_setup.directPorts);
    auto guarding = m_setup.guard.setOverlay(guarded, outside, traffic);
    QD_CO_TRY(co_await guarding);
    if (const QByteArray rules = firewallChanges({}, local); rules != m_firewallRules) {
        m_firewallRules.clear();
        const FirewallKeeper::Section section = [local] { return syncFirewall(local); };
        QD_CO_TRY(co_await m_setup.firewall.keep(kOverlaySection, section));
        m_firewallRules = rules;
    }
    QD_CO_TRY_ASSIGN(report, co_await m_host.apply(plan, m_options.subnetFile));
    // Events of a new device were ignored until now, so look at it once more.
    if (m_monitor->setInterfaces(plan.uplink.index, report->dataPath.device))
        schedule(kKernelDelayMs);
    m_setup.status.leasesNodeIp = traffic.address == traffic.publicIp &&
                                  formatIpv4(traffic.address) == m_setup.settings.nodeIp;
    m_applied = std::move(plan);
    noteReport(*report);
    QD_CO_TRY(co_await updateDocker());
    QStringList bridgeWarnings = report->bridgeWarnings;
    if (QFile::exists(m_setup.settings.stateDirectory + kUnmanagedDockerFile))
        bridgeWarnings.removeIf([](const QString &text) { return text.startsWith(u"docker0"); });
    // The first "ready" status must have these warnings, because join --start prints it.
    const qint64 graceMs = m_dockerSettledMs - m_setup.clock.monotonicMs();
    if (graceMs <= 0)
        m_findings.warnings += bridgeWarnings;
    else if (!bridgeWarnings.isEmpty())
        schedule(int(std::max<qint64>(graceMs, kKernelDelayMs)));
    co_return {};
}

Task<> Overlay::removeNetwork()
{
    m_keeper->release();
    if (m_setup.settings.overlay != u"on" && !m_setup.isRequired())
        setPending(false);
    if (m_assignment) {
        m_firewallRules.clear();
        ignore(co_await m_setup.firewall.forget(kOverlaySection));
        QD_CO_TRY_ASSIGN(report, co_await m_host.remove(m_options.subnetFile));
        auto guarding = m_setup.guard.setOverlay(std::nullopt, 0);
        QD_CO_TRY(co_await guarding);
        m_assignment.reset();
        m_applied.reset();
        noteReport(*report);
        setPending(false);
        record(
            Severity::Warning, "network.removed",
            "Removed the overlay network, because " + m_registry->configKey() + " was deleted");
    }
    co_return co_await updateDocker();
}

void Overlay::noteReport(const HostReport &report)
{
    m_peerErrors = report.dataPath.peerErrors;
    m_standbyError = report.dataPath.standbyError;
    if (!m_standbyError.isEmpty()) {
        m_findings.warnings.append(m_standbyError);
        schedule(kPassRetryMs);
    }
    m_needsDockerRestart = m_needsDockerRestart || report.dockerOptionsChanged;
    m_findings.warnings += report.warnings;
    if (report.readdressedBridges.contains(u"qd0")) {
        record(
            Severity::Warning, "network.changed",
            "Running native containers have addresses in the previous subnet. Restart them with "
            "qdctl container restart");
    }
}

Task<> Overlay::updateDocker()
{
    if (!m_needsDockerRestart)
        co_return {};
    const auto restarted =
        co_await restartRunningDocker(m_setup.engineSocket, m_setup.settings.runDirectory);
    if (!restarted) {
        m_findings.warnings.append(
            "Cannot restart Docker with its new options: " + restarted.error().text());
        schedule(kPassRetryMs);
        co_return {};
    }
    m_needsDockerRestart = false;
    if (*restarted) {
        m_dockerSettledMs = m_setup.clock.monotonicMs() + kDockerRestartGraceMs;
        record(
            Severity::Info, "network.changed",
            "Restarting Docker, because its network options changed");
    }
    co_return {};
}

void Overlay::setPending(bool isPending)
{
    m_isPending = isPending;
    m_units.setPending(isPending);
}

/// False only in a cluster that has no pod network, whose pods use node-local addresses.
bool Overlay::isNeeded() const
{
    return m_setup.isRequired() || m_isPending || m_assignment ||
           (m_registry && m_registry->config());
}

void Overlay::publishState()
{
    using State = OverlayNode::State;
    OverlayNode row;
    if (m_applied) {
        const Assignment &assignment = m_applied->assignment;
        row.network = assignment.config.network.text();
        row.subnet = assignment.subnet.text();
        const bool isOnMesh = m_applied->isOnMesh();
        row.backend = backendName(isOnMesh ? Backend::WireGuard : assignment.config.backend);
        row.device = isOnMesh ? api::kMeshDevice : assignment.config.device();
        row.publicIp = formatIpv4(m_applied->uplink.publicIp);
        row.mtu = m_applied->local().mtu;
        row.switching = assignment.config.isSwitching;
        if (row.switching)
            m_findings.notes.append("A switch is unfinished; qdctl network backend completes it");
        if (assignment.config.backend != Backend::Alloc)
            row.peers =
                qint32(std::max<qsizetype>(0, assignment.peers.size() - m_peerErrors.size()));
        for (const Subnet &subnet : m_peerErrors.keys().mid(0, kMaxPeerWarnings))
            m_findings.warnings.append(
                "No route to " + subnet.text() + ": " + m_peerErrors.value(subnet));
    }
    const auto &[errors, waitingFor, warnings, notes] = m_findings;
    row.state = !errors.isEmpty()      ? State::Failed
                : waitingFor.isEmpty() ? State::Ready
                                       : State::Waiting;
    QStringList messages = errors + QStringList{waitingFor} + warnings + notes;
    messages.removeAll(QString());
    row.message = messages.join(QStringLiteral(". "));

    for (const QString &problem : errors + warnings) {
        if (m_reportedProblems.contains(problem))
            continue;
        const bool isError = errors.contains(problem);
        record(
            isError ? Severity::Error : Severity::Warning,
            isError ? "network.failed" : "network.degraded", problem);
    }
    m_reportedProblems = errors + warnings;

    const bool isUsable = m_applied.has_value();
    if (isUsable)
        setPending(false);
    const bool isMissing = !isUsable && !m_isResuming && isNeeded();
    m_setup.status.setProblem(
        NodeStatus::Part::PodNetwork,
        isMissing ? "The pod network is not ready: " + row.message : QString());
    // A start of flanneld.service is complete only when a pass has used its options.
    if (isUsable && !m_needsReload && m_optionsError.isEmpty())
        m_units.setStatus(UnitLink::Status::Ready, "Subnet " + row.subnet + ". " + row.message);
    else
        m_units.setStatus(UnitLink::Status::Waiting, row.message);
    if (std::exchange(m_published, row) != row)
        m_publish(row);
}

void Overlay::record(Severity severity, const char *kind, const QString &message)
{
    if (severity == Severity::Info)
        qCInfo(lcNode).noquote() << "Overlay:" << message;
    else
        qCWarning(lcNode).noquote() << "Overlay:" << message;
    ClusterEvent event;
    event.severity = severity;
    event.kind = QLatin1String(kind);
    event.subject = QStringLiteral("overlay");
    event.message = message;
    m_setup.events.record(event);
}

Task<> Overlay::checkSwitch(api::NetworkSwitchCheck check)
{
    if (m_setup.status.mesh)
        co_return fail(code::conflict, "The pods use the mesh, which always encrypts");
    const QString uplink = m_applied ? m_applied->uplink.name : QString();
    if (check.tools)
        QD_CO_TRY(co_await m_host.checkWireGuard(check.kernel, uplink));
    if (!m_applied || m_published.state != OverlayNode::State::Ready)
        co_return fail(code::conflict, "The overlay is not ready: " + m_published.message);
    if (check.config.isEmpty())
        co_return {};
    const Assignment assignment = m_applied->assignment;
    const NodeTraffic traffic = nodeTrafficOf(*m_applied, m_setup.directPorts);
    const auto lease = m_registry->leaseOf(m_setup.machineId);
    if (assignment.configText != check.config.toUtf8() || !lease ||
        lease->holder != holderFor(assignment.config, m_applied->uplink))
        co_return fail(code::conflict, "The new configuration is not in effect yet");
    if (!check.probes && !m_standbyError.isEmpty())
        co_return fail(code::io, m_standbyError);
    if (check.handshakes)
        QD_CO_TRY(co_await m_host.checkHandshakes(assignment));
    if (check.probes)
        QD_CO_TRY(co_await probePeers(assignment));
    if (check.probes && assignment.config.tunnelsNodes())
        QD_CO_TRY(co_await probeNodeAddresses(traffic));
    co_return {};
}

Result<Ipv4> Overlay::probeSource() const
{
    if (!m_applied)
        return fail(code::unreachable, "The sender's overlay is not ready: " + m_published.message);
    if (m_applied->assignment.config.backend == Backend::Alloc)
        return fail(
            code::unsupported, QStringLiteral("The back end alloc does not forward packets"));
    return m_applied->assignment.subnet.address;
}

Result<Overlay::ProbeTarget> Overlay::probeTarget(const QString &nodeId) const
{
    if (!m_applied || !m_registry->isLoaded())
        return fail(code::unreachable, QStringLiteral("The sender has not reached the store yet"));
    const auto lease = m_registry->leaseOf(nodeId);
    if (!lease)
        return fail(code::notFound, QStringLiteral("The target has no subnet lease"));
    const Assignment &own = m_applied->assignment;
    QString reason = whyUnusable(*lease, own, m_applied->uplink.publicIp);
    if (reason.isEmpty())
        reason = m_peerErrors.value(lease->subnet);
    if (!reason.isEmpty())
        return fail(
            code::unreachable, "No route to the lease " + lease->subnet.text() + ": " + reason);
    if (m_applied->isOnMesh())
        return ProbeTarget{lease->subnet.address, "See qdctl mesh status"};
    const int port =
        own.config.backend == Backend::WireGuard ? own.config.listenPort : own.config.port;
    const QString traffic = own.config.backend == Backend::HostGateway
                                ? "packets for " + own.config.network.text()
                                : QStringLiteral("UDP port %1").arg(port);
    return ProbeTarget{
        lease->subnet.address, "Check that the node is up and that firewalls allow " + traffic +
                                   " between " + formatIpv4(m_applied->uplink.publicIp) + " and " +
                                   formatIpv4(lease->holder.publicIp)};
}

} // namespace qd::network
