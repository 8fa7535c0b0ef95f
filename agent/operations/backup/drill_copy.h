// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/backup/engine/drill.h"
#include "agent/operations/backup/engine/drill_plan.h"
#include "agent/operations/backup/jobs.h"

/// Creates, observes and deletes the copy of an application that a drill starts.
namespace qd::backup {

/// The part that runs on the copy's node, which may be a worker.
class DrillNode {
public:
    explicit DrillNode(const operations::Context &context);

    /// These run on the node with this machine ID.
    Task<> checkOn(const QString &machineId, const api::DrillRoom &request);
    Task<> eraseOn(const QString &machineId, const QString &ns);

private:
    Task<> check(api::DrillRoom request);
    Task<> erase(api::Name request);

    operations::Context m_context;
    QObject m_tasks;
};

struct DrillCopy {
    QString ns;
    QString backup;
    DrillPlan plan;
    kube::ObjectPtr node;
};

/// Chooses the newest backup, and a node that has room. It changes nothing.
Task<DrillCopy> prepareCopy(Job job, OpenTarget *open, DrillNode *nodes, Drill drill);
Task<> createCopy(Job job, OpenTarget *open, DrillCopy copy);
/// Ends when the copy has been healthy for a while. The timeout starts with each call, so the time
/// that the cluster was down does not count.
Task<> awaitHealthyCopy(kube::Context context, Drill drill);
/// It can be repeated, and accepts any part of a copy.
Task<> deleteCopy(Job job, DrillNode *nodes, Drill drill);

} // namespace qd::backup
