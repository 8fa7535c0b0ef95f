// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/tasks/relocation.h"
#include "agent/fleet/scheduler/places.h"
#include "shared/protocol/model/fleet_task.h"

namespace qd::fleet {

/// Units that belong together, and go to another machine to even out the load.
struct Shift {
    QStringList units;
    QString from;
    QString to;
    QStringList avoided; ///< machines where one of them has failed
};

/// Finds one shift after the other that makes the load of the machines more even. What cannot leave
/// costs it no more than a look at who has less load and would take it. Pure.
class ShiftSearch {
public:
    using Tasks = QMap<QString, FleetTask>;
    /// Both must outlive it. `tasks`: nobody goes back to where it has failed while that counts.
    ShiftSearch(const ClusterView &view, const Tasks &tasks);
    Q_DISABLE_COPY_MOVE(ShiftSearch)

    /// From the machine with the most load that can give some away. Only what makes both more
    /// equal. What belongs together goes together; a cordoned machine keeps what it has.
    std::optional<Shift> next();
    /// For a person, as long as it has not been carried out.
    QString whyOf(const Shift &shift);
    /// From now on the units are there.
    void carryOut(const Shift &shift);
    /// How many units and machines it has looked at so far.
    quint64 looks() const { return m_looks + m_places.looks(); }

private:
    using Place = Places::Place;
    std::vector<const Place *> givers();
    std::optional<Shift> shiftFrom(const Place &from, qint64 least);
    QList<QStringList> groupsOf(const Needs &there);
    bool stays(const QString &unit, const Requirements &need) const;
    bool runs(const QString &unit) const;
    QStringList avoidedBy(const QStringList &units) const;
    const Place *lighter(const Needs &units, QStringList closed, qint64 below);
    void setClosed(const QString &machineId, bool isClosed);

    const ClusterView &m_view;
    const Tasks &m_tasks;
    Places m_places;
    quint64 m_looks = 0;
};

} // namespace qd::fleet
