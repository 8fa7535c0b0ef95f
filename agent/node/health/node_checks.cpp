// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/node_checks.h"

#include "agent/host/systemd/systemd1_wire.h"
#include "agent/network/overlay/driver/ping.h"
#include "agent/network/overlay/engine/network_config.h"
#include "agent/node/health/dns_probe.h"
#include "agent/node/health/engine/node_rules.h"
#include "shared/async/request_queue.h"
#include "shared/base/build_version.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/pod.h"
#include "shared/protocol/api/methods/mesh.h"
#include "shared/protocol/api/methods/metrics.h"
#include "shared/protocol/api/methods/network.h"
#include "shared/protocol/api/methods/reboots.h"
#include "shared/protocol/api/methods/updates.h"
#include "shared/protocol/health/wording.h"

#include <QDBusVariant>

namespace qd::health {
namespace {

constexpr int kEngineCallMs = 3'000;
constexpr qint64 kMaxResultAgeMs = 10'000;
constexpr qint64 kMaxSampleAgeMs = 60'000;
constexpr int kMaxProbeBytes = 9000;
/// One pod's own firewall rules must not look like a fault of the node.
constexpr qsizetype kMaxProbedPods = 3;
/// The cluster DNS address follows that of the API's Service by this much.
constexpr network::Ipv4 kDnsAddressOffset = 9;

QDateTime startOf(const Setup &setup)
{
    const qint64 uptimeMs = setup.agent.clock.monotonicMs() - setup.startedMs;
    return QDateTime::fromMSecsSinceEpoch(setup.kubernetes.nowMs() - uptimeMs, Qt::UTC);
}

/// Invalid once the agent has had the time to start its network and its pods.
QDateTime recentStart(const Setup &setup)
{
    constexpr qint64 kStartupMs = 60'000;
    const qint64 uptimeMs = setup.agent.clock.monotonicMs() - setup.startedMs;
    return uptimeMs < kStartupMs ? startOf(setup) : QDateTime();
}

/// What a firewall must let through.
QString overlayTraffic(const store::StoreClient &store, const OverlayNode &overlay)
{
    if (overlay.device == api::kMeshDevice)
        return QStringLiteral("UDP port %1, or traffic on ").arg(api::kMeshPort) + overlay.device;
    const auto stored = store.getLocal({.key = QStringLiteral("/coreos.com/network/config")});
    const auto config = network::parseNetworkConfig(stored ? stored->node.value : QByteArray());
    if (config && config->backend == network::Backend::WireGuard)
        return QStringLiteral("UDP port %1").arg(config->listenPort);
    return config && config->port != 0 ? QStringLiteral("UDP port %1").arg(config->port)
                                       : "traffic for " + overlay.network;
}

Task<Problems> checkOperations(const Setup &setup, Subject node)
{
    Problems problems = setup.operations.problems();
    if (RequestQueue::ofThread().isShedding())
        problems.append(problemOf(
            "node.overloaded", Severity::Warning, node,
            QStringLiteral("It receives more API requests than it can serve, and refuses some")));
    const QString cause = setup.pods ? setup.pods->logFileError() : QString();
    if (cause.isEmpty())
        co_return problems;
    // Log forwarding reports under the same ID.
    const HealthProblem files = problemOf("logs.export", Severity::Warning, node, cause);
    const auto same = std::ranges::find(problems, files.id, &HealthProblem::id);
    if (same == problems.end())
        problems.append(files);
    else
        same->cause = joinFacts({same->cause, cause});
    co_return problems;
}

} // namespace

NodeChecks::NodeChecks(const Setup &setup, std::function<void()> onComplete)
    : m_setup(setup)
    , m_onComplete(std::move(onComplete))
    , m_self(Subject::ofNode(setup.agent.machineId, setup.agent.nodeName))
    , m_runningSince(startOf(setup))
    , m_usage(setup.agent.methods, api::kLocalUsage)
    , m_update(setup.agent.methods, api::kNodeUpdate)
    , m_reboot(setup.agent.methods, api::kRebootProgress)
    , m_overlay(setup.agent.methods, api::kNodeOverlay)
    , m_leases(setup.agent.methods, api::kSubnetLeases)
    , m_meshLinks(setup.agent.methods, api::kNodeMeshLinks)
    , m_engine(
          {.socket = setup.agent.engineSocket, .callMs = kEngineCallMs},
          systemd::Client::Subscription::JobResults)
    , m_checks{
          {"usage", [this] { return checkUsage(); }, 2'000},
          {"update", [this] { return checkUpdate(); }, 2'000},
          {"units", [this] { return checkUnits(); }, 2'000},
          {"limits", [this] { return checkLimits(); }, 2'000},
          {"versions", [this] { return checkVersions(); }, 2'000},
          {"network", [this] { return checkNetworkStatus(); }, 1'000},
          {"overlay", [this] { return checkOverlay(); }, 1'000},
          {"operations", [this] { return checkOperations(m_setup, m_self); }, 1'000},
          {"dns", [this] { return checkDns(); }, 2'000}}
{
    for (Check &check : m_checks)
        repeat(check).spawn(&m_tasks, ignore); // it never ends
}

Task<> NodeChecks::repeat(Check &check)
{
    co_await yield();
    for (;;) {
        auto running = check.run();
        const auto found = co_await running;
        check.problems = found.value_or(Problems());
        if (!found)
            check.problems->append(
                failedCheck(check.name, m_self.name + ": " + found.error().text()));
        check.finishedMs = m_setup.agent.clock.monotonicMs();
        if (m_onComplete && report())
            std::exchange(m_onComplete, {})();
        co_await sleepFor(std::chrono::milliseconds(check.pauseMs));
    }
}

std::optional<api::NodeHealth> NodeChecks::report() const
{
    api::NodeHealth health{{m_network}, {}};
    health.nodes.first().node = m_self.node;
    health.nodes.first().started = recentStart(m_setup);
    health.nodes.first().version = runningVersion();
    health.nodes.first().runningSince = m_runningSince;
    health.nodes.first().reboot = m_reboot.rows().value(m_self.node);
    if (const NodeUpdate update = m_update.rows().value(m_self.node);
        update.state == NodeUpdate::State::RolledBack && update.server.isEmpty())
        health.nodes.first().rolledBackVersion = update.newVersion;
    for (const Check &check : m_checks) {
        if (!check.problems)
            return std::nullopt;
        health.problems += *check.problems;
        if (m_setup.agent.clock.monotonicMs() - check.finishedMs > kMaxResultAgeMs)
            health.problems.append(failedCheck(
                check.name, QStringLiteral("%1: the check of %2 has not finished")
                                .arg(m_self.name, QLatin1String(check.name))));
    }
    for (HealthProblem &problem : health.problems)
        problem = reportedBy(problem, m_self.node, m_self.nodeName);
    return health;
}

Task<Problems> NodeChecks::checkUsage()
{
    QD_CO_TRY(co_await m_usage.refresh());
    const NodeUsage usage = m_usage.rows().value(m_self.node);
    if (usage.diskCapacityBytes <= 0 ||
        m_setup.kubernetes.nowMs() - usage.time.toMSecsSinceEpoch() > kMaxSampleAgeMs)
        co_return fail(code::notFound, QStringLiteral("There is no recent sample of the disk"));
    co_return usageProblems(usage);
}

Task<Problems> NodeChecks::checkUpdate()
{
    QD_CO_TRY(co_await m_update.refresh());
    QD_CO_TRY(co_await m_reboot.refresh());
    co_return updateProblems(m_update.rows().value(m_self.node));
}

Task<Problems> NodeChecks::checkUnits()
{
    if (!m_engine.isOpen() && !m_engine.open())
        co_return Problems{
            problemOf("node.engine", Severity::Error, m_self, m_engine.connectError())};
    auto listing = fromCallback<QVariantList>([this](const auto &done) {
        m_engine.manager("ListUnitsFiltered", {QStringList{QStringLiteral("failed")}}, done);
    });
    const auto listed = co_await listing;
    if (!listed)
        co_return fail(listed.error().during(QStringLiteral("Cannot list the failed units")));
    auto units = qdbus_cast<QList<fleet::UnitListRow>>(listed->value(0));
    units.removeIf([](const fleet::UnitListRow &unit) { return unit.load == u"not-found"; });
    std::ranges::sort(units, {}, &fleet::UnitListRow::name);
    Problems problems;
    if (const qsizetype more = units.size() - kMaxListedUnits; more > 0) {
        problems.append(unlistedProblems("unit.local", Severity::Error, int(more)));
        units.resize(kMaxListedUnits);
    }
    for (const fleet::UnitListRow &unit : std::as_const(units)) {
        auto asking = whyFailed(unit.path.path());
        const auto cause = co_await asking;
        const Subject subject{unit.name, unit.name, m_self.node, m_self.nodeName};
        problems.append(problemOf(
            "unit.local", Severity::Error, subject, cause ? *cause : cause.error().text()));
    }
    co_return problems;
}

Task<QString> NodeChecks::whyFailed(QString path)
{
    auto asking =
        fromCallback<QVariantMap>([&](const auto &done) { m_engine.properties(path, {}, done); });
    QD_CO_TRY_ASSIGN(properties, co_await asking);
    const QString result = properties->value(QStringLiteral("Result")).toString();
    const int status = properties->value(QStringLiteral("ExecMainStatus")).toInt();
    if (status != 0 && result == u"exit-code")
        co_return unitExitText(status);
    if (status != 0 && (result == u"signal" || result == u"core-dump"))
        co_return QStringLiteral("Killed by signal %1").arg(status);
    co_return QString("Result: " + result);
}

Task<Problems> NodeChecks::checkLimits()
{
    QMultiMap<QString, QString> workloads;
    for (const containers::Runtime *runtime : m_setup.runtimes)
        workloads += runtime->unenforcedLimits();

    if (m_engine.isOpen() || m_engine.open()) { // otherwise checkUnits() reports it
        auto listing = fromCallback<QVariantList>(
            [this](const auto &done) { m_engine.manager("ListUnenforcedSettings", {}, done); });
        const auto listed = co_await listing;
        // Neither systemd nor the previous release's engine has the method.
        if (!listed && !systemd::errorName(listed.error()).endsWith(u".UnknownMethod"))
            co_return fail(listed.error().during("Cannot list the units' limits"));
        for (const QString &row : listed.value_or(QVariantList()).value(0).toStringList()) {
            // The units of containers and pods would repeat what the runtime has reported.
            const QString unit = row.section(u' ', 0, 0);
            if (!matchesWhole(unit, R"(container-.+-[0-9a-f]{8}\.service|kubepods.*\.slice)"))
                workloads.insert(row.section(u' ', 1), unit);
        }
    }
    co_return limitProblems(workloads, m_self);
}

Task<Problems> NodeChecks::checkVersions()
{
    api::NodeVersions versions{.agent = runningVersion(), .installed = installedVersion()};
    if (m_engine.isOpen() || m_engine.open()) { // otherwise checkUnits() reports it
        auto asking = fromCallback<QVariantList>(
            [this](const auto &done) { m_engine.managerProperty("Version", done); });
        const auto reply = co_await asking;
        if (!reply)
            co_return fail(reply.error().during("Cannot read the unit engine's version"));
        // "252 (quarterdeck 0.1.0)"; systemd's own version gives the empty string.
        const QString text = reply->value(0).value<QDBusVariant>().variant().toString();
        versions.unitEngine = text.section("(quarterdeck ", 1).section(u')', 0, 0);
    }
    co_return versionProblems(versions, m_self);
}

Task<Problems> NodeChecks::checkNetworkStatus()
{
    const network::NodeStatus &status = *m_setup.kubernetes.networkStatus;
    Problems problems = networkProblems(status, m_self);
    // With a running overlay, checkOverlay() reports the same cause as an error.
    const QString notReady = status.problem(network::NodeStatus::Part::PodNetwork);
    if (m_setup.agent.workloads.overlay == u"off" && !notReady.isEmpty())
        problems.append(problemOf(
            "overlay.warning", Severity::Warning, m_self, "It takes no pods. " + notReady));
    QD_CO_TRY(co_await m_meshLinks.refresh());
    for (const MeshLink &link : m_meshLinks.rows()) {
        const Subject subject{
            link.id, link.nodeName + " → " + link.peerName, link.node, link.nodeName};
        if (!link.message.isEmpty())
            problems.append(problemOf("mesh.link", Severity::Error, subject, link.message));
    }
    co_return problems;
}

Task<Problems> NodeChecks::checkOverlay()
{
    QD_CO_TRY(co_await m_overlay.refresh());
    const OverlayNode overlay = m_overlay.rows().value(m_self.node);
    const control::WorkloadSettings &settings = m_setup.agent.workloads;
    m_network.needsPodNetwork = settings.unavailable.isEmpty() && settings.overlay != u"off";
    m_network.hasPodNetwork = overlay.state != OverlayNode::State::Off;
    Problems problems;
    if (overlay.state != OverlayNode::State::Ready) {
        m_network.subnet.clear();
        m_network.unreachable.clear();
        if (overlay.state == OverlayNode::State::Waiting && recentStart(m_setup).isValid())
            problems.append(failedCheck("startup", m_self.name + ": " + overlay.message));
        else if (m_network.hasPodNetwork)
            problems.append(problemOf("overlay.down", Severity::Error, m_self, overlay.message));
        co_return problems;
    }
    m_network.subnet = overlay.subnet;
    if (overlay.switching)
        problems.append(
            problemOf("overlay.unencrypted", Severity::Warning, m_self, overlay.message));
    else if (!overlay.message.isEmpty())
        problems.append(problemOf("overlay.warning", Severity::Warning, m_self, overlay.message));
    if (overlay.backend == network::backendName(network::Backend::Alloc)) // it forwards nothing
        co_return problems;
    auto probing = probeOverlay(overlay);
    QD_CO_TRY_ASSIGN(found, co_await probing);
    co_return problems + *found;
}

Task<Problems> NodeChecks::probeOverlay(OverlayNode overlay)
{
    QD_CO_TRY(co_await m_leases.refresh());
    const auto addressOf = [](const QString &subnet) {
        return network::parseSubnet(subnet).value_or(network::Subnet()).address;
    };
    const QStringList subnets = neighboursOf(overlay.subnet, m_leases.rows().keys());
    QList<network::Ipv4> targets;
    for (const QString &subnet : subnets)
        targets.append(addressOf(subnet));
    // Each target gets a full-size probe and a small one.
    const int bytes = std::min(overlay.mtu, kMaxProbeBytes);
    auto pinging = network::ping(
        addressOf(overlay.subnet), targets + targets, QList<int>(targets.size(), bytes));
    const auto results = co_await pinging;
    m_network.unreachable.clear();
    m_network.probeError.clear();
    QD_CO_TRY(results);
    QStringList narrow;
    for (qsizetype i = 0; i < subnets.size(); ++i) {
        if (results->at(i))
            continue;
        const auto &small = results->at(subnets.size() + i);
        if (small) {
            const QString name = m_leases.rows().value(subnets.at(i)).nodeName;
            narrow.append(name.isEmpty() ? subnets.at(i) : name);
            continue;
        }
        const Error &error = small.error();
        m_network.unreachable.append(subnets.at(i));
        m_network.probeError = error.code == code::deadline
                                   ? "Probes get no reply; a firewall may be dropping " +
                                         overlayTraffic(m_setup.agent.store, overlay)
                                   : "Cannot send probes: " + error.text();
    }
    if (narrow.isEmpty())
        co_return Problems();
    const QString cause = QStringLiteral("Packets of %1 bytes do not return from %2, but small "
                                         "ones do. qdctl doctor finds the size that passes")
                              .arg(QString::number(bytes), narrow.join(u", "));
    co_return Problems{problemOf("overlay.mtu", Severity::Error, m_self, cause)};
}

/// The network namespaces of some running pods that use the cluster DNS, by the pods' UIDs.
QMap<QString, QString> NodeChecks::podNetworks() const
{
    QMap<QString, QString> paths;
    const kube::Context &kubernetes = m_setup.kubernetes;
    for (const kube::ObjectPtr &pod : kubernetes.state().podsOnNode(kubernetes.nodeName)) {
        if (!m_setup.pods || paths.size() == kMaxProbedPods)
            break;
        if (pod->deleting || kube::stringAt(pod->json, "status.phase") != u"Running" ||
            !kube::stringAt(pod->json, "spec.dnsPolicy").startsWith(u"ClusterFirst"))
            continue;
        if (const auto path = m_setup.pods->networkNamespace(pod->uid); path && !path->isEmpty())
            paths.insert(pod->uid, *path);
    }
    return paths;
}

Task<Problems> NodeChecks::checkDns()
{
    const QMap<QString, QString> networks = podNetworks();
    const kube::ObjectPtr api =
        m_setup.kubernetes.state().find({kube::Kind::Service, "default", "kubernetes"});
    const auto apiAddress =
        network::parseIpv4(api ? kube::stringAt(api->json, "spec.clusterIP") : QString());
    if (networks.isEmpty() || !apiAddress)
        co_return Problems();
    const network::Ipv4 server = *apiAddress + kDnsAddressOffset;
    auto probing = probeDns(networks.values(), server);
    const auto resolved = co_await probing;
    if (resolved || podNetworks() != networks) // the pods may have ended meanwhile
        co_return Problems();
    if (resolved.error().code != code::unreachable)
        co_return fail(resolved.error());
    const QString cause = QStringLiteral("A pod's query to %1, which port 753 serves, failed: %2")
                              .arg(network::formatIpv4(server), resolved.error().text());
    co_return Problems{problemOf("dns.unreachable", Severity::Error, m_self, cause)};
}

} // namespace qd::health
