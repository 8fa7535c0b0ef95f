// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine_runner.h"
#include "agent/fleet/fleet_agent.h"
#include "agent/fleet/loss_watch.h"
#include "agent/fleet/presence.h"
#include "agent/fleet/restore_hold.h"
#include "agent/fleet/task_registry.h"
#include "agent/fleet/unit_registry.h"
#include "shared/async/task.h"
#include "shared/protocol/model/placement.h"

#include <memory>

namespace qd::fleet {

/// fleet on one node: the machine's presence, the engine that places units (on one node at a time),
/// the agent that runs what is placed here, and the view of it all that every node has.
class Service : public QObject {
    Q_OBJECT
public:
    struct Setup {
        QString machineId;
        QString address; ///< that the others and fleet's tools show
        QMap<QString, QString> metadata;
        QString version;
        int presenceTtl = 30;    ///< seconds; the engine's and the agent's pace follow from it
        Resources capacity = {}; ///< that the machine has for units; zeros: it does not say
        FleetAgent::HasEndedWell hasEndedWell = {};
        QString restoreMarker = {}; ///< see RestoreHold
        bool isWorker = false;      ///< it never runs the scheduler
        /// Without the store, units keep running instead of being stopped.
        bool keepsUnitsWhenCutOff = false;
        QString roleChangeFile = {}; ///< see prepareRoleChange(); must not outlive a reboot
    };
    /// `store` and `clock` must outlive it. `names`: how the members are called, lost ones too.
    /// Without a guard no unit with SingleInstance=true is started.
    Service(
        Setup setup, store::StoreClient &store, std::unique_ptr<UnitBackend> backend,
        const Clock &clock, MachineNames names, std::unique_ptr<LeaseGuard> guard = {},
        QObject *parent = nullptr);
    ~Service() override;

    void start();
    /// Where consensus tells who answers, a machine is missed within seconds; unless presences are
    /// so short that they tell it as well.
    void setHeard(LossWatch::Heard heard);
    /// Before release(), if another run of the agent follows at once. It too may cause mustStay().
    void announceRestart();
    /// The agent ends, the machine does not: another engine may lead at once, the units run on.
    /// It should not end while mustStay(), but for a limit of time.
    void release();
    bool mustStay() const { return m_agent.isAheadOfStore() || !m_stopDelay.expired(); }
    /// Leaves the cluster in order (F83): stops the units here, gives back lease and presence; then
    /// `done`, at the latest after `kLeaveMs`. Not for a mere restart of the agent.
    void leave(std::function<void()> done);
    static constexpr int kLeaveMs = 10'000;

    /// A node cannot renew its presence between losing one role and starting in the other. This
    /// extends the presence by kRoleChangeMs, and records that for the next agent.
    Task<> prepareRoleChange();
    static constexpr int kRoleChangeMs = 60'000;

    /// These units keep running without the store. `isDefault` is the cluster setting.
    void setAutonomy(bool isDefault, const QList<SavedUnit> &units);

    FleetAgent &agent() { return m_agent; }
    Presence &presence() { return m_presence; }
    UnitRegistry &registry() { return m_registry; }
    TaskRegistry &tasks() { return m_taskRegistry; }
    UnitBackend &backend() { return *m_backend; }
    EngineRunner &engine() { return m_engine; }
    const Resources &capacity() const { return m_setup.capacity; }
    /// Reserves a part of the machine's capacity for pods.
    void setPodRequests(const QString &machineId, const Resources &requests);
    /// Why no pod may start; empty unless pods are held after a restore. See stateChanged().
    QString podHold() const;
    bool isEngineLeader() const { return m_engine.leads(); }
    /// The store has been read, so that what follows tells something.
    bool isReady() const { return m_mirror.isReady(); }

    /// All that fleet keeps in the store, as this node knows it.
    const ClusterState &state() const { return m_mirror.state(); }
    ClusterView view() const { return state().view(m_names); }
    QStringList unitNames() const { return m_mirror.state().unitNames(); }
    std::optional<Unit> unit(const QString &name) const;
    /// The stored text.
    std::optional<QString> text(const QString &unit) const;
    /// The machine to ask about a unit: where it is scheduled; of a global unit this one, or else
    /// the first that has it. code::notFound: no such unit, or it is nowhere;
    /// code::nodeUnreachable: it is on a machine that is lost.
    Result<QString> placeOf(const QString &unit) const;
    int unitCount(const QString &machineId) const;
    /// Whether the machine is one of the cluster's, there or lost.
    bool knows(const QString &machineId) const;
    /// Why the unit is where it is, or nowhere. code::notFound.
    Result<Placement> explain(const QString &unit) const;

Q_SIGNALS:
    /// The rows of these units may be other ones now.
    void unitsChanged(const QSet<QString> &units);
    void tasksChanged();
    /// release() has been called. mustStay() is true while a receiver keeps a copy of `delay`.
    void stopping(const std::shared_ptr<void> &delay);
    /// Likewise for announceRestart().
    void restarting(const std::shared_ptr<void> &delay);
    /// leave() has been called.
    void leaving();
    /// Any change of state(). While there is a quorum, lease renewals cause one every few seconds.
    void stateChanged();

private:
    void resumeRoleChange();
    void mirrorChanged(bool decisive);
    QSet<QString> takeRenamedUnits();
    QString machineWithGlobal(const QString &unit, const Requirements &need) const;

    Setup m_setup;
    store::StoreClient &m_store;
    const Clock &m_clock;
    MachineNames m_readNames;
    QMap<QString, QString> m_names;
    QMap<QString, FleetTask> m_tasks; ///< that were told of
    std::unique_ptr<UnitBackend> m_backend;
    StoreMirror m_mirror;
    UnitRegistry m_registry;
    TaskRegistry m_taskRegistry;
    Presence m_presence;
    std::unique_ptr<LeaseGuard> m_guard;
    LeaseHolder m_leases;
    FleetAgent m_agent;
    EngineRunner m_engine;
    RestoreHold m_restoreHold;
    bool m_isRestoring = m_restoreHold.isPending(); ///< until state() includes the held/ keys
    std::unique_ptr<LossWatch> m_losses;
    std::function<void()> m_left;
    std::weak_ptr<void> m_stopDelay;
    mutable QMap<QString, int> m_loads; ///< by machine id: those asked for since the last change
};

} // namespace qd::fleet
