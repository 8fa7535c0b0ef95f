// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/store/raft/raft.h"
#include "agent/store/replica/alarms.h"
#include "agent/store/replica/commit_times.h"
#include "agent/store/replica/disk_quota.h"
#include "agent/store/replica/first_start.h"
#include "agent/store/replica/peer_traffic.h"
#include "agent/store/replica/peer_transport.h"
#include "agent/store/replica/renewal_frame.h"
#include "agent/store/replica/replica_faults.h"
#include "agent/store/replica/request_window.h"
#include "agent/store/replica/space_watch.h"
#include "agent/store/replica/state_check.h"
#include "agent/store/replica/state_machine.h"
#include "agent/store/replica/store_clock.h"
#include "agent/store/v3/auto_compactor.h"
#include "agent/store/v3/keyspace.h"
#include "agent/store/wal/snapshotter.h"
#include "agent/store/wal/wal.h"
#include "shared/base/clock.h"

namespace qd::store {

struct ReplicaOptions {
    raft::Config raft; ///< id is the member's
    wal::Identity identity;
    raft::Membership initial; ///< of a new cluster; empty for one that joins
    /// This member has run before: without its log it must not start, or it would forget what it
    /// has voted for and acknowledged.
    bool hasRun = false;
    /// Whether a membership says of a member that it has taken part; null: it never does.
    std::function<bool(const raft::Membership &, raft::NodeId)> saysItCame = {};
    quint64 snapshotEvery = 10'000;
    /// Sooner, when so much has been written since the last. The same on every member.
    qint64 snapshotBytes = 128 * 1024 * 1024;
    /// For followers that are a little behind: so many entries, of so many bytes.
    quint64 keepEntries = 2'000;
    qint64 keepBytes = 4 * 1024 * 1024;
    /// From the MemoryBudget: applied entries that stay in memory, and the event history's values.
    qint64 cachedLogBytes = 1024LL * 1024;
    qint64 maxHistoryBytes = DiskQuota::kUnlimited;
    /// What the store may hold: all of it is in memory, in each snapshot, and on its way to a
    /// member that has lagged (peer::SnapshotInbox::kMost).
    qint64 mostStateBytes = 1024 * 1024 * 1024;
    qint64 clockEveryMs = 500;
    qint64 resendMs = 1'000;
    qint64 segmentSize = wal::kSegmentSize;
    /// A lower quota for the v3 keyspace alone.
    qint64 v3QuotaBytes = DiskQuota::kUnlimited;
    kv::Retention v3Retention = {};
    ReplicaFaults faults; ///< tests only
};

/// What the replica needs of the world. All must outlive it.
struct ReplicaWorld {
    Clock &clock;
    Random &random;
    wal::Disk &disk;
    wal::SyncRunner &syncs;
    wal::SyncRunner &saves; ///< of snapshots: the log's syncs don't wait for them
    PeerTransport &peers;
    StateMachine &machine;
    /// Asks for one call of pump() after everything else that arrived in this round.
    std::function<void()> schedule;
    /// The log failed or the state cannot be read: nothing is acknowledged after it; the
    /// owner ends the process.
    std::function<void(const Error &)> fatal;
    /// The members or their contexts (addresses) changed.
    std::function<void(const raft::Membership &)> membershipChanged;
    /// This member was removed from the cluster: nothing that it does counts any more.
    std::function<void()> removed = {};
    /// Its state is not that of the other members: it must not take part any more, and no restart
    /// mends it. Told instead of `fatal`; null: `fatal` is told.
    std::function<void(const Error &)> diverged = {};
    /// It is about to take part for the first time: to be remembered (ReplicaOptions::hasRun)
    /// before this returns; an error ends it.
    std::function<Result<void>()> begins = {};
    /// The log in memory was cut after a snapshot: much memory may be free now.
    std::function<void()> compacted = {};
};

struct ReplicaStatus {
    raft::Status raft;
    raft::Membership membership;
    raft::Index applied = 0;
    raft::Index snapshotIndex = 0;
    quint64 proposals = 0; ///< of this member since it started
    quint64 proposalsLastSecond = 0;
    quint64 pending = 0; ///< writes that wait for their answer
    quint64 failed = 0;  ///< writes whose time ran out
    quint64 failedReads = 0;
    quint64 syncs = 0;
    quint64 appendsSent = 0; ///< messages with entries, or to find where the logs meet
    quint64 appendsReceived = 0;
    Rate sentRate; ///< of them, of late
    Rate receivedRate;
    std::map<raft::NodeId, FollowerStatistics> followers; ///< of a leader
    std::map<raft::NodeId, PeerStatistics> peers;
    std::map<raft::NodeId, Shipment> shipments; ///< snapshots on their way to others
    QList<Alarm> alarms;
    qint64 leaderSinceUs = 0; ///< wall clock when this member learnt of its leader; 0 = none
};

/// Drives consensus, log, snapshots and state of one member, without I/O of its own, so that it can
/// be hosted by production and by the simulator alike. Wiring: make PosixDisk, ThreadSyncRunner and
/// a transport, start(), then tick() from a timer of one raft tick, receive() for every frame, and
/// pump() once a round of the event loop when `schedule` asked: so that all that arrived meanwhile
/// is one write and one sync.
class Replica {
public:
    using Done = std::function<void(Result<void>)>;

