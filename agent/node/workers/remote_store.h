// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/node/workers/engine/local_copy.h"
#include "agent/node/workers/voter_link.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

#include <map>

namespace qd::workers {

/// A worker's store. It reads from a local copy of the keys that concern this worker, which a voter
/// keeps up to date, and sends its writes to that voter.
///
/// A read outside sharedRoots() fails with code::denied, and any read before the first copy has
/// arrived with code::unreachable. After a failover all watches end with etcd's error 401.
class RemoteStore final : public QObject, public store::StoreClient {
    Q_OBJECT
public:
    /// Longer than the voter's own timeout, so that its error arrives first.
    static constexpr int kTimeoutMs = 6'000;
    /// How much longer a request may take while the voter keeps sending.
    static constexpr int kBusyVoterMs = 54'000;

    RemoteStore(const QString &machineId, const Clock &clock);
    ~RemoteStore() override;

    /// Call both before start(), and whenever they change. Workers in the list are ignored.
    void setVoters(const QList<control::Member> &voters) { m_link.setVoters(voters); }
    void setCredentials(const security::Credentials &own) { m_link.setCredentials(own); }
    void start() { m_link.start(); }

    /// The copy is being kept up to date.
    bool isConnected() const { return m_isConnected; }
    /// For other calls to the same voter. Null unless isConnected().
    std::shared_ptr<rpc::Connection> connection() const;
    /// The machine ID of the voter; empty unless isConnected().
    const QString &clusterId() const { return m_link.clusterId(); }
    QString voterId() const { return m_isConnected ? m_link.voterId() : QString(); }

    void get(const store::GetRequest &request, store::EventHandler done) override;
    void write(const store::WriteRequest &request, store::EventHandler done) override;
    std::unique_ptr<store::Watch>
    watch(const store::WatchRequest &request, store::WatchHandler handler) override;
    Result<store::Event> getLocal(const store::GetRequest &request) const override;
    Result<quint64>
    walkLocal(const store::GetRequest &request, store::NodeVisitor &visitor) const override;
    Result<store::History> history(const QString &key, bool recursive) const override;
    bool isLeader() const override { return false; }

Q_SIGNALS:
    /// A voter that has a quorum has sent a new copy.
    void connected();
    void disconnected();
    /// An attempt to connect has failed, or a connection has ended. The next attempt follows.
    void refused(const qd::Error &error);

private:
    struct Request {
        Message message;
        store::EventHandler done;
        qint64 deadlineMs = 0;
        QString key = {}; ///< of a write
    };
    struct Watcher;
    class Ticket;

    Result<void> checkReadable(const QString &key) const;
    void enqueue(
        Message::Type type, const QByteArray &payload, store::EventHandler done,
        const store::WriteRequest &write = {});
    void send(Request request);
    void sendQueued();
    void expireRequests();
    Result<void> receive(const Message &message);
    void loadSnapshot(quint64 index);
    void finish(quint64 id, const Result<store::Event> &outcome);
    void linkEnded(const Error &reason);
    void notifyWatchers();
    void notify(Watcher &watcher);

    const Clock &m_clock;
    LocalCopy m_copy;
    QList<Change> m_uncommitted;
    std::vector<std::weak_ptr<Watcher>> m_watchers;
    std::deque<Request> m_queued;
    std::map<quint64, Request> m_inFlight; ///< by ID
    quint64 m_lastId = 0;
    qint64 m_heardMs = 0;
    bool m_isConnected = false;
    SingleShotTimer m_timeout{[this] { expireRequests(); }};
    VoterLink m_link;
};

} // namespace qd::workers
