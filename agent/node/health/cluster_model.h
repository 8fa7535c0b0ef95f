// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/local_rows.h"
#include "agent/node/health/engine/evidence.h"
#include "agent/node/health/engine/states.h"
#include "agent/node/health/setup.h"
#include "agent/node/health/work_board.h"
#include "shared/base/single_shot_timer.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/cluster_rules.h"
#include "shared/protocol/model/backup.h"
#include "shared/protocol/model/raft_status.h"

#include <QDeadlineTimer>

namespace qd::health {

/// On a voter: applies every rule once a second, for as long as this object exists.
class ClusterModel : public QObject {
public:
    /// How long a request waits for the checks of the nodes.
    static constexpr int kMaxWaitMs = 5'000;

    struct Sources {
        std::function<api::NodeHealth()> ownNodes; ///< this voter and its workers
        std::function<QStringList()> silentWorkers;
    };
    using Done = std::function<void(ClusterModel &)>;

    /// When each problem began, by ID. It outlives the model, which ends between two requests.
    using Onsets = QHash<QString, QDateTime>;

    ClusterModel(const Setup &setup, Sources sources, Onsets &onsets);

    /// Calls `done` after an evaluation that begins after this call.
    void whenEvaluated(Done done);
    /// Ranked. Not empty before the first complete evaluation.
    const Problems &problems() const { return m_problems; }
    Problems advice() const;
    const std::shared_ptr<rpc::Collection<HealthProblem>> &rows() const { return m_rows; }
    const Incidents &incidents() const { return m_incidents; }
    const std::shared_ptr<rpc::Collection<Incident>> &incidentRows() const
    {
        return m_incidentRows;
    }
    QList<api::LostSite> sitesLostWith(const QString &machineId) const;
    /// From now on, states() also has the units that work, which may be many.
    void includeAllUnits();
    /// Likewise for one unit, until many others have been named.
    void includeUnit(const QString &name);
    const QMap<QString, ObjectState> &states() const { return m_states; }
    const std::shared_ptr<rpc::Collection<ObjectState>> &stateRows() const { return m_stateRows; }
    const std::shared_ptr<rpc::Collection<ObjectState>> &nodeRows() const { return m_nodeRows; }

private:
    struct Voter {
        bool isAsked = false;
        std::optional<api::NodeHealth> health; ///< without nodes if the call has failed
        qint64 receivedMs = 0;
    };
    struct Waiter {
        Done done;
        QDeadlineTimer deadline;
    };

    void startRound();
    Task<> evaluate();
    Task<Problems> refreshRows();
    ClusterFacts facts(const WorkRecords &records) const;
    QList<Unit> judgedUnits(const ClusterFacts &facts) const;
    api::NodeHealth gather(const ClusterFacts &facts);
    void ask(const QString &voter);
    IncidentFacts incidentFacts(const Problems &problems, const WorkRecords &records) const;
    void setOnsets(Problems &problems, const IncidentFacts &facts);
    void publishStates(QList<ObjectState> states, const QDateTime &now);
    void publish(Problems problems, const IncidentFacts &facts);

    const Setup &m_setup;
    Sources m_sources;
    Onsets &m_onsets;
    WorkBoard m_board;
    control::LocalRows<QuorumStatus> m_quorum;
    control::LocalRows<RaftStatus> m_raft;
    control::LocalRows<Unit> m_units;
    control::LocalRows<PodGroup> m_pods;
    control::LocalRows<UpdateGroup> m_updateGroups;
    control::LocalRows<AccessEntry> m_certificates;
    control::LocalRows<Backup> m_savedBackups;
    control::LocalRows<IngressRoute> m_routes;
    control::LocalRows<IngressSettings> m_ingress;
    std::optional<control::LocalRows<Unit>> m_allUnits;
    QHash<QString, Voter> m_voters;
    QList<PlannedWork> m_planned;
    Problems m_stallAdvice;
    Problems m_problems;
    std::shared_ptr<rpc::Collection<HealthProblem>> m_rows;
    Incidents m_incidents;
    std::shared_ptr<rpc::Collection<Incident>> m_incidentRows =
        std::make_shared<rpc::Collection<Incident>>(&Incident::id);
    QMap<QString, ObjectState> m_states;
    std::shared_ptr<rpc::Collection<ObjectState>> m_stateRows =
        std::make_shared<rpc::Collection<ObjectState>>(&ObjectState::id);
    std::shared_ptr<rpc::Collection<ObjectState>> m_nodeRows =
        std::make_shared<rpc::Collection<ObjectState>>(&ObjectState::object);
    QStringList m_namedUnits; ///< the latest first
    QList<Waiter> m_waiting;
    SingleShotTimer m_timer{[this] { startRound(); }};
    QObject m_tasks; ///< last, so that the task is cancelled first
};

} // namespace qd::health