    Replica(const ReplicaOptions &options, const ReplicaWorld &world);
    ~Replica();
    Replica(const Replica &) = delete;
    Replica &operator=(const Replica &) = delete;

    /// Recovers from disk. code::corrupt: the log or the snapshot is damaged; the node must not
    /// run.
    Result<void> start();
    void tick();
    void pump();
    void receive(raft::NodeId from, PeerKind kind, QByteArrayView payload);
    void receiveSnapshot(const raft::Message &message, const QByteArray &state);

    /// `done` comes once, never from inside the call. With no answer in time: code::noLeader when
    /// it was never sent, else code::unknownOutcome. A write whose leader is lost is sent to
    /// the next one at once and applied once.
    void write(const WriteRequest &request, qint64 timeoutMs, EventHandler done);
    /// Linearizable, through read-index.
    void read(const GetRequest &request, qint64 timeoutMs, EventHandler done);
    /// As write(), for a result of kv::encodeRequest(). code::unsupported: the first v3 write
    /// needs every member to support it.
    void writeV3(QByteArray request, qint64 timeoutMs, kv::ResponseHandler done);
    /// Calls `done` when this member has applied every write that was acknowledged before the call.
    /// All calls before a pump share one read-index request, and the last one's timeout.
    void awaitReadIndex(qint64 timeoutMs, Done done);
    /// Runs a request that only reads on this member's state.
    Result<kv::Response> readV3(const kv::Request &request);
    std::unique_ptr<kv::Watch>
    watchV3(const kv::WatchCreateRequest &request, kv::WatchHandler handler)
    {
        return m_v3.watch(request, std::move(handler));
    }
    const kv::Keyspace &v3() const { return m_v3; }
    kv::Status v3Status() const;
    /// Calls `what` with the next pump.
    void defer(std::function<void()> what);
    /// Leader only (code::noLeader with detail "leader"); `done` when the membership that it leads
    /// to is committed and applied.
    void change(const std::vector<raft::MembershipChange> &changes, Done done);
    /// Leader only. `to` nobody: the voter that needs the least. `done` when another member leads,
    /// with its id; an error when this one leads on.
    using Transferred = std::function<void(Result<raft::NodeId>)>;
    void transferLeadership(raft::NodeId to, Transferred done);
    void campaign();
    /// Takes a snapshot, and deletes every log segment and snapshot from before this call.
    void purgeFiles(Done done);

    bool isLeader() const { return m_raft && m_raft->isLeader(); }
    /// How long no leader has been known here; 0 with one. What this member answers from its own
    /// state may be that old.
    qint64 leaderlessMs() const;
    bool isRemoved() const { return m_raft && m_raft->isRemoved(); }
    /// Nobody waits for a write or a read.
    bool isIdle() const { return m_pending.empty() && m_readings.empty(); }
    raft::NodeId leader() const { return m_raft ? m_raft->leader() : raft::kNobody; }
    /// How often one has become known here.
    quint64 leaderChanges() const { return m_leaderChanges; }
    /// As raft has it: the newest in the log. Empty before a newcomer has heard of any.
    const raft::Membership &membership() const { return m_knownMembership; }
    const raft::Membership &appliedMembership() const { return m_appliedMembership; }
    raft::Index applied() const { return m_applied; }
    raft::Index committed() const { return m_raft ? m_raft->commitIndex() : 0; }
    raft::Term term() const { return m_raft ? m_raft->term() : 0; }
    ReplicaStatus status() const;
    const QList<Alarm> &alarms() const { return m_alarms.all(); }
    /// Of what it proposed while it led.
    const DurationHistogram &commitTimes() const { return m_commits.times(); }
    /// For whoever looks for broken invariants; null before start().
    const raft::Raft *consensus() const { return m_raft.get(); }
    const StateMachine &machine() const { return m_world.machine; }
    StateMachine &machine() { return m_world.machine; }

private:
    struct Pending {
        WriteRequest request;
        EventHandler done;
        qint64 deadlineMs = 0;
        qint64 sentMs = 0;
        bool sent = false;
        bool everSent = false;
        int attempts = 0;
        raft::Index since = 0; ///< none of its attempts stands there or before it
        /// Set instead of `request` and `done`.
        QByteArray v3;
        kv::ResponseHandler v3Done;
    };
    struct Reading {
        GetRequest request;
        EventHandler done;
        qint64 deadlineMs = 0;
        qint64 askedMs = 0;
        bool asked = false;
        raft::Index index = 0;     // 0: not known yet
        std::vector<Done> waiters; ///< set instead of `request` and `done`
    };
    struct Changing {
        raft::Term term = 0;
        Done done;
        bool committed = false; ///< a joint membership: the one that follows is waited for
    };

