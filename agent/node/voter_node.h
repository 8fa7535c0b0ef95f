// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/node.h"
#include "agent/node/reconnect/search.h"
#include "agent/node/voter_backend.h"
#include "agent/store/encryption/encrypted_store.h"
#include "agent/store/peer/network.h"
#include "agent/store/replica/local_store.h"
#include "agent/store/wal/posix_disk.h"
#include "shared/base/random.h"

#include <QTimer>

namespace qd::externalstore {
class Migration;
}

namespace qd::node {

/// The agent of a Raft member: one thread owns consensus, the tree and the sockets; another one
/// syncs the log. Without statics: two nodes may run in one process. The state folder must hold an
/// identity (init or join made it).
class VoterNode final : public Node {
public:
    explicit VoterNode(Config config);
    ~VoterNode() override;

    /// Recovers from disk, listens, takes part. code::notFound: no member of a cluster yet;
    /// code::corrupt: log or snapshot are damaged.
    Result<void> start() override;
    void stop(std::function<void()> done) override;

    store::StoreClient &store() { return *m_store; }
    store::Replica &replica() { return *m_replica; }
    ClusterMembership &membership() { return *m_membership; }

private:
    Result<void> becomeOnlyMember();
    Result<void> startConsensus();
    QList<std::pair<QHostAddress, quint16>> peerListeners() const;
    Result<void> startServices();
    Result<void> listenToPeers();
    void listenToOldPort();
    void lookAtCertificate();
    void repairCertificate();
    bool hasOnlyOneWorker() const;
    void checkPeers();
    reconnect::Query searchQuery() const;
    void noteSighting(const reconnect::Sighting &seen);
    bool isReplacedByWorker(const QString &proof) const;
    void exchangeRemovals();
    void offerMigration();
    void answerRemoved(
        raft::NodeId from, store::PeerKind kind, QByteArrayView payload, bool wasAccepted);
    void makeReplica();
    void membersChanged();
    Result<void> rememberStart();
    void hasDiverged(const Error &why);
    void wasRemoved();
    void schedulePump();
    void tick();

    SystemRandom m_random;
    SeededRandom m_numbers{m_random.next()}; ///< for each write one: the kernel's take too long
    QTimer m_ticks;
    bool m_awaitsPeers = false; ///< the peer port opens with the second member
    QTimer m_looksAtCertificate;
    QTimer m_repairTimer;
    qint64 m_dateAheadMs = 0;        ///< of the monotonic clock, at the last look
    std::function<void()> m_stopped; ///< set: leadership is on its way to another member
    qint64 m_tickedMs = 0;
    int m_stopTicks = 0;
    bool m_heardLeader = false; ///< since the last tick()
    bool m_hasCheckedPeers = false;
    bool m_isAlone = false; ///< nobody takes the lead

    // In the order in which they need each other.
    std::unique_ptr<wal::PosixDisk> m_disk;
    std::unique_ptr<peer::Network> m_network;
    std::unique_ptr<store::Keyspace> m_keyspace;
    std::unique_ptr<wal::ThreadSyncRunner> m_syncs;
    std::unique_ptr<wal::ThreadSyncRunner> m_saves;
    std::unique_ptr<store::Replica> m_replica;
    std::unique_ptr<store::LocalStore> m_store;
    std::unique_ptr<encryption::EncryptedStore> m_encrypted;
    std::unique_ptr<ClusterMembership> m_membership;
    std::unique_ptr<externalstore::Migration> m_migration;
    std::unique_ptr<QObject> m_roleChanges;
    reconnect::Search m_search{
        {[this] { return searchQuery(); }, std::bind_front(&VoterNode::noteSighting, this)}};
    /// A member that has gone back to its logged address announces nothing.
    SingleShotTimer m_forgetFound{
        [this] {
            m_membership->pruneFoundAddresses(true);
            membersChanged();
        },
        60'000};
};

} // namespace qd::node
