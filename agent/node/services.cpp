// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/services.h"

#include "agent/cluster/config/outside_addresses.h"
#include "agent/cluster/control/fixture.h"
#include "agent/cluster/control/store_v3.h"
#include "agent/fleet/leases/guard_process.h"
#include "agent/host/cloudconfig/node_facts.h"
#include "agent/host/enginelink/etcdctl_environment.h"
#include "agent/host/journal/journal_reader.h"
#include "agent/host/systemd/systemd1_backend.h"
#include "agent/node/etcd_tunnel.h"
#include "agent/node/features.h"
#include "agent/node/http_access.h"
#include "agent/node/workers/local_methods.h"
#include "agent/node/workload_features.h"
#include "agent/update/disk/boot_record.h"
#include "agent/update/lock/boot.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/units.h"

#include <QCoreApplication>
#include <QHostInfo>
#include <QThread>
#include <unistd.h>

namespace qd::node {

namespace {

/// Before the connections go with the agent.
constexpr int kLetAnswerGoMs = 100;

control::ControlService::Setup controlSetup(
    const Config &config, const NodeIdentity &identity, const security::Credentials &credentials,
    const std::optional<security::Authority> &authority)
{
    const MemberInfo &self = identity.self;
    control::ControlService::Setup setup{
        {idText(identity.cluster), identity.clusterName, self.machineId, self.name},
        self.address,
        self.controlPort,
        credentials,
        authority};
    // A restore looks for surviving workers outside the mesh.
    setup.listensOnAll = authority ? listensOnAllAddresses(config, self.address) : config.isOnMesh;
    return setup;
}

/// All of it, the system's own share too.
fleet::Resources capacityOfMachine()
{
    return {
        qint64(sysconf(_SC_PHYS_PAGES)) * sysconf(_SC_PAGE_SIZE),
        qint64(QThread::idealThreadCount()) * 1000};
}

/// Of whoever runs the units; empty: journald's, wherever it has put it.
QString journalFolder(const Config &config, const MemberInfo &self)
{
    if (!config.unitEngine.isEmpty())
        return {};
    return config.paths.journal() + QLatin1Char('/') + self.machineId;
}

/// By the entry with which a unit engine tells the end of a start.
bool hasEndedWell(const QString &journal, const QString &unit, const QString &run)
{
    JournalQuery query;
    query.units = QStringList{unit};
    query.invocationId = run;
    query.matches = QStringList{"JOB_TYPE=start", "JOB_RESULT=done"};
    query.lines = 1;
    const auto reader = JournalReader::open(journal, query);
    return reader && !(*reader)->read(1).isEmpty();
}

QMap<QString, QString> fleetMetadata(const Config &config, const QString &machineId)
{
    if (!config.metadata.isEmpty())
        return config.metadata;
    const auto metadata = cloudconfig::localNodeMetadata(machineId);
    if (!metadata)
        qCWarning(lcNode).noquote()
            << "Ignoring the fleet metadata of the user data:" << metadata.error().text();
    return metadata.value_or(config.metadata);
}

fleet::Service::Setup
fleetSetup(const Config &config, const MemberInfo &self, const Backend &backend)
{
    const auto ended = [folder =
                            journalFolder(config, self)](const QString &unit, const QString &run) {
        return hasEndedWell(folder, unit, run);
    };
    const QString release =
        update::loadBootRecord(config.paths.run).value_or(update::BootRecord()).version;
    const QString version = release.isEmpty() ? QStringLiteral(QD_VERSION) : release;
    return {
        self.machineId,
        self.address,
        fleetMetadata(config, self.machineId),
        version,
        config.presenceTtl,
        capacityOfMachine(),
        ended,
        config.paths.restored(),
        backend.isWorker(),
        backend.keepsWorkloadsWhenCutOff(),
        config.paths.run + QStringLiteral("/role-change")};
}

std::unique_ptr<fleet::UnitBackend> unitBackend(const Config &config, const MemberInfo &self)
{
    fleet::Systemd1Backend::Setup setup{engineSocket(config), config.paths.fleetUnits()};
    setup.environment = enginelink::etcdctlEnvironment(
        self.etcdAddress, self.etcdPort, config.etcd.listenClient.value(0).isHttps());
    return std::make_unique<fleet::Systemd1Backend>(setup);
}

std::unique_ptr<fleet::LeaseGuard> leaseGuard(const Config &config)
{
    return std::make_unique<fleet::GuardProcess>(fleet::GuardProcess::Setup{
        config.paths.fleetLeases(), QCoreApplication::applicationFilePath(), engineSocket(config)});
}

/// Called at every change in fleet, so the workers are read again only when their records change.
fleet::MachineNames namesOf(const control::WorkerDirectory &directory)
{
    return [&directory, listed = QList<control::Member>(),
            names = QMap<QString, QString>()]() mutable {
        const QList<control::Member> members = directory.members();
        if (members.isSharedWith(std::exchange(listed, members)))
            return names;
        std::map<QString, QString> byId;
        for (auto member = members.rbegin(); member != members.rend(); ++member)
            byId.emplace_hint(byId.begin(), member->nodeId, member->name); // workers are in order
        if (const QMap<QString, QString> current(std::move(byId)); current != names)
            names = current;
        return names;
    };
}

QStringList hostsOf(const Config &config, const MemberInfo &self)
{
    QStringList out = config.etcd.hosts + QStringList{self.name, QHostInfo::localHostName()};
    for (const Endpoint &endpoint : config.etcd.advertiseClient)
        out.append(endpoint.host);
    return out;
}

etcd::Service::Setup
etcdSetup(const Config &config, const MemberInfo &self, const std::optional<http::TlsContext> &tls)
{
    etcd::Service::Setup out{QHostAddress(self.etcdAddress), self.etcdPort};
    out.tls = tls;
    out.access = accessPolicy(config);
    out.hosts = hostsOf(config, self);
    out.oldPort = config.etcdOldPort;
    out.cors = config.etcd.cors;
    const QList<Endpoint> &all = config.etcd.listenClient;
    out.encrypted = !all.isEmpty() && all.first().isHttps();
    for (const Endpoint &endpoint : all.mid(1))
        out.further.append({QHostAddress(endpoint.host), endpoint.port, endpoint.isHttps()});
    for (const Endpoint &endpoint : config.etcd.listenMetrics)
        out.figures.append({QHostAddress(endpoint.host), endpoint.port, endpoint.isHttps()});
    return out;
}

/// Without TLS, as fleet has it: where etcd's API has it, fleet's stays on this machine.
fleet::v1::Server::Setup fleetServerSetup(const Config &config, const MemberInfo &self)
{
    const QList<Endpoint> &etcds = config.etcd.listenClient;
    const bool isOpen = etcds.isEmpty() || !etcds.first().isHttps();
    fleet::v1::Server::Setup out;
    out.address = isOpen ? QHostAddress(self.etcdAddress) : QHostAddress(QHostAddress::LocalHost);
    out.port = config.fleetPort;
    out.access = accessPolicy(config);
    out.socket = config.paths.fleetSocket();
    out.hosts = hostsOf(config, self);
    return out;
}

} // namespace

QString engineSocket(const Config &config)
{
    if (config.unitEngine.isEmpty())
        return config.paths.unitBus();
    return config.unitEngine == QLatin1String("systemd") ? QString() : config.unitEngine;
}

Services::Services(
    const Config &config, const NodeIdentity &identity, const security::Credentials &credentials,
    const std::optional<security::Authority> &authority, const std::optional<http::TlsContext> &tls,
    const Core &core)
    : m_config(config)
    , m_core(core)
    , m_startedUs(core.clock.wallUs())
    , m_self(identity.self)
    , m_control(
          controlSetup(config, identity, credentials, authority), core.backend.store(),
          core.backend.membership(), core.backend.raft(), core.clock)
    , m_events(
          {identity.self.machineId, identity.self.name, config.paths.state + "/log-queue",
           namesOf(m_control.membership()), core.backend.isWorker()},
          m_control.methods(), core.backend.store(), core.clock)
    , m_fleet(
          fleetSetup(config, identity.self, core.backend), core.backend.store(),
          unitBackend(config, identity.self), m_fleetClock, namesOf(m_control.membership()),
          leaseGuard(config))
    , m_power(m_fleet.backend())
    , m_rebooter(identity.self.machineId, {core.backend.store(), m_power, core.clock})
    , m_publicStore(core.backend.store())
    , m_etcd(
          etcdSetup(config, identity.self, tls), {m_publicStore, core.backend.store()},
          core.backend.clusterInfo(), core.backend.memberChanges())
    , m_fleetApi(
          QStringLiteral(QD_VERSION), m_fleet, core.backend.store(),
          [this] { return m_core.backend.clusterInfo().leader() != 0; })
    , m_fleetServer(fleetServerSetup(config, identity.self), m_fleetApi)
{
    const auto audit = [this](const http::Change &change) { m_events.audit(change); };
    m_etcd.setChangeObserver(audit);
    m_etcd.setKeyspace(core.backend.kv());
    m_fleetServer.setChangeObserver(audit);
    m_fleetApi.setGuard([this] { return m_etcd.asksForPassword(); });
    m_control.setFleetFacts([this](qd::Node &node) {
        node.unitCount = m_fleet.unitCount(node.id);
        node.cordon = m_fleet.state().cordonOf(node.id);
    });
}

Services::~Services()
{
    while (!m_features.empty()) // before the services that they use, and in reverse order
        m_features.pop_back();
    m_core.backend.detach();
}

Result<void> Services::start(access::Service *access)
{
    m_core.backend.attach(m_control, m_etcd);
    m_features = startFeatures(
        {m_control.methods(), m_core.backend.store(), m_control.links(), m_core.clock,
         m_self.machineId, journalFolder(m_config, m_self), engineSocket(m_config), m_events,
         m_self.name, m_control.membership(), workloadSettings(m_config, m_self.address),
         m_core.backend.isWorker()},
        {m_fleet, m_fleetApi, m_rebooter, access, m_config, m_self.address,
         [this](const http::Change &change) { m_events.audit(change); }, m_control.membership(),
         m_etcd, [this] { return m_core.backend.saveStore(); }, [this] { return restartSoon(); }});
    if (m_core.backend.isWorker())
        m_control.methods().setGuard(workers::checkServedByWorker);
    m_events.start();
    addAgentMethods();
    control::addKvMethods(m_control.methods(), m_core.backend.kv());
    watchBoot();
    if (const auto used = useFixture(); !used)
        return used;
    if (const auto started = m_control.start(); !started)
        return started;
    m_fleet.start();
    if (auto heard = m_core.backend.heard())
        m_fleet.setHeard(std::move(heard));
    if (m_core.backend.isWorker())
        return {};
    m_features.push_back(serveEtcdTunnels(m_control.methods(), m_etcd));
    if (const auto started = m_etcd.start(); !started)
        return started;
    startFleetServer();
    return startDiscovery();
}

/// A machine on which fleetd itself still runs keeps that.
void Services::startFleetServer()
{
    if (m_config.fleetPort == 0)
        return;
    if (const auto started = m_fleetServer.start(); !started)
        qCWarning(lcNode).noquote() << "cannot serve the fleet API:" << started.error().text();
}

void Services::addAgentMethods()
{
    const QStringList warnings = m_core.backend.isWorker()
                                     ? QStringList()
                                     : accessWarnings(m_config, m_self.etcdAddress, true);
    for (const QString &warning : warnings)
        qCWarning(lcSecurity).noquote() << warning;
    rpc::serve(m_control.methods(), api::kAgentAbout, [this, warnings](const auto &call) {
        call.reply(api::AgentInfo{
            m_self.machineId, m_startedUs / 1000, QStringLiteral(QD_VERSION), warnings});
    });
    rpc::serve(m_control.methods(), api::kAgentRestart, [this](const auto &call) {
        if (const auto may = restartSoon(); !may)
            return call.reply(may);
        qCInfo(lcNode).noquote() << "restarting: requested by" << call.caller().text();
        call.reply({});
    });
}

Result<void> Services::restartSoon()
{
    QD_TRY(mayRestart());
    QTimer::singleShot(kLetAnswerGoMs, this, &Services::restartAsked);
    return {};
}

/// What would be forgotten.
Result<void> Services::mayRestart() const
{
    if (m_rebooter.isWaiting())
        return fail(
            code::conflict,
            QStringLiteral("this node holds the reboot lock and is waiting to reboot"));
    return {};
}

/// The machine is up again when its unit engine is there and the store takes the slot back.
void Services::watchBoot()
{
    if (!isNewBoot(m_config.paths))
        return;
    m_rebooter.beginBoot();
    const auto up = [this](bool isUp) {
        if (isUp)
            m_rebooter.releaseAfterBoot();
    };
    connect(&m_fleet.backend(), &fleet::UnitBackend::connectionChanged, this, up);
    connect(&m_rebooter, &update::Rebooter::released, this, [this] {
        if (const auto noted = noteBoot(m_config.paths); !noted)
            qCWarning(lcNode).noquote() << noted.error().text();
        disconnect(&m_fleet.backend(), &fleet::UnitBackend::connectionChanged, this, nullptr);
    });
}

Result<void> Services::startDiscovery()
{
    if (m_config.discoveryPort == 0)
        return {};
    m_tokens = std::make_unique<etcd::TokenPages>(
        etcd::TokenPages::Setup{
            QHostAddress(m_self.etcdAddress), m_config.discoveryPort, m_config.discoveryBase},
        m_publicStore,
        [this](const http::Request &request, QByteArrayView key, const http::Answer &answer) {
            m_etcd.keys(request, key, answer);
        });
    return m_tokens->start();
}

Result<void> Services::useFixture()
{
    if (m_config.fixture.isEmpty())
        return {};
    const auto source = control::FixtureSource::parse(m_config.fixture);
    if (!source)
        return fail(source.error());
    m_fixture = std::make_unique<rpc::Collection<Unit>>(&Unit::name);
    source->fill(*m_fixture);
    rpc::serve(m_control.methods(), api::kUnits, *m_fixture);
    return {};
}

} // namespace qd::node
