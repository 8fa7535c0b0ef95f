// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/node/health/work_board.h"

#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/cluster.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/api/methods/reboots.h"
#include "shared/protocol/api/methods/volumes.h"

namespace qd::health {

WorkBoard::WorkBoard(const Setup &setup)
    : m_nodes(setup.agent.methods, api::kNodes)
    , m_reboots(setup.agent.methods, api::kRebootQueues)
    , m_tasks(setup.agent.methods, api::kFleetTasks)
    , m_applications(
          setup.agent.methods, api::kApplications,
          [](const ApplicationRecord &row) { return !row.order.isEmpty(); })
    , m_volumes(setup.agent.methods, api::kVolumes)
    , m_backups(setup.agent.methods, api::kBackupStatus)
{
}

Task<> WorkBoard::refresh()
{
    std::vector<Task<>> reads;
    const auto addReads = [&reads](auto &...rows) { (reads.push_back(rows.refresh()), ...); };
    addReads(m_tasks, m_applications, m_volumes, m_backups, m_nodes, m_reboots);
    Result<void> outcome;
    for (const Task<> &read : reads) {
        if (const auto refreshed = co_await read; !refreshed)
            outcome = refreshed;
    }
    co_return outcome;
}

WorkRecords WorkBoard::records() const
{
    return {m_nodes.rows().values(),   m_reboots.rows().values(),
            m_tasks.rows().values(),   m_applications.rows().values(),
            m_volumes.rows().values(), m_backups.rows().value("backup")};
}

} // namespace qd::health
