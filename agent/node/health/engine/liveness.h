// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include <QHash>
#include <QStringList>

namespace qd::health {

inline constexpr int kHeartbeatMs = 1'000;

/// Decides which of a voter's workers have stopped sending heartbeats. Times are monotonic.
class Liveness {
public:
    static constexpr qint64 kSuspectAfterMs = 2LL * kHeartbeatMs;
    static constexpr int kTickMs = 250;
    /// If this many workers and more than half of them are silent, the voter's own network is the
    /// likelier cause. Their endpoints then stay until their presence expires.
    static constexpr qsizetype kMinOutageWorkers = 5;
    static constexpr qint64 kOutageHoldMs = 3'000;

    void hear(const QString &worker, qint64 nowMs) { m_workers[worker] = {nowMs, false}; }
    void forget(const QString &worker) { m_workers.remove(worker); }
    bool isEmpty() const { return m_workers.isEmpty(); }

    /// Call it every kTickMs. Returns each worker once when it falls silent.
    QStringList tick(qint64 nowMs);
    /// It has not been heard since tick() returned it.
    bool isSuspect(const QString &worker) const { return m_workers.value(worker).isSuspect; }
    bool isOutage(qint64 nowMs) const { return nowMs < m_outageUntilMs; }

private:
    struct Worker {
        qint64 heardMs = 0;
        bool isSuspect = false;
    };
    QHash<QString, Worker> m_workers;
    qint64 m_tickedMs = 0;
    qint64 m_outageUntilMs = 0;
};

} // namespace qd::health
