// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/external_node.h"

#include "agent/node/setup/setup.h"
#include "shared/base/invalid.h"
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
    QD_CO_TRY_ASSIGN(client, externalstore::EtcdClient::create(config.externalEtcd));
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
    : Node(std::move(config))
{
    connect(&m_certificateTimer, &QTimer::timeout, this, &ExternalNode::renewCertificate);
}

ExternalNode::~ExternalNode()
{
    destroyServices();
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
        return invalid(QStringLiteral("--force-new-cluster does not apply to an external etcd"));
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
    QD_TRY(enterStateDirectory());
    applyClientAddresses();
    QD_TRY_ASSIGN(options, etcdOptions());
    auto client = externalstore::EtcdClient::create(*options);
    QD_TRY(client);
    m_client = std::move(*client);
    externalstore::ExternalStore::Setup setup{
        m_identity.cluster, m_identity.self.id,
        m_config.snapshotCount / kCheckpointsPerSnapshotCount};
    if (mayCreateCluster()) {
        QD_TRY(encryption::KeyDirectory(m_config.paths.state).setNewCluster(true));
        const externalstore::NodeList nodes{{m_identity.self}, {}};
        const auto state = saveExternalEtcd(m_config.paths.externalEtcd(), *options).and_then([&] {
            return externalstore::initialState({}, {nodes.creation()}, m_clock.wallUs());
        });
        QD_TRY(state);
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
        persistIdentity();
    }
    startServicesOnce();
}

void ExternalNode::startServicesOnce()
{
    if (std::exchange(m_hasTriedServices, true))
        return;
    if (const auto started = startServices(); !started)
        return Q_EMIT failed(started.error());
    reportReady("on the external etcd " + urlsOf(m_client->endpoints()).join(u','));
}

Result<void> ExternalNode::startServices()
{
    QD_TRY(loadMemberCredentials());
    const encryption::EncryptedStore::Setup secrets{
        m_config.paths.state, m_identity.self.id, [this] { return m_store->purgeLog(); }};
    m_encrypted = std::make_unique<encryption::EncryptedStore>(secrets, *m_store, m_clock);
    m_backend = std::make_unique<ExternalBackend>(
        m_identity, ExternalBackend::Core{*m_client, *m_store, *m_encrypted, *m_nodes, m_clock});
    m_network = std::make_unique<peer::Network>(
        m_credentials, m_identity.cluster, m_identity.self.id, peer::Network::Receivers());
    const access::Service::Cluster cluster{
        *m_store,
        *m_network,
        m_clock,
        [this] { return rosterOf(m_nodes->list()); },
        [this] { return m_store->leader(); },
        [this](const QByteArray &keyPem) { return m_encrypted->useCa(keyPem); },
        false};
    QD_TRY(createMemberServices(cluster));
    connect(
        m_nodes.get(), &externalstore::NodeRecords::changed, m_access.get(),
        &access::Service::membersChanged);
    QD_TRY(m_access->start(m_services->control()));
    m_certificateTimer.start(kCertificateCheckMs);
    return m_services->start(m_access.get());
}

void ExternalNode::renewCertificate()
{
    const QDateTime now = QDateTime::currentDateTimeUtc();
    const QSslCertificate &current = m_access->credentials().certificate;
    const bool isDue = now < current.effectiveDate() || security::isRenewalDue(current, now);
    if (!isDue || !renewIfDue(now))
        return;
    if (const auto reloaded = m_access->reloadCertificate(); reloaded)
        restartForAutoTls();
    else
        qCWarning(lcNode).noquote()
            << "cannot renew the node's certificate:" << reloaded.error().text();
}

void ExternalNode::wasRemoved()
{
    if (std::exchange(m_identity.removed, true))
        return;
    persistIdentity();
    m_store->resign();
    leaveCluster();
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
