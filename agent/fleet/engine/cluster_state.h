// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/agent_plan.h"
#include "agent/fleet/engine/documents.h"
#include "agent/fleet/engine/exit_record.h"
#include "agent/fleet/engine/reconcile.h"
#include "shared/protocol/model/node.h"

#include <QSet>

namespace qd::fleet {

/// fleet's part of the store as this node knows it, kept up from one key's change to the next.
/// Pure: whoever watches the store feeds it.
class ClusterState {
public:
    explicit ClusterState(Keys keys = Keys());

    /// The key has this value now; nothing: it is gone, with all below it. Keys of others are
    /// passed over. True when it may change what is to be done (not a mere heartbeat or state).
    bool apply(const QString &key, const std::optional<QByteArray> &value);
    void clear();
    /// Pods are not among fleet's keys, so clear() keeps this. False: nothing has changed.
    bool setPodRequests(const QString &machineId, const Resources &requests);

    struct Job {
        QString hash;
        Unit::Target desired = Unit::Target::Inactive;
        QString target;
        QString launchedOn; ///< who sends its heartbeat
        ReasonDocument reason;
        Requirements need;
        QString description;
        bool hasText = false;
        bool keepsResult = false;            ///< how it has ended with an earlier text counts still
        QMap<QString, StateDocument> states; ///< by machine id
        bool exists() const { return !hash.isEmpty(); }
    };

    const Keys &keys() const { return m_keys; }
    const QMap<QString, MachineDocument> &machines() const { return m_machines; }
    /// Whether any machine has systemd as its unit engine.
    bool hasSystemd() const
    {
        return std::ranges::any_of(m_machines, &MachineDocument::usesSystemd);
    }
    /// Whether the machine was a worker when it was last present.
    bool isWorker(const QString &machineId) const { return m_workers.contains(machineId); }
    /// What the machine says of itself, and what was set from outside over that.
    QMap<QString, QString> metadataOf(const MachineDocument &document) const;
    /// Nothing for a unit that is not in the store.
    const Job *job(const QString &name) const;
    /// This list and the next two are in order, and kept until something comes or goes: who reads
    /// one page by page walks the cluster once.
    QStringList unitNames() const;
    QStringList machineIds() const;
    /// Who has told of which unit.
    struct StateKey {
        QString unit;
        QString machineId;

        bool operator==(const StateKey &) const = default;
    };
    /// Those like `filter`, in which an empty field stands for any.
    QList<StateKey> stateKeys(const StateKey &filter) const;
    /// How a launched unit that runs once has ended well; null: it has not, or not with this text,
    /// nor with one that a rollout has replaced since.
    const StateDocument *resultOf(const QString &name) const;
    /// Also one that does not count any more.
    bool keepsResult(const QString &name) const { return m_results.contains(name); }
    std::optional<QString> text(const QString &hash) const;
    const std::optional<LeaseDocument> &lease() const { return m_lease; }
    Policy policy() const { return m_policy; }
    const RebalancePolicy &rebalancePolicy() const { return m_rebalance; }
    /// Whether what `Global=true` makes void is refused, instead of being warned of.
    bool isStrict() const { return m_isStrict; }
    const QMap<QString, FleetTask> &tasks() const { return m_tasks; }
    /// Whether a unit has failed where it is, and wants to go elsewhere then.
    bool hasFailures() const { return !m_failed.isEmpty(); }
    /// Whether the machine takes new units.
    Node::Cordon cordonOf(const QString &machineId) const;

