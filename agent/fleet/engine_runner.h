// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/planner.h"
#include "agent/fleet/engine/tasks/kept_view.h"
#include "agent/fleet/store_mirror.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

namespace qd::fleet {

/// How machines are called, by id; lost ones too.
using MachineNames = std::function<QMap<QString, QString>()>;
/// The pods that a drain of this machine has to remove.
using PodSource = std::function<DrainedPods(const QString &machineId)>;

/// The engine of this node: holds the lease when it can, and while it does, carries out the rounds
/// of a Planner (F71, F72), and then those of the tasks.
class EngineRunner : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        int intervalMs = 2'000;
        int leaseSeconds = 10;
        /// How long after its start the engine believes in machines that it has not seen yet: after
        /// a power cut of all, the first one up must not take everything.
        int graceMs = 30'000;
        /// The same grace follows an outage of the store, for workers or else for all machines.
        bool awaitsAllAfterOutage = false;
    };
    EngineRunner(
        Setup setup, store::StoreClient &store, StoreMirror &mirror, const Clock &clock,
        MachineNames names, QObject *parent = nullptr);

    void start();
    /// Gives the lease back.
    void stop();
    bool leads() const { return m_clock.monotonicMs() < m_leadsUntilMs; }

    /// Whether this node is the cluster's leader, which runs every controller: the holder of the
    /// lease, or while no current agent can hold it, the store's leader.
    bool isLeader() const { return m_isLeader; }
    /// The cluster uses pods. From now on, this engine takes the lease from one that cannot
    /// schedule them.
    void enablePods();
    void setPodSource(PodSource source) { m_podSource = std::move(source); }
    DrainedPods podsOn(const QString &machineId) const
    {
        return m_podSource ? m_podSource(machineId) : DrainedPods();
    }
    /// Null unless this engine leads and has planned.
    Planner *planner() { return leads() && m_planner ? &*m_planner : nullptr; }
    void planSoon();
    void setAutonomyDefault(bool isDefault) { m_isAutonomyDefault = isDefault; }

Q_SIGNALS:
    /// After each round, including the empty rounds of an engine that does not lead.
    void planned();
    void leaderChanged();

private:
    void tick();
    bool wasRemoved(const QString &holder);
    void claim();
    void claimed(const Result<store::Event> &event, qint64 sentMs);
    void round();
    void plan();
    /// The planner knows what the mirror shows, and so does the tasks' view.
    void informPlanner();
    template <class Listener>
    void tell(Listener &listener, const QSet<QString> &machines, const QSet<QString> &units) const;
    void noticeRenewal();
    void updateLeader();
    void noticeOutage();
    bool isStarting() const;
    bool awaitsMachines() const;
    bool isAwaited(const PlannedUnit &unit) const;
    void withholdAwaited(const QSet<QString> &units);
    void forgetPlans();
    void carryOut(const EngineRound &round);
    void mindTasks();
    bool takeOverTasks(const QDateTime &now);
    bool isTimeToBalance();
    void replace(store::WriteRequest request, bool isNew = false);
    bool isMovingUnits() const;
    void writeTargets(const QList<TargetWrite> &writes);
    void writeTarget(QList<TargetWrite> ofOneUnit);
    void writeReasons(const EngineRound &round);
    void send(const store::WriteRequest &request, std::function<void(bool)> then = {});

    Setup m_setup;
    store::StoreClient &m_store;
    StoreMirror &m_mirror;
    const Clock &m_clock;
    MachineNames m_names;
    PodSource m_podSource;
    std::optional<qint64> m_podsSinceMs;
    QTimer m_timer;
    QTimer m_renewalTimer;
    std::optional<qint64> m_leaseEndUs;
    SingleShotTimer m_graceOver{[this] { round(); }};
    SingleShotTimer m_soon;           ///< a unit that was moved may run by now
    QSet<QString> m_seen;             ///< machines that have been there since the start
    std::optional<Planner> m_planner; ///< as long as this engine leads
    QMap<QString, QString> m_told;    ///< how the planner calls the machines
    QSet<QString> m_awaited;        ///< units of machines that may come yet: it knows none of them
    QSet<QString> m_doubtful;       ///< units of which it takes for done what has failed
    std::optional<KeptView> m_view; ///< as long as there are tasks
    qint64 m_startedMs = 0;
    qint64 m_graceFromMs = 0; ///< the start, or the end of the latest outage
    qint64 m_lastChangeMs = 0;
    qint64 m_balanceAtMs = 0; ///< when to look next whether the load is even
    qint64 m_leadsUntilMs = 0;
    qint64 m_vacantSinceMs = 0; ///< since then, this node has led the store and seen no renewal
    bool m_isLeader = false;
    quint64 m_leaseIndex = 0;
    bool m_wasStarting = true; ///< as of the last round
    bool m_isAutonomyDefault = false;
    /// The grace follows the start, or an outage in which presence keys may have expired.
    bool m_awaitsAutonomous = true;
    bool m_claiming = false;
    QString m_memberHolder; ///< the latest holder of the lease that was seen as a member
    bool m_isNew = false;   ///< it leads, and has not looked at the tasks yet
    bool m_stopped = false;
    int m_inFlight = 0;
    bool m_failed = false;      ///< a write of the last round
    quint64 m_writtenIndex = 0; ///< the mirror must have seen this before the next round
};

} // namespace qd::fleet
