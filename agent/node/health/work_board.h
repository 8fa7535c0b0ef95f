// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/local_rows.h"
#include "agent/node/health/engine/running_work.h"
#include "agent/node/health/setup.h"

namespace qd::health {

/// On a voter: the records of the operations, from its own collections. It runs no check.
class WorkBoard {
public:
    explicit WorkBoard(const Setup &setup);

    /// After a failure, it has the records that it could read.
    Task<> refresh();
    WorkRecords records() const;

private:
    control::LocalRows<Node> m_nodes;
    control::LocalRows<RebootQueue> m_reboots;
    control::LocalRows<FleetTask> m_tasks;
    control::LocalRows<ApplicationRecord> m_applications;
    control::LocalRows<LocalVolume> m_volumes;
    control::LocalRows<BackupStatus> m_backups;
};

} // namespace qd::health