    /// What the engine decides on. `names`: how machines are called, lost ones too.
    ClusterView view(const QMap<QString, QString> &names) const;
    /// One machine, or unit, of that; nothing when it is none of it.
    std::optional<Machine> machine(const QString &id, const QMap<QString, QString> &names) const;
    std::optional<PlannedUnit> plannedUnit(const QString &name) const;
    /// What of it may be another one since the last call.
    struct PlanChanges {
        bool all = false;
        QSet<QString> machines;
        QSet<QString> units;
        QSet<QString> fared; ///< units that may be no other ones, but may fare otherwise
    };
    PlanChanges takePlanChanges() { return std::exchange(m_planChanges, {}); }
    /// The text that the machine is to have of the unit: not all get a global one's new text at
    /// once.
    QString hashOn(const QString &machineId, const QString &unit) const;
    /// What a machine is to have.
    QMap<QString, WantedUnit> wantedOn(const QString &machineId) const;
    /// The same for some units only, at a cost that does not depend on the others.
    QMap<QString, WantedUnit> wantedOn(const QString &machineId, const QSet<QString> &units) const;
    /// The global units that a conflict keeps off the machine. A unit that is scheduled there takes
    /// precedence over a global unit; among global units, the first name does.
    QSet<QString> excludedGlobals(const Machine &machine) const;
    RunRequest requestOf(const QString &unit) const { return m_requests.value(unit); }
    bool isHeld(const QString &unit) const { return m_held.contains(unit); }
    /// Units whose desired state has left `launched` since the last call.
    QSet<QString> takeStopped() { return std::exchange(m_stopped, {}); }
    /// Nothing for a unit that is not in the store.
    std::optional<Unit> row(const QString &name, const QMap<QString, QString> &names) const;
    /// Number of units that a machine has to carry.
    int load(const QString &machineId) const;
    /// The units that are scheduled to a machine.
    QSet<QString> scheduledTo(const QString &machineId) const
    {
        return m_scheduled.value(machineId);
    }
    /// Units whose rows may have changed since the last call.
    QSet<QString> takeChanged() { return std::exchange(m_changed, {}); }
    /// How many units and machines it has looked at for the answers that concern several of them:
    /// what the work grows with.
    quint64 looks() const { return m_looks; }

private:
    bool applyMachine(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyPolicy(const QString &which, const std::optional<QByteArray> &value);
    bool applyCapacity(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyText(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyJob(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyState(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyResult(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyTask(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyRequest(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyHeld(const QStringList &path, const std::optional<QByteArray> &value);
    bool applyExit(const QStringList &path, const std::optional<QByteArray> &value);
    void showExitAndVersion(Unit &unit, const Job &job) const;
    void markInstancesChanged(const QString &name);
    void showRequestAndHold(Unit &unit, const Job &job) const;
    WantedUnit wanted(const QString &machineId, const QString &name, const Job &job) const;
    void noteConflicts(const QString &name);
    void rivalChanged(const QString &name);
    QStringList machinesExcluding(const QString &global) const;
    void readText(const QString &name, Job &job) const;
    QMap<QString, UnitCopy> copiesOf(const QString &name, const Job &job) const;
    void forgetUnitLists();
    void forgetIfEmpty(const QString &name);
    void noteFailure(const QString &name);
    QString once(const QString &text) { return *m_words.insert(text); }
    void setTarget(const QString &name, QString &target, const QString &machineId);
    std::optional<PlannedUnit> planned(const QString &name, const Job &job) const;
    void noteGlobal(const QString &name, const Job &job);
    void globalsChanged(const std::optional<Machine> &before, const std::optional<Machine> &now);
    /// Calls `visit(name, job)` for each unit that the machine is to have.
    template <class Visit>
    void eachOn(const QString &machineId, Visit visit) const;
    Machine machineOf(const MachineDocument &document) const
    {
        return {
            document.id,
            {},
            metadataOf(document),
            cordonOf(document.id) != Node::Cordon::None,
            m_capacities.value(document.id),
            m_podRequests.value(document.id)};
    }
    void fillGlobal(Unit &unit, const Job &job, const QMap<QString, QString> &names) const;

    Keys m_keys;
    QMap<QString, MachineDocument> m_machines;
    QMap<QString, QMap<QString, QString>> m_metadata; ///< set from outside, over the machine's own
    QSet<QString> m_workers;
    QMap<QString, Resources> m_capacities;
    QHash<QString, Resources> m_podRequests;
    Policy m_policy = Policy::Spread;
    RebalancePolicy m_rebalance;
    bool m_isStrict = false;
    QMap<QString, QString> m_texts;            ///< by hash
    QMap<QString, Job> m_jobs;                 ///< by unit name
    QMultiHash<QString, QString> m_textless;   ///< hash -> units whose text has not come yet
    QHash<QString, QSet<QString>> m_scheduled; ///< machine id -> units with that target
    QHash<QString, qsizetype> m_globals;       ///< unit -> how many machines have its metadata
    QMap<QString, StateDocument> m_results;    ///< by unit name
    QSet<QString> m_failed;                    ///< of the units that go elsewhere then
    QMap<QString, QSet<QString>> m_rivals;     ///< global unit -> the units that it conflicts with
    QHash<QString, RunRequest> m_requests;     ///< by unit name
    QMap<QString, ExitRecord> m_exits;         ///< by "<unit>,<machine>"
    QSet<QString> m_held;
    QSet<QString> m_stopped;
    std::optional<LeaseDocument> m_lease;
    QMap<QString, FleetTask> m_tasks; ///< by id
    QSet<QString> m_words; ///< ids, hashes and words that stand in many keys: each is held once
    QSet<QString> m_changed;
    PlanChanges m_planChanges{true, {}, {}, {}};
    mutable std::optional<QStringList> m_unitNames;
    mutable std::optional<QStringList> m_machineIds;
    mutable std::optional<QList<StateKey>> m_stateKeys;
    mutable StateKey m_stateFilter; ///< that those were chosen by
    mutable quint64 m_looks = 0;
};

} // namespace qd::fleet
