// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/node.h"

#include "agent/node/client_tls.h"
#include "agent/node/reconnect/hints.h"
#include "agent/node/reconnect/own_address.h"
#include "agent/node/setup/setup.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/net/security/pki_folder.h"
#include "shared/protocol/api/methods/recovery.h"

#include <QDeadlineTimer>

namespace qd::node {
namespace {

/// Keeps the key, by which the cluster knows the node, and the dates.
Result<void> reissueIfMoved(const security::PkiFolder &pki, const MemberInfo &self)
{
    QD_TRY_ASSIGN(current, pki.node());
    const QSslCertificate &old = current->certificate;
    const QStringList named = old.subjectAlternativeNames().values(QSsl::IpAddressEntry);
    if (named.isEmpty() || named.contains(QHostAddress(self.address).toString()))
        return {};
    QD_TRY_ASSIGN(authority, pki.authority());
    QD_TRY_ASSIGN(key, pki.ensureNodeKey());
    const security::Validity dates{old.effectiveDate(), old.expiryDate()};
    QD_TRY_ASSIGN(issued, authority->issueForKey(*key, certificateSubject(self), dates));
    return pki.saveNode(*issued, *key);
}

} // namespace

Node::Node(Config config)
    : m_config(std::move(config))
{
}

Result<void> Node::lockStateDirectory()
{
    auto lock = StateLock::take(m_config.paths);
    QD_TRY(lock);
    m_lock = std::move(*lock);
    return {};
}

void Node::createServices(
    const std::optional<security::Authority> &authority, const std::optional<http::TlsContext> &tls)
{
    m_services = std::make_unique<Services>(
        m_config, m_identity, m_credentials, authority, tls, Services::Core{*m_backend, m_clock});
    connect(m_services.get(), &Services::restartAsked, this, &Node::restartAsked);
    rpc::serve(m_services->control().methods(), api::kAgentReconnect, [this](const auto &call) {
        call.reply(reconnect::saveHints(m_config.paths, call->addresses));
    });
}

Task<> Node::prepareRestart()
{
    if (m_services)
        m_services->fleet().announceRestart();
    const QDeadlineTimer deadline(1'500);
    while (m_services && m_services->fleet().mustStay() && !deadline.hasExpired())
        co_await sleepFor(std::chrono::milliseconds(10));
    co_return {};
}

void Node::destroyServices()
{
    if (m_access)
        m_access->stop(); // it uses the services, which are destroyed first
    m_services.reset();
    m_access.reset();
    m_backend.reset();
}

void Node::reportReady(const QString &role)
{
    const MemberInfo &self = m_identity.self;
    qCInfo(lcNode).noquote() << "node" << self.name << self.machineId << "of cluster"
                             << m_identity.clusterName << "running at" << self.address << role;
    if (const auto watched = watchAddress(); !watched)
        qCWarning(lcNode).noquote() << "may not notice a new address:" << watched.error().text();
    Q_EMIT ready();
}

Result<void> Node::watchAddress()
{
    if (!m_followsAddress || QHostAddress(m_identity.self.address).isLoopback())
        return {};
    auto monitor = network::KernelMonitor::open([this] { m_addressCheck.schedule(); });
    QD_TRY(monitor);
    m_addressMonitor = std::move(*monitor);
    return reconnect::saveAttachment(m_config.paths, m_identity.self.address);
}

void Node::checkAddress()
{
    if (!m_followsAddress || !m_services->mayRestart() ||
        reconnect::findNewAddress(m_config.paths, m_identity.self.address).isEmpty())
        return;
    qCInfo(lcNode) << "this machine has a new address; restarting the agent to use it";
    m_followsAddress = false;
    QTimer::singleShot(0, this, &Node::restartAsked);
}

void Node::leaveCluster()
{
    qCWarning(lcNode).noquote() << "this node was removed from the cluster"
                                << m_identity.clusterName << "- stopping its units and exiting";
    if (m_services)
        m_services->fleet().leave([this] { Q_EMIT removed(); });
    else
        Q_EMIT removed();
}

Result<void> Node::enterStateDirectory()
{
    QD_TRY(loadIdentity(m_config.paths)); // a directory without a node gets no lock file
    QD_TRY(lockStateDirectory());
    QD_TRY_ASSIGN(identity, loadIdentity(m_config.paths));
    m_identity = *identity;
    if (m_identity.removed)
        return fail(
            code::denied,
            QStringLiteral("this node was removed from the cluster \"%1\" and cannot rejoin as the "
                           "same member; join with a new token, which keeps its volumes")
                .arg(m_identity.clusterName));
    return {};
}

void Node::applyClientAddresses()
{
    MemberInfo &self = m_identity.self;
    if (!m_config.address.isEmpty())
        self.address = m_config.address;
    self.etcdAddress = etcdAddress(m_config, self.address);
    self.etcdPort = m_config.etcdPort;
    self.controlPort = m_config.controlPort;
    self.clientUrls = m_config.etcd.advertiseClient;
}

void Node::persistIdentity() const
{
    if (const auto saved = saveIdentity(m_config.paths, m_identity); !saved)
        qCWarning(lcNode).noquote() << saved.error().text();
}

Result<void> Node::loadMemberCredentials()
{
    const security::PkiFolder pki(m_config.paths.pki());
    if (const auto finished = pki.finishInstall(certificateSubject(m_identity.self)); !finished)
        return fail(finished.error().during(QStringLiteral("Cannot install the new CA")));
    // A failure is not fatal: the old certificate lasts for months yet, and the disk may be full.
    if (renewIfDue(QDateTime::currentDateTimeUtc()))
        qCInfo(lcNode) << "the node's certificate was renewed";
    if (const auto issued = reissueIfMoved(pki, m_identity.self); !issued)
        qCWarning(lcNode).noquote()
            << "the node's certificate still has its old address:" << issued.error().text();
    QD_TRY_ASSIGN(credentials, pki.node());
    m_credentials = *credentials;
    return {};
}

Result<void> Node::createMemberServices(const access::Service::Cluster &cluster)
{
    const MemberInfo &self = m_identity.self;
    QD_TRY_ASSIGN(authority, security::PkiFolder(m_config.paths.pki()).authority());
    QD_TRY_ASSIGN(tls, memberTls(m_config, self, *authority));
    createServices(*authority, *tls);
    m_access = std::make_unique<access::Service>(
        access::LocalCa::Setup{
            m_config.paths.pki(), m_identity.clusterName, certificateSubject(self), self.id},
        cluster);
    return {};
}

bool Node::renewIfDue(const QDateTime &now) const
{
    const security::PkiFolder pki(m_config.paths.pki());
    const auto renewed = pki.renewIfDue(certificateSubject(m_identity.self), now);
    if (!renewed)
        qCWarning(lcNode).noquote()
            << "cannot renew the node's certificate:" << renewed.error().text();
    return renewed.value_or(false);
}

void Node::restartForAutoTls()
{
    if (m_config.etcd.clientTls.isAutomatic && m_services->mayRestart())
        Q_EMIT restartAsked();
}

} // namespace qd::node
