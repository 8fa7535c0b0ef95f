// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/agent_run.h"

#include "agent/network/mesh/setup.h"
#include "agent/node/client_tls.h"
#include "agent/node/external_node.h"
#include "agent/node/prerequisites.h"
#include "agent/node/reconnect/own_address.h"
#include "agent/node/removal.h"
#include "agent/node/voter_node.h"
#include "agent/node/worker_node.h"
#include "agent/store/client/operations.h"
#include "shared/base/host_port.h"
#include "shared/base/log.h"
#include "shared/os/text_file.h"
#include "shared/protocol/model/etcd_error.h"

#include <QFile>

namespace qd::node {
namespace {

constexpr std::chrono::milliseconds kWaitPoll{500};

/// Why a running node may not have reached the store yet.
QString awaitedByNode(const Config &config, const security::Credentials &credentials)
{
    const QDateTime earliest = credentials.authority.effectiveDate();
    if (QDateTime::currentDateTimeUtc() < earliest)
        return "the clock to be set: the cluster's certificates are not valid before " +
               earliest.toString(Qt::ISODate);
    if (usesExternalEtcd(config))
        return "the external etcd";
    return "a quorum of voters. If they have new addresses, run `quarterdeckd reconnect HOST...`; "
           "if they are lost for good, `quarterdeckd recover`";
}

bool hasWorkerToken(const Config &config)
{
    return !config.workerTokenFile.isEmpty() && QFile::exists(config.workerTokenFile);
}

bool hasFleetSettings(const Config &config)
{
    const QStringList variables = QProcessEnvironment::systemEnvironment().keys();
    return !config.metadata.isEmpty() || std::ranges::any_of(variables, [](const QString &name) {
        return name.startsWith(QLatin1String("FLEET_"));
    });
}

} // namespace

AgentRun::AgentRun(Config config)
    : m_config(std::move(config))
{
}

AgentRun::~AgentRun()
{
    m_restarting.cancel();
    m_waiting.cancel(); // before the node's store fails its requests
}

void AgentRun::start()
{
    awaitPrerequisites().spawn(this, [this](const Result<void> &present) {
        if (present)
            chooseRole();
        else
            Q_EMIT ended(present.error());
    });
}

Task<> AgentRun::awaitPrerequisites()
{
    for (std::chrono::milliseconds waited{0};; waited += kWaitPoll) {
        if (!isRemovedNode(m_config.paths))
            QD_CO_TRY(mesh::useMeshAddress(m_config));
        QD_CO_TRY_ASSIGN(followed, co_await reconnect::followAddress(m_config, waited));
        m_config = *followed;
        QD_CO_TRY_ASSIGN(missing, missingPrerequisite(m_config));
        m_waitReport.set(*missing);
        if (missing->isEmpty())
            co_return {};
        co_await sleepFor(kWaitPoll);
    }
}

/// Only reports. The node's services run meanwhile, and retry by themselves.
Task<> AgentRun::awaitStore()
{
    const QString key = QStringLiteral("/_ready"); // need not exist
    for (;;) {
        m_waitReport.set(awaitedByNode(m_config, m_node->credentials()));
        const auto read = co_await store::quorumGet(m_node->backend().store(), key);
        // A worker is refused the key, but only after a quorum has responded.
        if (isOkOrKeyNotFound(read) || read.error().code == code::denied)
            break;
        co_await sleepFor(kWaitPoll);
    }
    m_waitReport.set({});
    co_return {};
}

void AgentRun::chooseRole()
{
    if (isWorkerFolder(m_config.paths))
        return startNode(std::make_unique<WorkerNode>(m_config));
    const bool isMember = loadIdentity(m_config.paths).has_value();
    // A promoted worker keeps its configuration. A new one only looks up the voters, as a proxy
    // does, so it never takes a voter's place in discovery.
    const bool hasToken = hasWorkerToken(m_config);
    if (hasToken && isMember)
        m_config.etcd.proxy = EtcdOptions::Proxy::Off;
    else if (
        hasToken && isBootstrapAsked(m_config) && m_config.etcd.proxy == EtcdOptions::Proxy::Off)
        m_config.etcd.proxy = EtcdOptions::Proxy::On;
    if (isMember && isBootstrapAsked(m_config))
        qCInfo(lcNode) << "ignoring the bootstrap options: this node already belongs to a cluster";
    if (isMember && m_config.etcd.proxy != EtcdOptions::Proxy::Off)
        return Q_EMIT ended(Error{
            code::conflict,
            QStringLiteral("--proxy: %1 is the state directory of a member")
                .arg(m_config.paths.state),
            {},
            nullptr});
    // Before anything is made: what it would be made for could not be served.
    if (const auto tls = clientTls(m_config.etcd); !tls)
        return Q_EMIT ended(tls.error());
    if (!isMember && isProxyFolder(m_config.paths) && !(hasToken && isBootstrapAsked(m_config)))
        return beProxy({});
    if (isMember || !isBootstrapAsked(m_config)) {
        if (isMember || m_config.etcd.proxy == EtcdOptions::Proxy::Off)
            return beMember();
        return Q_EMIT ended(Error{
            code::badInput,
            QStringLiteral("--proxy requires --initial-cluster, --discovery or --discovery-srv"),
            {},
            nullptr});
    }
    if (usesExternalEtcd(m_config))
        return Q_EMIT ended(Error{
            code::badInput,
            QStringLiteral("--etcd-endpoints cannot be combined with bootstrap options; use "
                           "`quarterdeckd init` or `quarterdeckd join`"),
            {},
            nullptr});
    m_waitReport.set(
        QStringLiteral("the initial members, or their discovery service or DNS records"));
    m_bootstrap = std::make_unique<Bootstrap>(m_config);
    m_bootstrap->start(
        [this](const Result<Bootstrap::Outcome> &outcome) { bootstrapped(outcome); });
}

void AgentRun::bootstrapped(const Result<Bootstrap::Outcome> &outcome)
{
    m_bootstrap.release()->deleteLater(); // it is what calls
    m_waitReport.set({});
    if (!outcome) {
        Error why = outcome.error();
        if (why.code == code::denied) // today, by a clock that is wrong yet perhaps: not for good
            why.code = code::unreachable;
        return Q_EMIT ended(why);
    }
    if (outcome->isProxy && hasWorkerToken(m_config))
        joinWorker(outcome->cluster);
    else if (outcome->isProxy)
        beProxy(outcome->cluster);
    else
        beMember();
}

void AgentRun::startNode(std::unique_ptr<Node> node)
{
    m_node = std::move(node);
    connect(m_node.get(), &Node::ready, this, &AgentRun::ready);
    connect(
        m_node.get(), &Node::ready, this, [this] { m_waiting = awaitStore().spawn(this, ignore); });
    connect(m_node.get(), &Node::failed, this, &AgentRun::ended);
    connect(m_node.get(), &Node::removed, this, &AgentRun::removed);
    connect(m_node.get(), &Node::restartAsked, this, &AgentRun::restartAsked);
    if (const auto started = m_node->start(); !started)
        Q_EMIT ended(started.error());
}

void AgentRun::beMember()
{
    if (usesExternalEtcd(m_config))
        return startNode(std::make_unique<ExternalNode>(m_config));
    auto voter = std::make_unique<VoterNode>(m_config);
    connect(voter.get(), &Node::failed, this, [](const Error &why) {
        qCCritical(lcNode).noquote() << "agent exiting:" << why.text();
    });
    startNode(std::move(voter));
}

void AgentRun::joinWorker(const QList<NamedPlace> &cluster)
{
    const auto token = readTextFile(m_config.workerTokenFile, kMaxConfigFileBytes);
    if (!token)
        return Q_EMIT ended(token.error());
    QStringList peers;
    for (const NamedPlace &voter : cluster)
        peers.append(formatHostPort(voter.place.host, m_config.controlPort));
    m_waitReport.set(QStringLiteral("a voter that admits this worker"));
    joinAsWorker(m_config, QString::fromUtf8(*token), peers, QDeadlineTimer::Forever)
        .spawn(this, [this](const Result<WorkerIdentity> &joined) {
            if (joined)
                return startNode(std::make_unique<WorkerNode>(m_config));
            Error why = joined.error().during(QStringLiteral("cannot join as a worker"));
            if (why.code == code::denied) // that status means "removed", and prevents a restart
                why.code = code::badInput;
            Q_EMIT ended(why);
        });
}

void AgentRun::beProxy(const QList<NamedPlace> &cluster)
{
    if (!m_config.workerTokenFile.isEmpty() && hasFleetSettings(m_config))
        qCWarning(lcNode).noquote()
            << "this node has fleet settings, but as a plain etcd proxy it runs no units. To make "
               "it a worker, write a token from `qdctl cluster token --kind worker` to"
            << m_config.workerTokenFile << "and restart the agent";
    m_proxy = std::make_unique<ProxyNode>(m_config, cluster);
    const auto started = m_proxy->start();
    if (started)
        return Q_EMIT ready();
    Q_EMIT ended(started.error());
}

void AgentRun::stopForRestart()
{
    if (!m_node)
        return stop();
    m_restarting = m_node->prepareRestart().spawn(this, [this](const Result<void> &) { stop(); });
}

void AgentRun::stop()
{
    m_restarting.cancel();
    if (!m_node)
        return Q_EMIT ended(std::nullopt);
    m_node->stop([this] { Q_EMIT ended(std::nullopt); });
}

} // namespace qd::node
