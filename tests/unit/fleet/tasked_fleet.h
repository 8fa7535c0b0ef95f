// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/fleet/engine/cluster_state.h"
#include "agent/fleet/engine/tasks/rollout_plan.h"

namespace qd::test {

using namespace qd::fleet;
using Stage = FleetTask::Stage;
using State = UnitMove::State;

/// a, b, c ... stand for the machines' ids: node-1, node-2, node-3 ...
inline QString idOf(int number)
{
    return QString(32, QLatin1Char(char('a' + number - 1)));
}

inline QString named(const char *unit)
{
    return QString::fromLatin1(unit) + QStringLiteral(".service");
}

/// A fleet whose engine's writes are carried out as the store would. What a machine gets runs when
/// the test says so.
struct Fleet {
    ClusterView view;
    QMap<QString, FleetTask> tasks;
    QDateTime now = QDateTime::fromMSecsSinceEpoch(1'700'000'000'000, Qt::UTC);

    explicit Fleet(int machines)
    {
        for (int i = 1; i <= machines; ++i) {
            const QString name = QStringLiteral("node-%1").arg(i);
            view.machines.insert(idOf(i), {idOf(i), name, {}});
            view.names.insert(idOf(i), name);
        }
    }
    /// A unit that runs on the machine; on none: it is to be placed.
    void add(const char *unit, int machine, const QByteArray &fleet = {})
    {
        const QString name = named(unit);
        const Requirements need = readRequirements(name, unitfile::parse("[X-Fleet]\n" + fleet));
        const QString target = machine > 0 ? idOf(machine) : QString();
        view.units.insert(name, {name, need, Unit::Target::Launched, target, Health::Well});
    }
    /// The machine has the metadata disk=ssd.
    void giveDisk(int machine)
    {
        view.machines[idOf(machine)].metadata.insert(QStringLiteral("disk"), QStringLiteral("ssd"));
    }
    /// The number of its machine; 0: none has it.
    int placeOf(const char *unit) const
    {
        const QString target = view.units.value(named(unit)).target;
        return target.isEmpty() ? 0 : target[0].unicode() - 'a' + 1;
    }
    void carryOut(const EngineRound &round)
    {
        for (const TargetWrite &write : round.writes) {
            PlannedUnit &unit = view.units[write.unit];
            if (write.kind == TargetWrite::Assign && unit.target.isEmpty())
                unit.target = write.machine; // prevExist=false
            else if (write.kind == TargetWrite::Unassign && unit.target == write.machine)
                unit.target.clear(); // prevValue
            unit.health = Health::Pending;
        }
    }
    FleetTask &drain(int machine, int atOnce = 1)
    {
        FleetTask &task = tasks[idOf(machine)];
        task.id = idOf(machine);
        task.kind = FleetTask::Kind::Drain;
        task.atOnce = atOnce;
        return task;
    }
    FleetTask &rollout(const QString &id, const char *hash)
    {
        FleetTask &task = tasks[id];
        task.id = id;
        task.kind = FleetTask::Kind::Rollout;
        task.hash = QString::fromLatin1(hash);
        return task;
    }
    /// Who has this text, by name.
    QStringList having(const char *hash) const
    {
        QStringList out;
        for (const PlannedUnit &unit : view.units) {
            if (unit.hash == QLatin1String(hash))
                out.append(unit.name);
        }
        return out;
    }
    FleetTask &rebalance()
    {
        FleetTask &task = tasks[kRebalance];
        task.id = kRebalance;
        task.kind = FleetTask::Kind::Rebalance;
        return task;
    }
    /// How many units the machines have, the first one first.
    QList<int> loads() const
    {
        const Snapshot now = snapshotOf(view);
        QList<int> out;
        for (const Machine &machine : view.machines)
            out.append(int(now.load(machine.id)));
        return out;
    }
    /// What the engine does until there is nothing more to do, while nothing else happens.
    void settle()
    {
        for (bool goesOn = true; goesOn;) {
            for (Machine &machine : view.machines)
                machine.cordoned =
                    tasks.contains(machine.id) && tasks.value(machine.id).stage != Stage::Cancelled;
            const EngineRound round = reconcile(view);
            carryOut(round);
            const TaskRound more =
                round.writes.isEmpty() ? taskRound(tasks, view, now) : TaskRound();
            carryOut(more.moves);
            for (const FleetTask &task : more.tasks) {
                renewCopies(task);
                tasks.insert(task.id, task);
            }
            for (auto it = more.texts.begin(); it != more.texts.end(); ++it) {
                view.units[it.key()].hash = it.value();
                view.units[it.key()].health = Health::Pending;
            }
            goesOn = !round.writes.isEmpty() || !more.tasks.isEmpty();
        }
    }
    /// A copy that is to have another text now does not run with it yet.
    void renewCopies(const FleetTask &now)
    {
        for (const Machine &machine : std::as_const(view.machines)) {
            if (hasNewText(now, machine.id) != hasNewText(tasks.value(now.id), machine.id))
                view.units[now.id].copies.remove(machine.id);
        }
    }
    /// The machines have started what they have got.
    void start()
    {
        for (PlannedUnit &unit : view.units)
            unit.health = unit.target.isEmpty() ? Health::Pending : Health::Well;
    }
    /// The engine hears that the unit is well, in this run.
    void run(const char *unit, const char *invocationId)
    {
        view.units[named(unit)].health = Health::Well;
        view.units[named(unit)].invocationId = QString::fromLatin1(invocationId);
        settle();
    }
    Stage stage(int machine) const { return tasks.value(idOf(machine)).stage; }
    UnitMove move(const char *unit, int machine) const
    {
        for (const UnitMove &move : tasks.value(idOf(machine)).moves) {
            if (move.unit == named(unit))
                return move;
        }
        return {};
    }
};

} // namespace qd::test
