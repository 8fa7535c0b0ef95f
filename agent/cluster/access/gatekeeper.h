// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/access/registry.h"
#include "agent/cluster/control/worker_directory.h"
#include "agent/store/peer/gate.h"
#include "shared/base/clock.h"
#include "shared/net/rpc/gate.h"

#include <QObject>
#include <functional>

namespace qd::access {

/// How old a record's lastSeen may get before it is written again.
inline constexpr qint64 kLastSeenSeconds = 900;

/// Applies the policy to both TLS ports, and records the consoles that it admits.
class Gatekeeper final : public QObject, public rpc::Gate, public peer::Gate {
    Q_OBJECT
public:
    Gatekeeper(Registry &registry, const Clock &clock, std::function<quint64()> leader);

    void start();
    /// Workers are refused while this is null.
    void setWorkers(control::WorkerDirectory *workers) { m_workers = workers; }

    Result<security::Peer> identify(const QList<QSslCertificate> &chain) const override;
    void admit(const security::Peer &peer, Done done) override;
    Result<void> check(const security::Peer &peer) const override;
    Result<void> permit(const security::Peer &peer, const rpc::Call &call) const override;
    Result<bool> acceptsFrames(const security::Peer &node, raft::NodeId sender) const override;
    bool wasRemoved(raft::NodeId member) const override;
    /// For connections to other members.
    Result<void> checkServer(const QList<QSslCertificate> &chain) const;

    /// Notes that the peer is connected now. A console's record is written if it is out of date.
    void noteSeen(const security::Peer &peer);
    /// When this node last saw each key.
    const QHash<QString, qint64> &seen() const { return m_seen; }
    /// Creates or updates the record of a console that is connected.
    Task<> recordConsole(security::Peer console);

Q_SIGNALS:
    void admitted();

private:
    Task<> decide(security::Peer peer);
    Task<> decideWorker(security::Peer worker);
    /// Registry::sync(), unless it takes longer than `limitMs`.
    Task<> syncWithin(qint64 limitMs);
    qint64 now() const { return m_clock.wallUs() / 1'000'000; }

    Registry &m_registry;
    const Clock &m_clock;
    std::function<quint64()> m_leader;
    control::WorkerDirectory *m_workers = nullptr;
    qint64 m_startedMs = 0;
    bool m_synced = false;
    QHash<QString, qint64> m_seen;
    QSet<QString> m_recording;
};

} // namespace qd::access
