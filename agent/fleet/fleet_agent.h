// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/exit_record.h"
#include "agent/fleet/engine/saved_unit.h"
#include "agent/fleet/lease_holder.h"
#include "agent/fleet/state_publisher.h"
#include "agent/fleet/store_mirror.h"
#include "agent/host/systemd/unit_backend.h"
#include "shared/base/clock.h"
#include "shared/base/single_shot_timer.h"

namespace qd::fleet {

/// The agent of this machine: gives the unit engine what is scheduled here, takes away what is not,
/// and reports how the units fare (F5, F72, F74). It never starts a process itself.
///
/// It works only on units that have changed, in the store or in the unit engine.
class FleetAgent : public QObject {
    Q_OBJECT
public:
    /// Whether the unit engine has said that this run of a unit, by its invocation id, has ended
    /// well. It forgets a run that nobody holds, but the journal does not.
    using HasEndedWell = std::function<bool(const QString &unit, const QString &run)>;
    struct Setup {
        QString machineId;
        int ttlSeconds = 30; ///< of states and heartbeats
        int roundMs = 5'000; ///< until a failed task is retried
        int tickMs = 1'000;  ///< until a failed query or write is retried
        HasEndedWell hasEndedWell = {};
    };
    FleetAgent(
        Setup setup, store::StoreClient &store, StoreMirror &mirror, UnitBackend &backend,
        LeaseHolder &leases, const Clock &clock, QObject *parent = nullptr);

    void start();
    /// Adopts no unit before unfence() or fence(). A new voter first replays the store's history,
    /// whose stop and restart requests were carried out long ago.
    void deferAdoption() { m_defersAdoption = true; }
    /// These units have changed in the store. `stopped`: ClusterState::takeStopped().
    void unitsChanged(const QSet<QString> &units, const QSet<QString> &stopped);
    /// While set, every unit is treated as held.
    void setHoldAll(bool hold);
    /// The machine counts as lost: stops what runs, starts nothing (the split-brain rule).
    void fence();
    /// The units that fence() has stopped; empty once the machine is present again.
    QSet<QString> stoppedWhileLost() const;
    /// As fence(), but what runs keeps running.
    void suspend();
    /// The machine is there again, as of this index of the store.
    void unfence();
    /// Unloads everything, on a shutdown that is meant (F83); `done` when nothing runs any more.
    void handOver(std::function<void()> done);
    bool has(const QString &unit) const { return m_found.contains(unit); }
    /// The agent ends, and the units run on. From now on it starts no job: the store might not hear
    /// of its run. Others are started still: who was stopped for a new text would stay so.
    void startNoJobs() { m_ending = true; }
    /// A job that it has started is not in the store as such: the next agent would start it again.
    bool isAheadOfStore() const;

    /// fence() leaves these units running.
    void setAutonomous(const QSet<QString> &units) { m_autonomous = units; }
    /// Whether the mirror shows what this machine is to run, as opposed to the effects of its
    /// absence.
    bool knowsAssignment() const;
    /// Loads and starts those of the units that the unit engine has lost in a reboot. It does
    /// nothing once the machine has been present. Call it again after a failure.
    Task<> resume(QList<SavedUnit> units);

private:
    struct Outcome {
        StartOutcome start;
        qint64 fromSample = 0; ///< the first look that shows the unit as the start has left it
    };
    struct Sample {
        BackendState state;
        qint64 number = 0;
    };
    void connectionChanged(bool connected);
    void adopt();
    void adopted(const QMap<QString, QString> &hashes, const QMap<QString, BackendState> &states);
    /// The job has ended while there was no agent.
    bool hasEndedUnseen(const QString &unit, const BackendState &state) const;
    bool isUntold(const QString &job) const;
    void wake();
    void startRefused(const QString &unit, const Error &why);
    void startEnded(const QString &unit, const QString &result);
    /// The look tells that the start is over, without a run: what no job's end has told.
    void noticeNoRun(const QString &unit, qint64 number, const BackendState &state);
    void keepOutcome(const QString &unit, const StartOutcome &outcome);
    /// What the last start has come to, as far as this look at the unit can tell.
    StartOutcome outcomeOf(const QString &unit, qint64 number, const BackendState &state) const;
    void complain(const QString &unit, const Error &why);
    void round();
    void reconcileAll();
    bool mayResume() const { return !m_wasPresent && !m_leaving; }
    void adoptResumed();
    void awaitReassignment();
    bool isUnassigned(const QString &unit) const;
    void deferUnassigned(QSet<QString> &units);
    void noticeNewRuns(const QSet<QString> &units);
    void runNext();
    void run(const AgentTask &task, UnitBackend::Done done);
    void loadUnit(const AgentTask &task, UnitBackend::Done done);
    void stopUnit(const QString &unit, UnitBackend::Done done);
    void stopAll();
    void endRun(const QString &unit);
    void startUnit(const AgentTask &task, UnitBackend::Done done);
    void startAnswered(const AgentTask &task, const Result<void> &result);
    void beginUnload(const QString &unit, UnitBackend::Done done);
    void finishUnload(const QString &unit);
    void takeBackStates(const QString &unit);
    void tidyAfter(const QString &unit);
    void tick();
    void sampleSoon(const QString &unit);
    void sampleAll();
    void sample();
    void sampled(qint64 number, const QMap<QString, BackendState> &states);
    void publish(const QString &unit);
    void publishExit(const QString &unit, const BackendState &state);
    void removeExit(const QString &unit);
    void publishLaunch(const QString &unit, const BackendState &state, const StateDocument &told);
    QString acknowledgedRequest(const QString &unit, const BackendState &state);
    void keepResult(const QString &unit, const StateDocument &state);
    void forget(const QString &unit);
    const Keys &keys() const { return m_mirror.state().keys(); }

