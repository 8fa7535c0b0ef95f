// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/worker_node.h"

#include "agent/node/worker_backend.h"
#include "shared/base/log.h"
#include "shared/net/security/pki_folder.h"
#include "shared/net/security/verify.h"

#include <QDir>

namespace qd::node {
namespace {

constexpr int kFollowRetryMs = 2'000;
constexpr int kRenewCallMs = 10'000;
/// Lets the response to worker.becomeVoter leave before the restart.
constexpr int kPromotionReplyMs = 100;

/// How long a worker waits for a change before it checks its certificate again.
int followLimitMs(const QSslCertificate &certificate)
{
    const qint64 lifeSeconds = certificate.effectiveDate().secsTo(certificate.expiryDate());
    return int(std::clamp<qint64>(lifeSeconds, 1'000, 600'000)); // at most a thousandth of it
}

} // namespace

WorkerNode::WorkerNode(Config config)
    : Node(std::move(config))
    , m_etcd(std::make_unique<EtcdTunnelListener>([this] { return m_store->connection(); }))
{
}

WorkerNode::~WorkerNode()
{
    m_following.cancel();
    if (m_store)
        m_store->disconnect(this);
    m_promotion.reset();
    m_etcd.reset();
    destroyServices();
}

Result<void> WorkerNode::start()
{
    if (m_config.etcd.proxy == EtcdOptions::Proxy::ReadOnly)
        return fail(code::badInput, QStringLiteral("a worker does not support --proxy readonly"));
    QD_TRY(loadState());
    m_store = std::make_unique<workers::RemoteStore>(m_worker.machineId, m_clock);
    m_backend = makeWorkerBackend(m_worker, m_config.controlPort, *m_store);
    QD_TRY(loadCredentials());
    QD_TRY(startServices());
    QD_TRY(listenForEtcd());
    connect(m_store.get(), &workers::RemoteStore::connected, this, &WorkerNode::followVoters);
    connect(m_store.get(), &workers::RemoteStore::refused, this, &WorkerNode::handleRefusal);
    connect(
        m_store.get(), &workers::RemoteStore::connected, this, [this] { m_search.setLost(false); });
    connect(m_store.get(), &workers::RemoteStore::refused, this, [this] {
        m_search.setLost(true);
        checkAddress();
    });
    m_store->setVoters(m_backend->membership().members());
    m_store->start();
    reportReady(QStringLiteral("as a worker"));
    return {};
}

Result<void> WorkerNode::loadState()
{
    QD_TRY(lockStateDirectory());
    auto identity = loadWorkerIdentity(m_config.paths);
    QD_TRY(identity);
    m_worker = std::move(*identity);
    if (m_worker.removed)
        return fail(
            code::denied,
            QStringLiteral("this worker was removed from the cluster \"%1\"; run `quarterdeckd "
                           "reset --keep-volumes`, or delete the directory %2, and join again")
                .arg(m_worker.clusterName, m_config.paths.state));
    const QString address = QHostAddress(m_config.address).toString();
    if (!address.isEmpty() && std::exchange(m_worker.address, address) != address)
        saveWorker();
    return discardVoterState(m_config.paths);
}

void WorkerNode::saveWorker() const
{
    if (const auto saved = saveWorkerIdentity(m_config.paths, m_worker); !saved)
        qCWarning(lcNode).noquote() << saved.error().text();
}

Result<void> WorkerNode::loadCredentials()
{
    auto credentials = security::PkiFolder(m_config.paths.worker()).node();
    QD_TRY(credentials);
    m_credentials = std::move(*credentials);
    m_caId = security::keyId(m_credentials.authority);
    m_store->setCredentials(m_credentials);
    if (m_services) // open connections stay open, as between voters
        m_services->control().setCredentials(m_credentials);
    return {};
}

Result<void> WorkerNode::startServices()
{
    m_identity.cluster = idFromText(m_worker.clusterId);
    m_identity.clusterName = m_worker.clusterName;
    // From here on, also for a promotion, the stored identity overrides the defaults.
    m_config.machineId = m_worker.machineId;
    m_config.name = m_worker.name;
    m_config.address = m_worker.address;
    m_identity.self = thisMachine(m_config).value_or(MemberInfo());
    createServices(std::nullopt, std::nullopt);
    control::ControlService &control = m_services->control();
    control.server().setGate(*this);
    rpc::serve(control.methods(), api::kWorkerBecomeVoter, this, &WorkerNode::becomeVoter);
    return m_services->start(nullptr);
}

Result<void> WorkerNode::listenForEtcd()
{
    for (const Endpoint &url : std::as_const(m_config.etcd.listenClient)) {
        QD_TRY(m_etcd->listen({QHostAddress(url.host), url.port, url.isHttps()}));
    }
    if (!m_config.etcd.listenClient.isEmpty())
        return {};
    const QHostAddress address(etcdAddress(m_config, m_worker.address));
    if (m_config.etcdOldPort != 0) {
        if (const auto old = m_etcd->listen({address, m_config.etcdOldPort}); !old)
            qCWarning(lcNode).noquote() << old.error().text();
    }
    return m_etcd->listen({address, m_config.etcdPort});
}

Result<security::Peer> WorkerNode::identify(const QList<QSslCertificate> &chain) const
{
    return security::identify(chain, m_credentials.authority);
}

/// A worker does not know which consoles were revoked, so it admits none.
Result<void> WorkerNode::check(const security::Peer &peer) const
{
    if (peer.identity.kind == security::Identity::Kind::Node &&
        std::ranges::count(m_worker.voters, peer.identity.nodeId, &api::Voter::machineId) > 0)
        return {};
    return fail(
        code::denied, QStringLiteral("%1 is a worker and accepts only voters.").arg(m_worker.name));
}

Task<QCborMap> WorkerNode::callVoter(QString method, QCborMap params, int deadlineMs)
{
    auto calling = fromCallback<QCborMap>([&](const auto &done) {
        if (const auto voter = m_store->connection())
            voter->call(method, params, deadlineMs, done);
        else
            done(fail(code::unreachable, QStringLiteral("No voter is connected")));
    });
    co_return co_await calling;
}

void WorkerNode::followVoters()
{
    m_following.cancel();
    m_followTimer.stop();
    if (!m_store->isConnected() || m_promotion)
        return;
    // A restored cluster has adopted this worker. Its store is behind what this process has seen.
    if (const QString id = m_store->clusterId(); !id.isEmpty() && id != m_worker.clusterId) {
        qCInfo(lcNode).noquote() << "the cluster now has the ID" << id;
        m_worker.clusterId = id;
        if (saveWorkerIdentity(m_config.paths, m_worker) && m_services->mayRestart())
            QTimer::singleShot(0, this, &WorkerNode::restartAsked);
    }
    m_following = followOnce().spawn(this, [this](const Result<void> &followed) {
        const QString error = followed ? QString() : followed.error().text();
        const bool isLost = !followed && followed.error().code == code::unknownOutcome;
        if (!followed && !isLost && std::exchange(m_lastError, error) != error)
            qCWarning(lcNode).noquote() << "cannot report to the voters:" << error;
        m_followTimer.start(followed ? 0 : kFollowRetryMs);
    });
}

/// Renews the certificate if needed, reports to the voter, and waits for a change of voters or CA.
Task<> WorkerNode::followOnce()
{
    const QDateTime now = QDateTime::currentDateTimeUtc();
    Result<void> renewed;
    if ((!m_clusterCa.isEmpty() && m_clusterCa != m_caId) ||
        security::isRenewalDue(m_credentials.certificate, now))
        renewed = co_await renewCertificate();
    api::WorkerReport report;
    report.known.ca = m_caId;
    // Without known voters the response comes at once, even if the report is rejected.
    if (!std::exchange(m_followFailed, false) && renewed)
        report.known.voters = m_worker.voters;
    report.address = m_worker.address;
    report.controlPort = m_config.controlPort;
    report.expiry = m_credentials.certificate.expiryDate().toSecsSinceEpoch();
    const auto answer = co_await callVoter(
        api::kWorkerFollow.name, api::toMap(report), followLimitMs(m_credentials.certificate));
    if (!answer && answer.error().code == code::deadline)
        co_return {};
    const auto set = answer ? api::fromCbor<api::VoterSet>(*answer) : fail(answer.error());
    m_followFailed = !set;
    QD_CO_TRY(set);
    if (set->voters.isEmpty())
        co_return fail(code::conflict, QStringLiteral("The voter knows no members yet"));
    m_clusterCa = set->ca;
    if (set->voters != m_worker.voters && !m_promotion) {
        m_worker.voters = set->voters;
        saveWorker();
        m_store->setVoters(m_backend->membership().members());
        m_services->control().server().recheck();
    }
    co_return renewed;
}

Task<> WorkerNode::renewCertificate()
{
    const auto answer = co_await callVoter(api::kWorkerRenew.name, QCborMap(), kRenewCallMs);
    const auto issued =
        answer ? api::fromCbor<api::WorkerCertificate>(*answer) : fail(answer.error());
    const security::PkiFolder pki(m_config.paths.worker());
    const auto key = pki.ensureNodeKey();
    if (!issued || !key)
        co_return fail(issued ? key.error() : issued.error());
    const QByteArray certificate = issued->certificate.toLatin1();
    const QByteArray ca = issued->ca.toLatin1();
    // The CA goes last: a new certificate also works beside the old CA, which a crash may leave.
    auto saved = security::Credentials::fromPem(certificate, *key, ca)
                     .and_then([&](const auto &) { return pki.saveNode(certificate, *key); })
                     .and_then([&] { return pki.saveAuthorityCertificate(ca); })
                     .and_then([this] { return loadCredentials(); });
    QD_CO_TRY(saved);
    m_clusterCa.clear();
    if (security::isRenewalDue(m_credentials.certificate, QDateTime::currentDateTimeUtc()))
        co_return fail(code::conflict, QStringLiteral("This node's clock is ahead of the voter's"));
    qCInfo(lcNode) << "the worker's certificate was renewed";
    co_return {};
}

reconnect::Query WorkerNode::searchQuery() const
{
    QList<control::Member> voters = m_backend->membership().members();
    voters.removeIf([](const control::Member &member) { return member.worker; });
    return {m_config.paths, m_worker.clusterName, m_worker.address, m_credentials, voters};
}

void WorkerNode::noteSighting(const reconnect::Sighting &seen)
{
    // A restored copy of the cluster may be a rehearsal, which must not attract its workers.
    if (!seen.isTrusted || seen.clusterId != m_worker.clusterId || m_store->isConnected())
        return;
    if (seen.refusal)
        return handleRefusal(*seen.refusal);
    const auto voter = std::ranges::find(m_worker.voters, seen.machineId, &api::Voter::machineId);
    if (m_config.isOnMesh || voter == m_worker.voters.end() || voter->address == seen.address)
        return;
    qCInfo(lcNode).noquote() << "found" << seen.name << "at" << seen.address;
    voter->address = seen.address;
    saveWorker();
    m_store->setVoters(m_backend->membership().members());
}

void WorkerNode::handleRefusal(const Error &error)
{
    // Only its own cluster removes a worker. A restored one that does not know it has another ID.
    if (error.detail.value(QStringLiteral("cluster"), m_worker.clusterId) != m_worker.clusterId) {
        const QString advice = "the cluster was restored from a backup, and does not know this "
                               "worker; join it again, which keeps its volumes";
        if (std::exchange(m_lastError, advice) != advice)
            qCWarning(lcNode).noquote() << advice;
        return;
    }
    // A promotion ends with the revocation of the worker's certificate.
    if (error.detail.value(QStringLiteral("reason")) != security::reason::revoked || m_promotion ||
        std::exchange(m_worker.removed, true))
        return;
    saveWorker();
    leaveCluster();
}

void WorkerNode::becomeVoter(const rpc::CallOf<api::kWorkerBecomeVoter> &call)
{
    if (m_promotion)
        return call.reply(fail(code::conflict, QStringLiteral("It is already being promoted.")));
    if (const auto may = m_services->mayRestart(); !may)
        return call.reply(may);
    m_promotion = std::make_unique<Joining>(m_config);
    m_promotion->replaceWorker();
    const auto finish = [this, call](const Result<NodeIdentity> &joined) {
        if (!joined) {
            m_promotion.release()->deleteLater(); // it is the caller
            m_followTimer.start(0);
            const auto discarded = discardVoterState(m_config.paths);
            return call.reply(fail(discarded ? joined.error() : discarded.error()));
        }
        qCInfo(lcNode) << "this worker was promoted; restarting as a voter";
        QDir(m_config.paths.worker()).removeRecursively();
        call.reply({});
        QTimer::singleShot(kPromotionReplyMs, this, &WorkerNode::restartAsked);
    };
    m_services->fleet().prepareRoleChange().spawn(
        this, [this, call, finish](const Result<void> &prepared) {
            if (prepared)
                m_promotion->start(call->token, call->peer, finish);
            else
                finish(fail(prepared.error()));
        });
}

} // namespace qd::node