    struct Compaction {
        qint64 appliedBytes = 0;         ///< of all entries applied since the start
        qint64 bytesInSnapshot = 0;      ///< those that the newest snapshot covers
        qint64 bytesAtEviction = 0;      ///< those at the last evictEntries()
        qint64 snapshotBytes = 0;        ///< the size of that snapshot's state
        raft::Index durableSnapshot = 0; ///< the newest one whose marker is on disk
        raft::Index trimIndex = 0;       ///< the last entry that trimHistory() proposed
        bool blocked = false;            ///< a snapshot did not fit; retried once a second
    };

    struct Purge {
        raft::Index index = 0; ///< that the snapshot must cover
        Done done;             ///< null: none is waiting
    };

    struct KeepAlive {
        std::vector<std::pair<quint64, WriteRequest>> queued;
        qint64 startedMs = 0; ///< the last batch
        qint64 announcedMs = 0;
        StoreClock leaderTime;       ///< as announced; only for showing TTLs
        raft::Term clockTerm = 0;    ///< in which this member took over the clock
        raft::Term deadlineTerm = 0; ///< and the deadlines
    };

    Result<raft::Restored> recover();
    Result<void> createLog();
    void wake();
    void fatal(const Error &error);
    Result<void> begin();
    void askAround();
    void judgeFirstStart();
    Acquaintance acquaintance(raft::NodeId with) const;
    /// What state() has only left room for, so that another thread can copy it.
    struct DeferredState {
        DeferredCopies values;
        kv::SnapshotRecords records; ///< they end the state

        void fill(QByteArray &state);
    };
    QByteArray state(DeferredState *deferred = nullptr);
    quint64 stateSum() const;
    Result<void> setState(QByteArrayView bytes);

    // pump
    void handle(raft::Ready ready);
    void install(const raft::SnapshotMeta &meta);
    void persist(const raft::Ready &ready, std::vector<raft::Message> afterSync);
    void sendAll(const std::vector<raft::Message> &messages);
    void sendSnapshot(const raft::Message &message);
    void replaceSnapshot(const Error &damage);
    void apply(const raft::Entry &entry);
    void applyCommand(const raft::Entry &entry);
    void applyChange(const raft::Entry &entry);
    void changesDone();
    void takeReads(const std::vector<raft::Ready::Read> &reads);
    void answerReads();
    void noteMembership();
    void noteFollowers();
    void noteRemoval();
    void checkpoint();
    void tellState(const StateHash &state);
    void sendToMembers(const QByteArray &stateFrame);
    void judgeStates();
    void alarm(Alarm::Kind kind, raft::NodeId member, const QString &sentence);
    void watchSpace();
    void beLow();
    bool mustDrop(const raft::Message &message) const;
    /// With one that was due, and is on disk, the alarm of a damaged one ends.
    enum class Saving { WhenDue, AtOnce };
    void saveSnapshot(Saving saving);
    void snapshotSaved(const raft::SnapshotMeta &meta);
    void removeSuperseded(raft::Index snapshot);
    raft::Index keepFrom(raft::Index snapshot) const;
    void compact(const raft::SnapshotMeta &meta);

    // compaction.cpp
    qint64 keyQuota() const;
    qint64 keyBytes() const;
    qint64 quotaFor(const QString &key) const;
    Result<void> findQuota(qint64 quota) const;
    QString quotaMessage() const;
    qint64 estimatedSnapshotBytes() const;
    qint64 logBytes() const;
    bool isLogOverQuota() const;
    void compactIfNeeded();
    wal::Snapshotter::Keep snapshotsToKeep() const;
    Result<void> findLogSpace(qsizetype valueBytes);
    void trimHistory();
    void evictEntries();
    std::optional<QByteArray> encodeWithEvicted(const raft::Message &message);

