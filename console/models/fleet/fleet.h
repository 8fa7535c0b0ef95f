// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "engine_lease.h"
#include "fleet_board.h"
#include "fleet_tasks.h"
#include "presence_times.h"
#include "task_plan.h"
#include "unit_placement.h"

namespace qd::models {

/// What the workspace Fleet shows. It costs nothing while nobody looks.
class Fleet : public QObject {
    Q_OBJECT
    QML_ELEMENT
    QML_UNCREATABLE("made by the session")
    Q_PROPERTY(qd::models::FleetBoard *board READ board CONSTANT)
    Q_PROPERTY(qd::models::EngineLease *engine READ engine CONSTANT)
    Q_PROPERTY(qd::models::PresenceTimes *presence READ presence CONSTANT)
    Q_PROPERTY(qd::models::UnitPlacement *placement READ placement CONSTANT)
    Q_PROPERTY(qd::models::FleetTasks *tasks READ tasks CONSTANT)
    Q_PROPERTY(qd::models::TaskPlan *plan READ plan CONSTANT)
    Q_PROPERTY(bool watched READ isWatched WRITE setWatched NOTIFY watchedChanged)
public:
    Fleet(const NodesModel &nodes, const UnitsModel &units, const Clock &clock);

    FleetBoard *board() { return &m_board; }
    EngineLease *engine() { return &m_engine; }
    PresenceTimes *presence() { return &m_presence; }
    UnitPlacement *placement() { return &m_placement; }
    FleetTasks *tasks() { return &m_tasks; }
    TaskPlan *plan() { return &m_plan; }
    bool isWatched() const { return m_watched; }
    void setWatched(bool watched);
    void setClient(session::Client *client);
    /// Shows why the unit is where it is, in the place of a task.
    Q_INVOKABLE void explain(const QString &unit);

Q_SIGNALS:
    void watchedChanged();

private:
    session::Client *m_client = nullptr;
    bool m_watched = false;
    FleetBoard m_board;
    EngineLease m_engine;
    PresenceTimes m_presence;
    UnitPlacement m_placement;
    FleetTasks m_tasks;
    TaskPlan m_plan;
};

} // namespace qd::models
