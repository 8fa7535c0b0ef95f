// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/failover_plan.h"

#include "agent/fleet/engine/tasks/relocation.h"

namespace qd::fleet {

namespace {

using Stage = FleetTask::Stage;
using State = UnitMove::State;

constexpr qint64 kLongestDelayS = 3'600;

bool isFailover(const FleetTask &task)
{
    return task.kind == FleetTask::Kind::Failover;
}

/// Whether the unit's next failure goes on from there. Another text begins anew.
bool counts(const FleetTask &task, const PlannedUnit &unit)
{
    return isFailover(task) && task.stage != Stage::Cancelled && task.hash == unit.hash;
}

class Failovers {
public:
    Failovers(const ClusterView &view, const QDateTime &now)
        : m_view(view)
        , m_now(now)
        , m_snapshot(snapshotOf(view))
    {
    }

    TaskRound run(const QMap<QString, FleetTask> &tasks)
    {
        for (const FleetTask &task : tasks) {
            const auto unit = m_view.units.constFind(task.id);
            if (isOpen(task) && (unit == m_view.units.constEnd() || !wantsIt(*unit)))
                end(task, Stage::Cancelled);
        }
        if (m_view.movers) {
            for (const QString &name : *m_view.movers)
                lookIfWanted(*m_view.units.constFind(name), tasks);
        } else {
            for (const PlannedUnit &unit : m_view.units)
                lookIfWanted(unit, tasks);
        }
        return std::move(m_out);
    }

private:
    static bool wantsIt(const PlannedUnit &unit)
    {
        return unit.need.movesOnFailure > 0 && unit.desired == Unit::Target::Launched;
    }
    static bool isOpen(const FleetTask &task)
    {
        return isFailover(task) && task.stage != Stage::Done && task.stage != Stage::Cancelled;
    }
    void end(FleetTask task, Stage how)
    {
        task.next = {};
        task.reason.clear();
        endTask(task, how, m_now);
        m_out.tasks.append(task);
    }

    void lookIfWanted(const PlannedUnit &unit, const QMap<QString, FleetTask> &tasks)
    {
        if (wantsIt(unit))
            look(unit, tasks);
    }
    void look(const PlannedUnit &unit, const QMap<QString, FleetTask> &tasks)
    {
        const FleetTask before = tasks.value(unit.name);
        if (unit.health == Health::Failed) {
            const FleetTask now = failed(counts(before, unit) ? before : begun(unit), unit);
            if (now != before)
                m_out.tasks.append(now);
        } else if (isOpen(before) && before.hash != unit.hash) {
            end(before, Stage::Cancelled);
        } else if (isOpen(before) && unit.health == Health::Well) {
            FleetTask now = before;
            if (!now.moves.isEmpty())
                now.moves.last().state = State::Moved;
            end(now, Stage::Done);
        }
    }
    FleetTask begun(const PlannedUnit &unit) const
    {
        FleetTask out;
        out.id = unit.name;
        out.kind = FleetTask::Kind::Failover;
        out.since = m_now;
        out.hash = unit.hash;
        return out;
    }

    FleetTask failed(FleetTask task, const PlannedUnit &unit)
    {
        if (!task.moves.isEmpty() && task.moves.last().to == unit.target) {
            task.moves.last().state = State::Failed;
            task.moves.last().reason = QStringLiteral("the unit failed");
        }
        if (isGivenUp(task))
            return task;
        task.stage = Stage::Running; // it had run well in between
        task.ended = {};
        if (task.moves.size() >= unit.need.movesOnFailure) {
            giveUp(task, m_now);
            return task;
        }
        if (!task.next.isValid())
            task.next = m_now.addSecs(delayOf(task, unit));
        else if (m_now >= task.next)
            move(task, unit);
        return task;
    }
    static qint64 delayOf(const FleetTask &task, const PlannedUnit &unit)
    {
        qint64 out = unit.need.moveDelay;
        for (qsizetype i = 0; i < task.moves.size() && out < kLongestDelayS; ++i)
            out *= 2;
        return std::min(out, std::max(kLongestDelayS, unit.need.moveDelay));
    }

    void move(FleetTask &task, const PlannedUnit &unit)
    {
        const Tenants &there = m_snapshot.on(unit.target);
        if (!there.contains(unit.name)) { // it goes with one that it belongs to
            task.next = {};
            return;
        }
        const QStringList group = boundTogether(unit.name, there.units());
        const Choice choice = elsewhere(group, task, unit);
        task.reason = choice.node.isEmpty() ? choice.sentence : QString();
        task.next = choice.node.isEmpty() ? m_now.addSecs(delayOf(task, unit)) : QDateTime();
        if (choice.node.isEmpty())
            return;
        const QString from = m_snapshot.nameOf(unit.target);
        reassign(group, unit.target, choice.node, m_snapshot, m_out.moves.writes);
        task.moves.append({unit.name, unit.target, choice.node, State::Moving, {}});
        for (const QString &name : group)
            m_out.moves.reasons.insert(
                name, QStringLiteral("Moved from %1, where %2 failed (move %3 of %4). %5")
                          .arg(from, unit.name)
                          .arg(task.moves.size())
                          .arg(unit.need.movesOnFailure)
                          .arg(choice.sentence));
    }
    /// Where it has not failed yet, if there is such a machine.
    Choice elsewhere(const QStringList &group, const FleetTask &task, const PlannedUnit &unit) const
    {
        const Choice fresh = relocate(group, unit.target, m_snapshot, failedOn(task, unit));
        return fresh.node.isEmpty() ? relocate(group, unit.target, m_snapshot) : fresh;
    }

    const ClusterView &m_view;
    QDateTime m_now;
    Snapshot m_snapshot;
    TaskRound m_out;
};

} // namespace

TaskRound
failoverStep(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now)
{
    return Failovers(view, now).run(tasks);
}

bool isGivenUp(const FleetTask &task)
{
    return isFailover(task) && task.stage == Stage::Stopped;
}

void giveUp(FleetTask &task, const QDateTime &now)
{
    if (!isFailover(task) || task.stage != Stage::Running)
        return;
    task.next = {};
    task.reason.clear();
    endTask(task, Stage::Stopped, now);
}

QStringList failedOn(const FleetTask &failover, const PlannedUnit &unit)
{
    QStringList out;
    if (!counts(failover, unit))
        return out;
    for (const UnitMove &move : failover.moves) {
        out.append(move.from);
        if (move.state == State::Failed)
            out.append(move.to);
    }
    return out;
}

QString failoverText(const FleetTask &task, const Requirements &need)
{
    if (isGivenUp(task) && task.moves.size() < need.movesOnFailure)
        return QStringLiteral("Failed; its failover was cancelled.");
    if (isGivenUp(task))
        return QStringLiteral("Failed; the limit MovesOnFailure=%1 is reached.")
            .arg(need.movesOnFailure);
    if (!isFailover(task) || task.stage != Stage::Running || !task.next.isValid())
        return {};
    if (!task.reason.isEmpty())
        return QStringLiteral("Failed, and cannot move: %1.").arg(task.reason);
    return QStringLiteral("Failed; moves to another node at %1 UTC (move %2 of %3).")
        .arg(task.next.toUTC().toString(QStringLiteral("HH:mm:ss")))
        .arg(task.moves.size() + 1)
        .arg(need.movesOnFailure);
}

} // namespace qd::fleet
