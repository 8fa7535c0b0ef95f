// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/external_node.h"

#include "agent/node/client_tls.h"
#include "agent/node/setup/setup.h"
#include "shared/base/log.h"
#include "shared/net/security/pki_folder.h"

#include <QDir>
#include <QFile>

namespace qd::node {
namespace {

/// The services wait this long for the data, so that they usually start with it.
constexpr int kFirstLoadMs = 5'000;
constexpr int kCertificateCheckMs = 10'000;
constexpr int kResignMs = 1'000;
constexpr std::chrono::milliseconds kResignPoll{20};
/// The log in etcd is cut more often than a voter's, because a starting node reads all of it.
constexpr int kCheckpointsPerSnapshotCount = 5;

access::Roster rosterOf(const externalstore::NodeList &nodes)
{
    access::Roster roster;
    roster.removed = QSet<quint64>(nodes.removed.begin(), nodes.removed.end());
    for (const MemberInfo &member : nodes.members)
        roster.members.append({member.id, member.machineId, member.name, member.learner});
    return roster;
}

} // namespace

bool usesExternalEtcd(const Config &config)
{
    return !config.externalEtcd.isEmpty() || QFile::exists(config.paths.externalEtcd());
}

Task<NodeIdentity> initExternalCluster(Config config)
{
    const auto client = externalstore::EtcdClient::create(config.externalEtcd);
    if (!client)
        co_return fail(client.error());
    externalstore::Layout layout(**client, 0);
    const auto isEmpty = co_await layout.requireEmpty();
    if (!isEmpty) {
        const QString &why = isEmpty.error().code;
        const bool isAway = why == code::noLeader || why == code::unknownOutcome;
        co_return fail(Error(isEmpty.error()).as(isAway ? code::unreachable : why));
    }
    const auto saved = claimStateFolder(config.paths).and_then([&config] {
        return saveExternalEtcd(config.paths.externalEtcd(), config.externalEtcd);
    });
    co_return saved.and_then([&config] { return initCluster(config); });
}

ExternalNode::ExternalNode(Config config)
    : m_config(std::move(config))
{
    connect(&m_certificateTimer, &QTimer::timeout, this, &ExternalNode::renewCertificate);
}

ExternalNode::~ExternalNode()
{
    if (m_access)
        m_access->stop(); // it uses the services, which are destroyed first
}

Result<void> ExternalNode::enterStateDirectory()
{
    if (const auto known = loadIdentity(m_config.paths); !known)
        return fail(known.error());
    auto lock = StateLock::take(m_config.paths);
    auto identity = lock ? loadIdentity(m_config.paths) : fail(lock.error());
    if (!identity)
        return fail(identity.error());
    m_lock = std::move(*lock);
    m_identity = std::move(*identity);
    if (m_identity.removed)
        return fail(
            code::denied,
            QStringLiteral("this node was removed from the cluster \"%1\" and cannot rejoin as the "
                           "same member; delete the directory %2 and join with a new token")
                .arg(m_identity.clusterName, m_config.paths.state));
    MemberInfo &self = m_identity.self;
    if (!m_config.address.isEmpty())
        self.address = m_config.address;
    self.etcdAddress = etcdAddress(m_config, self.address);
    self.etcdPort = m_config.etcdPort;
    self.controlPort = m_config.controlPort;
    self.clientUrls = m_config.etcd.advertiseClient;
    return {};
}

/// Only once: an empty prefix later means that the data was lost, or that the prefix is wrong.
bool ExternalNode::mayCreateCluster() const
{
    return m_identity.founder && !m_identity.started && m_identity.founders.size() <= 1 &&
           QDir(m_config.paths.wal()).isEmpty(QDir::Files);
}

Result<ExternalEtcdOptions> ExternalNode::etcdOptions() const
{
    const QString path = m_config.paths.externalEtcd();
    if (m_config.etcd.forceNewCluster)
        return fail(
            code::badInput,
            QStringLiteral("--force-new-cluster does not apply to an external etcd"));
    if (QFile::exists(path))
        return loadExternalEtcd(path).map([this](const ExternalEtcdOptions &stored) {
            return overridden(stored, m_config.externalEtcd);
        });
    if (mayCreateCluster())
        return m_config.externalEtcd;
    return fail(
        code::conflict,
        QStringLiteral("%1 belongs to a cluster with the embedded store; remove the "
                       "--etcd-* settings, and use `qdctl store migrate`")
            .arg(m_config.paths.state));
}

Result<void> ExternalNode::start()
{
    const auto options = enterStateDirectory().and_then([this] { return etcdOptions(); });
    auto client = options.and_then(externalstore::EtcdClient::create);
    if (!client)
        return fail(client.error());
    m_client = std::move(*client);
    externalstore::ExternalStore::Setup setup{
        m_identity.cluster, m_identity.self.id,
        m_config.snapshotCount / kCheckpointsPerSnapshotCount};
    if (mayCreateCluster()) {
        const externalstore::NodeList nodes{{m_identity.self}, {}};
        const auto state = saveExternalEtcd(m_config.paths.externalEtcd(), *options).and_then([&] {
            return externalstore::initialState({}, {nodes.creation()}, m_clock.wallUs());
        });
        if (!state)
            return fail(state.error());
        setup.initialState = *state;
    }
    m_store = std::make_unique<externalstore::ExternalStore>(setup, *m_client, m_clock);
    m_nodes = std::make_unique<externalstore::NodeRecords>(m_identity, *m_store, *options);
    connect(m_nodes.get(), &externalstore::NodeRecords::removed, this, &ExternalNode::wasRemoved);
    connect(
        m_store.get(), &externalstore::ExternalStore::loadFinished, this,
        &ExternalNode::loadFinished);
    QTimer::singleShot(kFirstLoadMs, this, &ExternalNode::startServicesOnce);
    m_store->start();
    return {};
}

void ExternalNode::loadFinished(const std::optional<Error> &error)
{
    if (error && error->code == code::conflict && !m_store->isLoaded()) {
        m_hasTriedServices = true;
        return Q_EMIT failed(*error);
    }
    if (!error && (!m_identity.started || !m_hasTriedServices)) {
        m_identity.started = true;
        if (const auto saved = saveIdentity(m_config.paths, m_identity); !saved)
            qCWarning(lcNode).noquote() << saved.error().text();
    }
    startServicesOnce();
}

void ExternalNode::startServicesOnce()
{
    if (std::exchange(m_hasTriedServices, true))
        return;
    if (const auto started = startServices(); !started)
        return Q_EMIT failed(started.error());
    const MemberInfo &self = m_identity.self;
    qCInfo(lcNode).noquote() << "node" << self.name << self.machineId << "of cluster"
                             << m_identity.clusterName << "running at" << self.address
                             << "on the external etcd" << urlsOf(m_client->endpoints()).join(u',');
    Q_EMIT ready();
}

security::Subject ExternalNode::subject() const
{
    const MemberInfo &self = m_identity.self;
    return {
        {security::Identity::Kind::Node, self.machineId, security::Role::None, self.name},
        {self.address, self.name}};
}

Result<void> ExternalNode::startServices()
{
    const security::PkiFolder pki(m_config.paths.pki());
    if (const auto finished = pki.finishInstall(subject()); !finished)
        return fail(finished.error().during(QStringLiteral("Cannot install the new CA")));
    renewCertificate();
    const auto credentials = pki.node();
    const auto authority = credentials ? pki.authority() : fail(credentials.error());
    const auto tls =
        authority ? memberTls(m_config, m_identity.self, *authority) : fail(authority.error());
    if (!tls)
        return fail(tls.error());
    m_backend = std::make_unique<ExternalBackend>(
        m_identity, ExternalBackend::Core{*m_client, *m_store, *m_nodes, m_clock});
    m_network = std::make_unique<peer::Network>(
        *credentials, m_identity.cluster, m_identity.self.id, peer::Network::Receivers());
    m_services = std::make_unique<Services>(
        m_config, m_identity, *credentials, *authority, *tls, Services::Core{*m_backend, m_clock});
    connect(m_services.get(), &Services::restartAsked, this, &ExternalNode::restartAsked);
    const access::Service::Cluster cluster{
        *m_store,
        *m_network,
        m_clock,
        [this] { return rosterOf(m_nodes->list()); },
        [this] { return m_store->leader(); },
        false};
    m_access = std::make_unique<access::Service>(
        access::LocalCa::Setup{
            m_config.paths.pki(), m_identity.clusterName, subject(), m_identity.self.id},
        cluster);
    connect(
        m_nodes.get(), &externalstore::NodeRecords::changed, m_access.get(),
        &access::Service::membersChanged);
    if (const auto started = m_access->start(m_services->control()); !started)
        return started;
    rpc::serve(m_services->control().methods(), api::kNodeDemote, [](const auto &call) {
        call.reply(fail(
            code::unsupported, QStringLiteral("Nodes cannot be demoted on an external store.")));
    });
    m_certificateTimer.start(kCertificateCheckMs);
    return m_services->start(*m_access);
}

void ExternalNode::renewCertificate()
{
    const QDateTime now = QDateTime::currentDateTimeUtc();
    if (m_access) {
        const QSslCertificate &current = m_access->credentials().certificate;
        if (now >= current.effectiveDate() && !security::isRenewalDue(current, now))
            return;
    }
    auto renewed = security::PkiFolder(m_config.paths.pki()).renewIfDue(subject(), now);
    if (renewed && *renewed && m_access)
        renewed = m_access->reloadCertificate().map([] { return true; });
    if (!renewed)
        qCWarning(lcNode).noquote()
            << "cannot renew the node's certificate:" << renewed.error().text();
    // The certificate of --auto-tls is issued only at startup.
    else if (
        *renewed && m_access && m_config.etcd.clientTls.isAutomatic && m_services->mayRestart())
        Q_EMIT restartAsked();
}

void ExternalNode::wasRemoved()
{
    if (std::exchange(m_identity.removed, true))
        return;
    qCWarning(lcNode).noquote() << "this node was removed from the cluster"
                                << m_identity.clusterName << "- stopping its units and exiting";
    if (const auto saved = saveIdentity(m_config.paths, m_identity); !saved)
        qCWarning(lcNode).noquote() << saved.error().text();
    m_store->resign();
    if (m_services)
        m_services->fleet().leave([this] { Q_EMIT removed(); });
    else
        Q_EMIT removed();
}

Task<> ExternalNode::handOver()
{
    m_services->fleet().release();
    m_store->resign();
    const QDeadlineTimer deadline(kResignMs);
    while (!deadline.hasExpired() && (!m_store->isIdle() || m_services->fleet().mustStay()))
        co_await sleepFor(kResignPoll);
    co_return {};
}

void ExternalNode::stop(std::function<void()> done)
{
    m_hasTriedServices = true;
    if (!m_services)
        return done();
    handOver().spawn(this, [done = std::move(done)](const Result<void> &) { done(); });
}

} // namespace qd::node
