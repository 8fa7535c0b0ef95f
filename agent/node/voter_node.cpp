// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/voter_node.h"

#include "agent/cluster/external_etcd/migration.h"
#include "agent/cluster/membership/recovery.h"
#include "agent/node/heap.h"
#include "agent/node/reconnect/former_voters.h"
#include "agent/node/role_changes.h"
#include "agent/node/setup/setup.h"
#include "agent/node/setup/worker_setup.h"
#include "agent/store/raft/membership.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/net/security/pki_folder.h"
#include "shared/os/memory_budget.h"

#include <QDir>
#include <QFile>

namespace qd::node {

namespace {

/// Consensus counts in fifths of a heartbeat, so that two members' random time-outs seldom meet.
constexpr int kTicksPerHeartbeat = 5;
constexpr int kHandoverMs = 1'000;
constexpr int kFarewellMs = 500;
constexpr int kRepairCheckMs = 2'000;

int tickMs(const Config &config)
{
    return qMax(1, config.heartbeatMs / kTicksPerHeartbeat);
}

raft::Config raftConfig(const Config &config, raft::NodeId self)
{
    raft::Config out;
    out.id = self;
    out.heartbeatTicks = qMax(1, config.heartbeatMs / tickMs(config));
    out.electionTicks = qMax(out.heartbeatTicks * 2, config.electionMs / tickMs(config));
    // Votes take a few milliseconds: half an election time is room enough for two not to meet, and
    // a killed leader is missed sooner.
    out.spreadTicks = qMax(out.heartbeatTicks, out.electionTicks / 2);
    return out;
}

/// Where a member is looked for: where somebody said that it is, and where it says so itself.
QList<peer::Address> placesOf(const MemberInfo &member)
{
    QList<peer::Address> out;
    if (member.isReserved() || member.address.isEmpty())
        return out;
    for (const Endpoint &place : member.peerUrls)
        out.append({place.host, place.port});
    const peer::Address own{member.address, member.peerPort};
    if (!out.contains(own))
        out.append(own);
    return out;
}

/// The same on every founder: a log begins with it.
raft::Membership founded(const NodeIdentity &identity)
{
    QList<MemberInfo> members = identity.founders;
    if (members.isEmpty())
        members = {identity.self};
    std::sort(members.begin(), members.end(), [](const MemberInfo &one, const MemberInfo &other) {
        return one.id < other.id;
    });
    raft::Membership out;
    for (const MemberInfo &member : std::as_const(members)) {
        out.voters.push_back(member.id);
        out.contexts.push_back({member.id, contextOf(member)});
    }
    return out;
}

/// It announces its machine as soon as it takes part.
bool hasCome(const raft::Membership &membership, raft::NodeId id)
{
    const QList<MemberInfo> members = membersOf(membership);
    return std::any_of(members.begin(), members.end(), [id](const MemberInfo &member) {
        return member.id == id && !member.machineId.isEmpty();
    });
}

access::Roster rosterOf(const ClusterMembership &membership, const store::Replica &replica)
{
    const raft::Membership &committed = replica.appliedMembership();
    access::Roster roster;
    roster.removed = QSet<quint64>(committed.removed.begin(), committed.removed.end());
    QSet<quint64> listed = roster.removed;
    for (const MemberInfo &member : membership.known() + membersOf(committed)) {
        if (!listed.contains(member.id))
            roster.members.append({member.id, member.machineId, member.name, member.learner});
        listed.insert(member.id);
    }
    return roster;
}

} // namespace

VoterNode::VoterNode(Config config)
    : Node(std::move(config))
{
    m_ticks.setTimerType(Qt::PreciseTimer);
    m_ticks.setInterval(tickMs(m_config));
    connect(&m_ticks, &QTimer::timeout, this, &VoterNode::tick);
    connect(this, &Node::removed, &m_ticks, &QTimer::stop);
    connect(&m_looksAtCertificate, &QTimer::timeout, this, &VoterNode::lookAtCertificate);
    connect(&m_repairTimer, &QTimer::timeout, this, &VoterNode::repairCertificate);
    connect(&m_repairTimer, &QTimer::timeout, this, &VoterNode::checkAddress);
    connect(&m_repairTimer, &QTimer::timeout, this, &VoterNode::checkPeers);
}

VoterNode::~VoterNode()
{
    m_roleChanges.reset();
    m_migration.reset();
    destroyServices();
}

Result<void> VoterNode::start()
{
    QD_TRY(enterStateDirectory());
    if (!m_identity.diverged.isEmpty())
        return fail(
            code::denied,
            QStringLiteral("this node was stopped: %1. Keep the directory %2 for diagnosis, remove "
                           "the node from the cluster and join again")
                .arg(m_identity.diverged, m_config.paths.state));
    MemberInfo &self = m_identity.self;
    const QString before = self.address;
    applyClientAddresses();
    self.peerPort = m_config.peerPort;
    self.peerUrls = m_config.etcd.advertisePeer;
    QD_TRY(becomeOnlyMember());
    QD_TRY(loadMemberCredentials());
    const QSslCertificate &mine = m_credentials.certificate;
    const qint64 life = mine.effectiveDate().secsTo(mine.expiryDate());
    m_looksAtCertificate.start(int(std::clamp<qint64>(life, 100, 36'000'000))); // a thousandth
    if (m_identity.founder && !m_identity.started)
        QD_TRY(encryption::KeyDirectory(m_config.paths.state).setNewCluster(true));
    QD_TRY(startConsensus());
    QD_TRY(startServices());
    if (self.address != before) // it is there from now on, whether or not it is said again
        persistIdentity();
    reportReady("as member " + idText(self.id));
    return {};
}

Result<void> VoterNode::becomeOnlyMember()
{
    if (!m_config.etcd.forceNewCluster) {
        QFile::remove(m_config.paths.madeAlone());
        return {};
    }
    const auto made = makeOnlyMemberOnce(m_config.paths, m_identity);
    if (!made)
        return fail(made.error().during(QStringLiteral("--force-new-cluster")));
    qCWarning(lcNode)
        << (*made ? "this node is now the only member; omit --force-new-cluster from now on"
                  : "ignoring --force-new-cluster: it applies only once, and only to an existing "
                    "log");
    return {};
}

/// An agent may run for longer than its certificate counts. All that it listens and calls with was
/// made at the start, so it starts anew; the members one after the other, within a twelfth of that
/// time. A date that was another one at the last look may be wrong: what began then might not count
/// yet when the clock has been set right.
void VoterNode::lookAtCertificate()
{
    constexpr qint64 kDayMs = 86'400'000;
    const qint64 ahead = m_clock.wallUs() / 1'000 - m_clock.monotonicMs();
    if (qAbs(ahead - std::exchange(m_dateAheadMs, ahead)) > kDayMs)
        return;
    if (m_services && !m_services->mayRestart())
        return; // there is time: it looks again
    if (!m_access)
        return;
    const QSslCertificate &mine = m_access->credentials().certificate;
    const qint64 life = mine.effectiveDate().secsTo(mine.expiryDate());
    const qint64 wait = life / 12 * qint64(m_identity.self.id % 1'000) / 1'000;
    const QDateTime delayed = QDateTime::currentDateTimeUtc().addSecs(-wait);
    if (!security::isRenewalDue(mine, delayed) || !renewIfDue(delayed))
        return;
    qCInfo(lcNode) << "the node's certificate was renewed; restarting the agent to use it";
    m_looksAtCertificate.stop();
    Q_EMIT restartAsked();
}

/// A certificate that was issued under a wrong clock is not valid once the clock is corrected.
void VoterNode::repairCertificate()
{
    const QSslCertificate &mine = m_access->credentials().certificate;
    const QDateTime now = QDateTime::currentDateTimeUtc();
    if (now >= mine.effectiveDate() && now <= mine.expiryDate())
        return;
    const security::PkiFolder pki(m_config.paths.pki());
    const auto renewed = pki.renewIfDue(certificateSubject(m_identity.self), now);
    const auto repaired = renewed.and_then([this](bool) { return m_access->reloadCertificate(); });
    if (!repaired) {
        qCWarning(lcNode).noquote()
            << "Cannot reissue the node's certificate:" << repaired.error().text();
        return;
    }
    qCWarning(lcNode) << "Reissued the node's certificate: it was not valid at the current time";
    restartForAutoTls();
}

/// Such a voter has a quorum by itself, so only its worker can show that it was replaced.
bool VoterNode::hasOnlyOneWorker() const
{
    return m_membership->known().size() == 1 &&
           m_services->control().membership().records().size() == 1;
}

void VoterNode::checkPeers()
{
    // A follower still hears a leader that has moved, but its responses go to the old address.
    const bool isLost = m_membership->known().size() > 1 && !m_replica->isLeader() &&
                        !m_network->isAcknowledgedBy(m_replica->leader());
    const qsizetype nodes = m_services->control().membership().members().size();
    const bool missesNode = nodes > 1 && m_services->fleet().state().machines().size() < nodes;
    // Presence outlasts a restart of this agent, during which the others may have lost it.
    const bool hasJustStarted = nodes > 1 && !std::exchange(m_hasCheckedPeers, true);
    const raft::Membership &members = m_replica->membership();
    const bool isSurvivor = members.voters.size() == 1 && !members.removed.empty();
    if (!m_config.isOnMesh && (isLost || missesNode || hasJustStarted || isSurvivor))
        m_search.stayFindable();
    if (hasJustStarted && hasOnlyOneWorker())
        m_search.searchNow();
    m_search.setLost(isLost || (missesNode && hasOnlyOneWorker()));
}

reconnect::Query VoterNode::searchQuery() const
{
    const MemberInfo &self = m_identity.self;
    QList<control::Member> others =
        hasOnlyOneWorker() ? m_services->control().membership().members() : m_membership->members();
    others.removeIf([&self](const control::Member &each) { return each.nodeId == self.machineId; });
    return {m_config.paths, m_identity.clusterName, self.address, m_access->credentials(), others};
}

void VoterNode::noteSighting(const reconnect::Sighting &seen)
{
    const quint64 cluster = idFromText(seen.clusterId);
    if (m_identity.removed)
        return;
    if (hasOnlyOneWorker() && cluster == successorClusterId(m_identity.cluster, seen.machineId)) {
        qCWarning(lcNode).noquote() << "the cluster was restored on its worker" << seen.name;
        return wasRemoved();
    }
    if (!seen.isTrusted || cluster != m_identity.cluster)
        return;
    // Any other refusal may come from a voter whose log is behind.
    if (seen.refusal && seen.refusal->detail.contains("removed"))
        return wasRemoved();
    if (m_config.isOnMesh)
        return;
    m_membership->setFoundAddress(seen.machineId, seen.address);
    m_forgetFound.start();
    membersChanged();
}

/// A worker that is still present was not restored, whoever else has the CA's key.
bool VoterNode::isReplacedByWorker(const QString &proof) const
{
    if (!m_config.isOnMesh || !hasOnlyOneWorker() ||
        m_services->fleet().state().machines().size() > 1)
        return false;
    const QString worker = searchQuery().wanted.value(0).nodeId;
    return reconnect::isProofOfRestore(
        proof, m_config.paths, successorClusterId(m_identity.cluster, worker));
}

/// Like Raft's own notice, but outside the mesh's tunnel.
void VoterNode::exchangeRemovals()
{
    rpc::serve(m_services->control().methods(), api::kMemberRemoved, [this](const auto &call) {
        call.reply({});
        if (call->raftIds.contains(idText(m_identity.self.id)))
            wasRemoved();
    });
    rpc::serve(m_services->control().methods(), api::kMemberReplaced, [this](const auto &call) {
        if (!isReplacedByWorker(call->proof))
            return call(fail(code::denied, "This is no proof that the cluster was restored"));
        call.reply({});
        qCWarning(lcNode) << "the cluster was restored on its worker";
        wasRemoved();
    });
    const auto isAlone = [this] { return raft::allVoters(m_replica->membership()).size() == 1; };
    api::RemovedMembers notice;
    for (const raft::NodeId id : m_replica->membership().removed)
        notice.raftIds.append(idText(id));
    const reconnect::Survivor self{
        m_identity.self.machineId, m_identity.cluster, m_config.controlPort, notice, isAlone};
    reconnect::notifyFormerVoters(searchQuery(), self).spawn(this, [](const Result<void> &sent) {
        if (!sent)
            qCWarning(lcNode).noquote() << "cannot notify former voters:" << sent.error().text();
    });
}

/// A removed member learns that it was removed, and has no other effect on this one.
void VoterNode::answerRemoved(
    raft::NodeId from, store::PeerKind kind, QByteArrayView payload, bool wasAccepted)
{
    if (kind == store::PeerKind::Asks)
        return m_replica->receive(from, kind, payload);
    if (kind != store::PeerKind::Raft)
        return;
    const auto message = raft::decodeMessage(payload);
    if (!message || message->type == raft::MessageType::Removed)
        return;
    // A leader that removed itself hands over with this message.
    if (message->type == raft::MessageType::TimeoutNow && wasAccepted)
        return m_replica->receive(from, kind, payload);
    raft::Message notice;
    notice.type = raft::MessageType::Removed;
    notice.from = m_identity.self.id;
    notice.to = from;
    notice.term = m_replica->term();
    m_network->send(from, kind, raft::encodeMessage(notice));
}

void VoterNode::schedulePump()
{
    QMetaObject::invokeMethod(
        this, [this] { m_replica->pump(); }, Qt::QueuedConnection);
}

void VoterNode::makeReplica()
{
    peer::Network::Receivers receivers;
    receivers.frame = [this](raft::NodeId from, store::PeerKind kind, QByteArrayView payload) {
        m_heardLeader = m_heardLeader || from == m_replica->leader();
        m_replica->receive(from, kind, payload);
    };
    receivers.snapshot = [this](const raft::Message &message, const QByteArray &state) {
        m_replica->receiveSnapshot(message, state);
    };
    receivers.memberOf = [this](const QString &machineId) {
        return m_membership->memberOf(machineId);
    };
    receivers.removedFrame = std::bind_front(&VoterNode::answerRemoved, this);
    m_network = std::make_unique<peer::Network>(
        m_credentials, m_identity.cluster, m_identity.self.id, std::move(receivers));
    m_keyspace = std::make_unique<store::Keyspace>(
        [this](std::function<void()> what) { m_replica->defer(std::move(what)); });
    const auto post = [this](std::function<void()> what) {
        QMetaObject::invokeMethod(this, std::move(what), Qt::QueuedConnection);
    };
    m_syncs = std::make_unique<wal::ThreadSyncRunner>(post);
    m_saves = std::make_unique<wal::ThreadSyncRunner>(post);
    store::ReplicaOptions options;
    options.raft = raftConfig(m_config, m_identity.self.id);
    options.identity = {m_identity.cluster, m_identity.self.id};
    if (m_identity.founder)
        options.initial = founded(m_identity);
    options.hasRun = m_identity.started;
    options.saysItCame = hasCome;
    options.snapshotEvery = quint64(m_config.snapshotCount);
    options.keepEntries = options.snapshotEvery / 5;
    options.cachedLogBytes = memoryBudget().raftLog;
    options.maxHistoryBytes = memoryBudget().maxStoreHistory;
    const EtcdOptions &etcd = m_config.etcd;
    options.v3Retention = {etcd.compactionPeriodMs, etcd.compactionRevisions};
    if (etcd.quotaBytes > 0)
        options.v3QuotaBytes = etcd.quotaBytes;
    const store::ReplicaWorld world{
        m_clock,
        m_numbers,
        *m_disk,
        *m_syncs,
        *m_saves,
        *m_network,
        *m_keyspace,
        [this] { schedulePump(); },
        [this](const Error &why) {
            m_ticks.stop();
            Q_EMIT failed(why);
        },
        [this](const raft::Membership &) { membersChanged(); },
        [this] { wasRemoved(); },
        [this](const Error &why) { hasDiverged(why); },
        [this] { return rememberStart(); },
        returnFreeMemory};
    m_replica = std::make_unique<store::Replica>(options, world);
    // As long as etcd waits: an election may go by, and be lost, before there is a leader.
    m_store = std::make_unique<store::LocalStore>(
        *m_replica, store::LocalStore::kTimeoutMs + 2 * qint64(m_config.electionMs));
    m_membership = std::make_unique<ClusterMembership>(m_identity, *m_replica, m_random);
}

/// As etcd's flag says, else at the node's address.
QList<std::pair<QHostAddress, quint16>> VoterNode::peerListeners() const
{
    QList<std::pair<QHostAddress, quint16>> out;
    for (const Endpoint &endpoint : m_config.etcd.listenPeer)
        out.append({QHostAddress(endpoint.host), endpoint.port});
    if (out.isEmpty())
        out.append({QHostAddress(m_identity.self.address), m_config.peerPort});
    return out;
}

Result<void> VoterNode::startConsensus()
{
    auto disk = wal::PosixDisk::open(m_config.paths.wal());
    if (!disk)
        return fail(disk.error());
    m_disk = std::move(*disk);
    makeReplica();
    if (const auto started = m_replica->start(); !started)
        return fail(started.error().during(
            QStringLiteral("starting with the log in %1").arg(m_config.paths.wal())));
    membersChanged();
    QD_TRY(listenToPeers());
    m_ticks.start();
    const raft::Membership &members = m_replica->membership();
    if (members.voters.size() == 1 && raft::isVoter(members, m_identity.self.id))
        m_replica->campaign();
    return {};
}

Result<void> VoterNode::rememberStart()
{
    m_identity.started = true;
    return saveIdentity(m_config.paths, m_identity);
}

/// A single voter opens no peer port. A removed member needs that port to learn of its removal.
Result<void> VoterNode::listenToPeers()
{
    const raft::Membership &members = m_replica->membership();
    m_awaitsPeers = m_config.etcd.listenPeer.isEmpty() && members.learners.empty() &&
                    members.removed.empty() && members.voters == std::vector{m_identity.self.id};
    if (m_awaitsPeers)
        return {};
    for (const auto &[address, port] : peerListeners())
        QD_TRY(m_network->listen(address, port));
    listenToOldPort();
    return {};
}

/// Nobody needs it to live: one who has it already may keep it.
void VoterNode::listenToOldPort()
{
    if (m_config.peerOldPort == 0)
        return;
    const QHostAddress address(m_identity.self.address);
    if (const auto old = m_network->listen(address, m_config.peerOldPort); !old)
        qCWarning(lcNode).noquote()
            << "not listening on the legacy peer port:" << old.error().text();
}

void VoterNode::membersChanged()
{
    if (!m_membership)
        return;
    std::map<raft::NodeId, QList<peer::Address>> peers;
    m_membership->pruneFoundAddresses(false);
    for (MemberInfo member : m_membership->known()) {
        member.address = m_membership->addressOf(member);
        if (const auto places = placesOf(member); !places.isEmpty())
            peers[member.id] = places;
    }
    m_network->setPeers(peers);
    if (const auto listening = m_awaitsPeers ? listenToPeers() : Result<void>(); !listening)
        QTimer::singleShot(0, this, [this, listening] { Q_EMIT failed(listening.error()); });
    if (m_access)
        m_access->membersChanged();
}

void VoterNode::hasDiverged(const Error &why)
{
    m_ticks.stop();
    m_identity.diverged = why.message;
    persistIdentity();
    // The hash of its state is on its way to the others, who raise the alarm: they may not have had
    // it yet when this member, who had theirs, knew.
    QTimer::singleShot(kFarewellMs, this, [this, why] { Q_EMIT failed(why); });
}

void VoterNode::wasRemoved()
{
    if (std::exchange(m_identity.removed, true))
        return;
    persistIdentity();
    m_membership->stop();
    if (isWorkerFolder(m_config.paths)) {
        qCInfo(lcNode) << "this node was demoted; restarting as a worker";
        return QTimer::singleShot(kFarewellMs, this, &Node::restartAsked);
    }
    leaveCluster();
}

Result<void> VoterNode::startServices()
{
    const encryption::EncryptedStore::Setup secrets{
        m_config.paths.state, m_identity.self.id, [this] {
            return fromCallback<void>([this](const auto &done) { m_replica->purgeFiles(done); });
        }};
    m_encrypted = std::make_unique<encryption::EncryptedStore>(secrets, *m_store, m_clock);
    m_backend = std::make_unique<VoterBackend>(
        m_identity,
        VoterBackend::Core{
            *m_replica, *m_keyspace, *m_encrypted, *m_membership, *m_syncs, m_clock, *m_network});
    const access::Service::Cluster cluster{
        *m_store,
        *m_network,
        m_clock,
        [this] { return rosterOf(*m_membership, *m_replica); },
        [this] { return m_replica->leader(); },
        [this](const QByteArray &keyPem) { return m_encrypted->useCa(keyPem); }};
    QD_TRY(createMemberServices(cluster));
    QD_TRY(m_access->start(m_services->control()));
    m_roleChanges = std::make_unique<RoleChanges>(
        m_config, m_identity.self, m_services->control(), m_access->workers(), m_services->fleet());
    m_repairTimer.start(kRepairCheckMs);
    exchangeRemovals();
    offerMigration();
    QD_TRY(m_services->start(m_access.get()));
    m_membership->start();
    checkPeers();
    return {};
}

void VoterNode::offerMigration()
{
    const auto nodes = [this] {
        const auto &removed = m_replica->membership().removed;
        return externalstore::NodeList{m_membership->known(), {removed.begin(), removed.end()}};
    };
    m_migration = std::make_unique<externalstore::Migration>(
        externalstore::Migration::Voter{
            m_config.paths, m_identity.cluster, m_identity.self.machineId, *m_store, *m_keyspace,
            m_services->control().links(), nodes, [this] { return m_replica->v3Status().keys; },
            [this] { return m_services->mayRestart(); }},
        m_services->control().methods());
    connect(m_migration.get(), &externalstore::Migration::restartAsked, this, &Node::restartAsked);
}

void VoterNode::tick()
{
    // A busy leader makes up for missed ticks, or its heartbeats would be several turns apart.
    // A follower does not: the time for which it was stalled says nothing about the leader.
    const qint64 now = m_clock.monotonicMs();
    const qint64 lateMs =
        std::min<qint64>(now - std::exchange(m_tickedMs, now), m_config.heartbeatMs);
    const qint64 dueMs = std::max<qint64>(m_ticks.interval(), m_replica->isLeader() ? lateMs : 0);
    for (qint64 due = dueMs / tickMs(m_config); due > 0; --due)
        m_replica->tick();
    // Wake-ups are most of the cost at rest. With a live leader, one per heartbeat is enough.
    const bool hasLeader = std::exchange(m_heardLeader, false) || m_replica->isLeader();
    const bool isAtRest = hasLeader && m_replica->isIdle() && !m_stopped;
    const int intervalMs =
        tickMs(m_config) * (isAtRest ? qMax(1, m_config.heartbeatMs / tickMs(m_config)) : 1);
    if (intervalMs != m_ticks.interval())
        m_ticks.setInterval(intervalMs);
    if (!m_stopped)
        return;
    // Writes that still wait here go to the next leader.
    const bool handsOver = !m_isAlone && (m_replica->isLeader() || !m_replica->isIdle());
    const bool isBusy = handsOver || (m_services && m_services->fleet().mustStay());
    if (isBusy && --m_stopTicks > 0)
        return;
    m_ticks.stop();
    std::exchange(m_stopped, {})();
}

void VoterNode::stop(std::function<void()> done)
{
    if (!m_replica || !m_membership) {
        done();
        return;
    }
    m_membership->stop();
    if (m_services)
        m_services->fleet().release();
    m_stopped = std::move(done);
    m_ticks.setInterval(tickMs(m_config));
    m_stopTicks = kHandoverMs / m_ticks.interval();
    if (m_replica->isLeader())
        m_replica->transferLeadership(raft::kNobody, [this](const Result<raft::NodeId> &next) {
            if (next)
                qCInfo(lcNode).noquote() << "member" << idText(*next) << "is now the leader";
            else
                m_isAlone = true;
        });
    if (!m_ticks.isActive())
        std::exchange(m_stopped, {})();
}

} // namespace qd::node