    Setup m_setup;
    store::StoreClient &m_store;
    StoreMirror &m_mirror;
    UnitBackend &m_backend;
    LeaseHolder &m_leases;
    const Clock &m_clock;
    QTimer m_roundTimer;
    QTimer m_tickTimer;
    QTimer m_resyncTimer;
    SingleShotTimer m_soon{[this] { sample(); }, 20};
    QMap<QString, FoundUnit> m_found;
    QMap<QString, qint64>
        m_endsAfter; ///< unit that unloads -> the first look that can tell its end
    QMap<QString, qint64> m_startedAfter; ///< unit that was started -> likewise, its beginning
    QMap<QString, Outcome> m_outcomes;
    QMap<QString, QString> m_runBefore;  ///< unit that was started -> its invocation id before
    QMap<QString, QString> m_runs;       ///< invocation ids as of the last look
    QMap<QString, QString> m_complaints; ///< what was last logged of a unit's tasks
    QSet<QString> m_done;                ///< jobs here that have ended well, as of the last round
    QSet<QString> m_removing;            ///< its files are being taken away
    QList<AgentTask> m_tasks;
    QHash<QString, CrashLoopDetector> m_crashLoops; ///< of the units that have an ExitRecord
    StatePublisher m_publisher;
    QHash<QString, Sample> m_samples;
    QHash<QString, QString> m_acknowledged; ///< the ID of the RunRequest in each unit's state
    QSet<QString> m_toReconcile;            ///< units for the next round
    QSet<QString> m_toSample;
    QSet<QString> m_inSample;
    QSet<QString> m_inFlight; ///< result keys that are being written
    QSet<QString> m_autonomous;
    QMap<QString, bool> m_resumed; ///< the units of resume(), and whether they are launched
    QSet<QString> m_toResume;      ///< those that it has yet to load or start
    QHash<QString, qint64> m_unassignedSinceMs;
    bool m_wasPresent = false;
    bool m_adoptsOnlyNew = false; ///< the next adoption keeps m_found
    std::function<void()> m_handedOver;
    bool m_leaving = false; ///< hands over, and takes nothing any more
    bool m_ending = false;
    QString m_starting; ///< the unit that the engine is asked to start, until it has answered
    bool m_endsStarting = false; ///< its run was ended meanwhile, perhaps ahead of the start
    qint64 m_sampleNumber = 0;
    bool m_adopted = false;
    bool m_adopting = false;
    bool m_defersAdoption = false;
    bool m_working = false;
    bool m_again = false;
    bool m_stale = false; ///< unit files changed since the engine last read them
    bool m_fenced = true; ///< until the machine is there
    bool m_lost = false;  ///< it was, or should have been, and is no longer
    bool m_sampling = false;
    bool m_pinging = false;
    bool m_wakePending = false;
    bool m_holdAll = false;
};

} // namespace qd::fleet