    // keep_alive.cpp
    bool mayKeepAlive(const WriteRequest &request) const;
    void startRenewals();
    void grantRenewals(const std::vector<std::pair<quint64, WriteRequest>> &requests);
    void applyRenewals(const RenewalFrame &frame);
    void receiveRenewals(raft::NodeId from, const RenewalFrame &frame);
    std::vector<Command> unappliedCommands() const;
    void tickKeepAlive();
    void handOverClock(bool hasLed);
    void takeOverClock();
    qint64 readClockUs() const;
    bool endReservations();
    /// About that time, but never one that looks like a reservation.
    static qint64 ordinaryExpiry(qint64 atUs);
    qint64 clockIntervalMs();

    // purge.cpp
    void continuePurge();

    // v3.cpp
    bool answerFormatQuery(raft::NodeId from, PeerKind kind, QByteArrayView payload);
    Result<void> proposeV3(quint64 id, const QByteArray &bytes);
    Result<qint64> admitV3(const kv::Request &request);
    void applyV3(raft::Index index, const Command &command);
    void compactV3();
    void startSharedRead();
    void finishSharedRead(Reading &reading, Result<void> result);
    bool isV3Full() const;
    QString v3QuotaMessage() const;

    // requests.cpp
    void submit(Pending pending, qint64 timeoutMs);
    void refuse(Pending &pending, Error error);
    void noteLeader();
    void noteTransfer();
    void endTransfer(const Result<raft::NodeId> &result);
    void route(quint64 id, Pending &pending);
    void routeAll();
    bool remembers(raft::Index since) const;
    void askReads();
    void expireRequests();
    Result<void> findRoom() const;
    Result<void> findRoomToDelete() const;
    bool isFull() const;
    bool grows(const WriteRequest &request) const;
    Result<void> proposeWrite(quint64 id, const WriteRequest &request);
    void commitClock();
    qint64 leaderClockUs();
    Command timed();
    void finish(EventHandler done, Result<Event> result);
    void onForward(raft::NodeId from, QByteArrayView payload);
    void onRefused(QByteArrayView payload);

    ReplicaOptions m_options;
    ReplicaWorld m_world;
    wal::Snapshotter m_snapshots;
    std::unique_ptr<wal::Wal> m_wal;
    std::unique_ptr<raft::Raft> m_raft;
    bool m_failed = false;
    bool m_awake = false;
    bool m_removedTold = false;
    std::optional<FirstStart> m_firstStart; ///< set: it is silent, and asks
    qint64 m_asksSinceMs = 0;
    bool m_waitTold = false;

    raft::Index m_applied = 0;
    qint64 m_clockUs = 0; // committed: part of the state
    StoreClock m_time;
    RequestWindow m_window;
    raft::Index m_snapshotIndex = 0;
    qint64 m_sinceCheckpoint = 0; // bytes of entries
    bool m_snapshotting = false;
    qsizetype m_stateSize = 0; // of the last one
    StateCheck m_states;
    StateHash m_lastSum; // told again now and then: a message may be lost
    Alarms m_alarms;
    SpaceWatch m_space;
    DiskQuota m_quota;
    Compaction m_compaction;
    Purge m_purge;
    KeepAlive m_keepAlive;
    qint64 m_spaceSinceMs = 0; // it was looked at
    std::map<raft::Index, QByteArray> m_received;
    raft::Membership m_appliedMembership; // what a snapshot says: committed, unlike raft's own
    raft::Membership m_knownMembership;

    raft::NodeId m_leader = raft::kNobody;
    raft::Term m_leaderTerm = 0;
    qint64 m_leaderSinceUs = 0;
    qint64 m_leaderlessSinceMs = 0; // while there is none
    PeerTraffic m_traffic;
    CommitTimes m_commits;
    std::map<quint64, Pending> m_pending;
    std::map<quint64, Reading> m_readings;
    quint64 m_lastRead = 0;
    std::map<raft::Index, Changing> m_changing;
    Transferred m_transferred; ///< set: leadership is on its way to another member
    std::vector<std::function<void()>> m_deferred;

    kv::Keyspace m_v3{[this](std::function<void()> what) { defer(std::move(what)); }};
    bool m_v3Enabled = false; // part of the state
    kv::AutoCompactor m_v3Compactor{m_options.v3Retention};
    std::map<raft::Index, qint64> m_v3Puts; // of the entries that this member has proposed
    Reading m_sharedRead;                   // starts with the next pump

    qint64 m_lastClockMs = 0;
    quint64 m_proposals = 0;
    quint64 m_failedWrites = 0;
    quint64 m_failedReads = 0;
    quint64 m_leaderChanges = 0;
    quint64 m_rate = 0;
    quint64 m_rateBase = 0;
    qint64 m_rateSinceMs = 0;
    std::shared_ptr<bool> m_alive; // answers of disk and peers may come after this object
};

} // namespace qd::store
