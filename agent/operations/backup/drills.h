// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/drill_copy.h"
#include "shared/net/rpc/collection.h"

namespace qd::backup {

/// Serves the methods and rows of drills on a voter. On the leader, it also runs them.
class Drills final : public QObject {
public:
    explicit Drills(Job job);

    QList<HealthProblem> problems() const;

private:
    using Edit = std::function<void(Drill &)>;

    QList<BackupDrill> rows() const;
    Task<QString> save(api::DrillChange change, bool runsNow);
    Task<BackupDrill> schedule(api::DrillChange change);
    Task<api::DrillProgress> runNow(api::DrillChange change, std::function<void(QString)> report);
    Task<> withdraw(api::Name request);
    Task<api::Items<BackupDrill>> list();

    void decide(operations::Step &step);
    Task<> advance(QString key, Drill seen, Edit edit);
    Task<> forget(QString key);
    Task<> restore(QString key, Drill drill);
    Task<Backup> restoreLocked(QString key, Drill *drill, bool *hasBegun);
    Task<> verify(QString key, Drill drill);
    Task<> remove(QString key, Drill drill);
    Task<> conclude(QString key, Drill drill, Result<void> outcome);
    QString activityOf(const Drill &drill) const;
    qint64 nowMs() const { return m_job.context.kubernetes.nowMs(); }

    Job m_job;
    DrillNode m_nodes{m_job.context};
    operations::Records<Drill> m_drills{m_job.context.agent.store, kDrillRoot, kDrillFormat};
    rpc::Collection<BackupDrill> m_rows{&BackupDrill::name};
    QObject m_tasks;
    operations::Controller m_controller{
        m_job.context.runtime,
        {.name = "restore drills",
         .scope = operations::Scope::LeaderWithPods,
         .records = m_job.catalog.records() << &m_drills,
         .step = std::bind_front(&Drills::decide, this)}};
};

} // namespace qd::backup
