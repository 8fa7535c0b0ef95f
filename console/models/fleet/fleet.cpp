// SPDX-License-Identifier: GPL-3.0-or-later
#include "fleet.h"

namespace qd::models {

Fleet::Fleet(const NodesModel &nodes, const UnitsModel &units, const Clock &clock)
    : m_board(nodes, units)
    , m_engine(clock)
    , m_presence(nodes, clock)
    , m_placement(units)
    , m_tasks(nodes, units)
    , m_plan(nodes)
{
    // What has been begun is followed.
    connect(&m_plan, &TaskPlan::begun, &m_tasks, &FleetTasks::setCurrentId);
}

void Fleet::setWatched(bool watched)
{
    if (m_watched == watched)
        return;
    m_watched = watched;
    m_board.setWatched(watched);
    m_presence.setWatched(watched);
    m_engine.watch(watched ? m_client : nullptr);
    Q_EMIT watchedChanged();
}

void Fleet::explain(const QString &unit)
{
    m_tasks.setCurrentId({});
    m_placement.setUnit(unit);
}

void Fleet::setClient(session::Client *client)
{
    m_client = client;
    m_engine.watch(m_watched ? client : nullptr);
    m_placement.setClient(client);
    m_tasks.setClient(client);
    m_plan.setClient(client);
    if (!client) {
        m_board.setFilter({});
        m_board.setCurrentKey({});
    }
}

} // namespace qd::models
