// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/drain_plan.h"

#include "agent/fleet/engine/tasks/relocation.h"
#include "shared/formats/unitfile/unit_name.h"
#include "shared/protocol/model/pod_move.h"

#include <QSet>

namespace qd::fleet {

namespace {

using Stage = FleetTask::Stage;
using State = UnitMove::State;

/// Units of one template stand in for each other; a plain one stands alone.
QString kindOf(const QString &unit)
{
    const QString model = unitfile::templateOf(unit);
    return model.isEmpty() ? unit : model;
}

bool isStillThere(const UnitMove &move)
{
    return move.state == State::Waiting || move.state == State::Blocked;
}

class Drains {
public:
    Drains(const ClusterView &view, const QDateTime &now)
        : m_view(view)
        , m_now(now)
        , m_snapshot(snapshotOf(view))
    {
    }

    TaskRound run(const QMap<QString, FleetTask> &tasks)
    {
        QList<FleetTask> now = tasks.values();
        for (FleetTask &task : now) {
            if (task.cordonsNode() && hasLeft(task.id))
                endTask(task, Stage::Cancelled, m_now);
            if (isRunning(task))
                follow(task);
        }
        for (FleetTask &task : now) {
            if (isRunning(task))
                goOn(task);
            if (task != tasks.value(task.id))
                m_out.tasks.append(task);
        }
        return std::move(m_out);
    }

private:
    static bool isRunning(const FleetTask &task)
    {
        return task.kind == FleetTask::Kind::Drain && task.stage == Stage::Running;
    }
    bool hasLeft(const QString &machine) const
    {
        return !m_view.names.isEmpty() && !m_view.names.contains(machine) &&
               !m_view.machines.contains(machine);
    }

    /// What has become of its units since the last round.
    void follow(FleetTask &task)
    {
        const QList<UnitMove> pods = followPods(task);
        task.moves.removeIf([this](const UnitMove &move) { return !isWanted(move.unit); });
        QSet<QString> known;
        for (UnitMove &move : task.moves) {
            known.insert(move.unit);
            move = followed(move, m_view.units.value(move.unit));
            if (move.state == State::Moving || move.state == State::Failed)
                m_underWay[kindOf(move.unit)].append(move.unit);
        }
        m_snapshot.on(task.id).each([&](const QString &unit, const Requirements &) {
            if (isWanted(unit) && !known.contains(unit))
                task.moves.append({unit, task.id, {}, State::Waiting, {}});
        });
        task.moves += pods;
    }
    /// The node controller evicts pods; the drain only reports them and waits.
    QList<UnitMove> followPods(const FleetTask &task) const
    {
        QMap<QString, UnitMove> pods;
        for (const UnitMove &move : task.moves) {
            if (isPodMove(move) || (isVolumeMove(move) && !move.to.isEmpty()))
                pods.insert(move.unit, {move.unit, move.from, move.to, State::Moved, {}});
        }
        const DrainedPods remaining = m_view.pods.value(task.id);
        for (const UnitMove &move : remaining.moves)
            pods.insert(move.unit, move);
        return pods.values();
    }
    bool isWanted(const QString &unit) const
    {
        const auto it = m_view.units.constFind(unit);
        return it != m_view.units.constEnd() && it->desired != Unit::Target::Inactive &&
               !it->need.global && !it->need.isOver;
    }

    void goOn(FleetTask &task)
    {
        const auto isOpen = [](const UnitMove &move) {
            return isStillThere(move) || move.state == State::Moving;
        };
        if (std::none_of(task.moves.begin(), task.moves.end(), isOpen) &&
            m_view.pods.value(task.id).isFinal)
            return endTask(task, Stage::Done, m_now);
        if (task.deadline.isValid() && m_now >= task.deadline)
            return endTask(task, Stage::DeadlinePassed, m_now);
        for (qsizetype i = 0; i < task.moves.size(); ++i) {
            if (isStillThere(task.moves[i]) && !isPodMove(task.moves[i]) &&
                !isVolumeMove(task.moves[i]))
                letGo(task, task.moves[i]);
        }
    }

    void letGo(FleetTask &task, UnitMove &move)
    {
        const QStringList group = boundTogether(move.unit, m_snapshot.on(task.id).units());
        const QString first = whoIsBefore(group, task.atOnce);
        if (!first.isEmpty()) {
            move.reason = QStringLiteral("waiting for %1 to start").arg(first);
            return;
        }
        const Choice choice = relocate(group, task.id, m_snapshot);
        if (choice.node.isEmpty()) {
            move.state = State::Blocked;
            move.reason = choice.sentence;
            return;
        }
        reassign(group, task.id, choice.node, m_snapshot, m_out.moves.writes);
        for (UnitMove &each : task.moves) {
            if (group.contains(each.unit))
                leaves(each, choice);
        }
    }
    /// One of their templates' units that has to run first; empty: they may go.
    QString whoIsBefore(const QStringList &units, int atOnce) const
    {
        for (const QString &unit : units) {
            const QStringList underWay = m_underWay.value(kindOf(unit));
            if (underWay.size() >= std::max(1, atOnce))
                return underWay.first();
        }
        return {};
    }
    void leaves(UnitMove &move, const Choice &choice)
    {
        const PlannedUnit unit = m_view.units.value(move.unit);
        move = setOut(unit, choice.node);
        if (move.state == State::Moving)
            m_underWay[kindOf(move.unit)].append(move.unit);

        const QString from = m_snapshot.nameOf(move.from);
        QString origin = QStringLiteral("Moved from %1 by a drain").arg(from);
        if (const QStringList &state = unit.need.stateDirectories; !state.isEmpty()) {
            const QString left = kStartsEmptyReason + "its StateDirectory= " + state.join(", ") +
                                 ", which stay on " + from;
            move.reason += (move.reason.isEmpty() ? "" : "; ") + left;
            origin += "; " + left;
        }
        m_out.moves.reasons.insert(move.unit, origin + ". " + choice.sentence);
    }

    const ClusterView &m_view;
    QDateTime m_now;
    Snapshot m_snapshot;
    QMap<QString, QStringList> m_underWay; ///< by template: who does not run again yet
    TaskRound m_out;
};

} // namespace

TaskRound
drainPlan(const QMap<QString, FleetTask> &tasks, const ClusterView &view, const QDateTime &now)
{
    return Drains(view, now).run(tasks);
}

} // namespace qd::fleet
