// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/cluster/access/service.h"

#include "agent/cluster/control/control_service.h"
#include "agent/store/peer/network.h"
#include "shared/base/invalid.h"
#include "shared/base/release.h"
#include "shared/net/security/verify.h"
#include "shared/protocol/api/methods/automations.h"
#include "shared/protocol/api/methods/sso.h"

namespace qd::access {
namespace {

/// The replica reports a membership change when it is appended, but not when it is committed.
constexpr int kRosterPollMs = 500;
constexpr int kSeenPollMs = 30'000;
/// Publishing encodes every row, so both delays grow by 1 ms for each.
constexpr int kPublishDelayMs = 100;
constexpr int kWorkerPublishDelayMs = 1'000;

} // namespace

Service::Service(LocalCa::Setup setup, const Cluster &cluster)
    : m_network(cluster.network)
    , m_usesPeerPort(cluster.usesPeerPort)
    , m_store(cluster.store)
    , m_clock(cluster.clock)
    , m_machineId(setup.subject.identity.nodeId)
    , m_registry(cluster.store, cluster.roster)
    , m_gate(m_registry, cluster.clock, cluster.leader)
    , m_ca(std::move(setup), m_registry, cluster.clock, cluster.useCaKey)
    , m_rows(&AccessEntry::id)
{
    const auto publishSoon = [this] {
        if (!m_publishTimer.isActive())
            m_publishTimer.start(kPublishDelayMs + int(m_rows.rows().size()));
    };
    connect(&m_rosterTimer, &QTimer::timeout, &m_registry, &Registry::refreshRoster);
    connect(&m_seenTimer, &QTimer::timeout, this, [this] {
        enforce(); // sessions of single sign-on end with time
        noteConnections();
        publish();
    });
    connect(&m_gate, &Gatekeeper::admitted, this, publishSoon);
    connect(&m_registry, &Registry::changed, this, publishSoon);
    connect(&m_registry, &Registry::changed, this, &Service::enforce);
    connect(&m_registry, &Registry::changed, this, &Service::nodeReleasesChanged);
    connect(&m_ca, &LocalCa::loaded, this, &Service::useCredentials);
    connect(&m_ca, &LocalCa::loaded, this, &Service::caInstalled);
}

Result<void> Service::start(control::ControlService &control)
{
    m_control = &control;
    QD_TRY(m_ca.load());
    m_network.setGate(m_gate);
    control.server().setGate(m_gate);
    m_workers = std::make_unique<WorkerAccess>(m_registry, m_ca, m_store, control);
    m_gate.setWorkers(&control.membership());
    connect(&control.membership(), &control::WorkerDirectory::revoked, this, &Service::enforce);
    connect(&control.membership(), &control::WorkerDirectory::changed, this, [this] {
        Q_EMIT nodeReleasesChanged();
        if (!m_publishTimer.isActive())
            m_publishTimer.start(kWorkerPublishDelayMs + int(m_rows.rows().size()));
    });
    control.admission().setHooks(
        {[this] { return m_ca.issuer().map([](const auto &) {}); },
         [this](const QByteArray &certificatePem, const auto &done) {
             const QString name = security::claimedIdentity(QSslCertificate(certificatePem)).name;
             if (name.startsWith(sso::kIdentityPrefix))
                 return done(invalid("Names that start with \"sso:\" are reserved"));
             if (name.startsWith(automations::kIdentityPrefix))
                 return done(invalid("Names that start with \"automation:\" are reserved"));
             recordPairing(certificatePem).spawn(&m_calls, done);
         },
         [this](const auto &call) {
             m_workers->createToken(call.request(), call.caller()).spawn(m_workers.get(), call);
         },
         [this](const store::Node &token) {
             return hasEnded(m_registry.state(), grantOf(token.key, token.value));
         }});
    addMethods(control.methods());
    m_registry.refreshRoster();
    m_registry.start();
    m_gate.start();
    m_ca.start(control.links());
    m_rosterTimer.start(kRosterPollMs);
    m_seenTimer.start(kSeenPollMs);
    return {};
}

void Service::stop()
{
    m_gate.setWorkers(nullptr);
    m_workers.reset();
    m_ca.stop();
    m_rosterTimer.stop();
    m_seenTimer.stop();
    m_control = nullptr;
}

std::optional<QList<NodeRelease>> Service::nodeReleases() const
{
    if (!m_control || !m_control->membership().isReady() || !m_registry.isReady() ||
        m_registry.state().roster.members.isEmpty())
        return std::nullopt;
    return access::nodeReleases(m_registry.state(), m_control->membership().records());
}

bool Service::isEveryNodeUpgraded() const
{
    const auto nodes = nodeReleases();
    return nodes && std::ranges::all_of(
                        *nodes, [](const auto &node) { return node.release >= thisRelease(); });
}

void Service::useCredentials()
{
    if (!m_control)
        return;
    security::Credentials credentials = m_ca.credentials();
    credentials.checkServer = [this](const QList<QSslCertificate> &chain) {
        return m_gate.checkServer(chain);
    };
    m_network.setCredentials(credentials);
    m_control->setCredentials(credentials);
    if (const auto authority = m_ca.find(security::keyId(credentials.authority)))
        m_control->admission().setAuthority(*authority);
}

void Service::enforce()
{
    m_network.recheck();
    if (m_control)
        m_control->server().recheck();
    Q_EMIT rulesChanged();
}

void Service::noteConnections()
{
    if (!m_control)
        return;
    for (const security::Peer &peer : m_network.peers() + m_control->server().peers())
        m_gate.noteSeen(peer);
}

void Service::publish()
{
    QHash<QString, qint64> seen = m_gate.seen();
    seen.insert(m_registry.state().ownKey, now());
    QList<AccessEntry> entries = accessEntries(m_registry.state(), seen, now());
    if (m_workers)
        entries += m_workers->entries(seen, now());
    m_rows.assign(entries);
}

api::CaRotation Service::progress() const
{
    QSet<QString> reachable{m_machineId};
    for (const security::Peer &peer :
         m_usesPeerPort || !m_control ? m_network.peers() : m_control->server().peers())
        reachable.insert(peer.identity.nodeId);
    api::CaRotation rotation = rotationProgress(m_registry.state(), reachable, now());
    if (m_workers)
        m_workers->addProgress(rotation);
    return rotation;
}

} // namespace qd::access
