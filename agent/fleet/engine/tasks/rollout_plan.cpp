// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/tasks/rollout_plan.h"

#include "shared/formats/unitfile/unit_name.h"

#include <QSet>
#include <algorithm>

namespace qd::fleet {

namespace {

using Stage = FleetTask::Stage;
using State = UnitMove::State;

/// As judge(), and over time: one that crashes and is restarted (`Restart=`) is well at most
/// moments.
void judgeRun(UnitMove &move, const PlannedUnit &unit)
{
    judge(move, unit);
    if (move.state != State::Moved)
        return;
    const QString first = std::exchange(move.invocationId, unit.invocationId);
    if (first.isEmpty() || unit.invocationId.isEmpty() || first == unit.invocationId)
        return;
    move.state = State::Failed;
    move.reason = QStringLiteral("it exited and was restarted");
}

/// The instances that have had another text when the rollout came to them.
void followInstances(FleetTask &task, const ClusterView &view)
{
    task.moves.removeIf([&view](const UnitMove &move) { return !view.units.contains(move.unit); });
    QSet<QString> known;
    for (const UnitMove &move : std::as_const(task.moves))
        known.insert(move.unit);
    for (const PlannedUnit &unit : view.units) {
        const bool isInstance = unit.name != task.id && unitfile::templateOf(unit.name) == task.id;
        const bool isToChange = !task.goesBack && unit.hash != task.hash;
        if (isInstance && isToChange && !known.contains(unit.name))
            task.moves.append({unit.name, {}, {}, State::Waiting, {}, {}});
    }
    for (UnitMove &move : task.moves) {
        const PlannedUnit unit = view.units.value(move.unit);
        const bool hasNew = unit.hash == task.hash;
        const bool isChanged = hasNew != task.goesBack;
        const QString before = hasNew ? move.hash : unit.hash;
        // Where it is, or was until it got the text.
        const QString from = isChanged && unit.target.isEmpty() ? move.from : unit.target;
        const QString run = isChanged && move.to == unit.target ? move.invocationId : QString();
        move = {unit.name, from, unit.target, State::Waiting, {}, before, run};
        if (!isChanged)
            continue;
        // One that had no place before has none for another reason than the text.
        if (unit.desired == Unit::Target::Inactive || from.isEmpty())
            move.state = State::Moved;
        else
            judgeRun(move, unit);
    }
}

/// The machines that have the global unit, each with its copy.
void followCopies(FleetTask &task, const PlannedUnit &unit, const ClusterView &view)
{
    QSet<QString> left;
    if (unit.desired != Unit::Target::Inactive) {
        const QStringList machines = machinesOf(unit.need, view.machines);
        left = QSet<QString>(machines.begin(), machines.end());
        left -= QSet<QString>(unit.excludedFrom.begin(), unit.excludedFrom.end());
    }
    task.moves.removeIf([&left](const UnitMove &move) { return !left.remove(move.to); });
    const QStringList added = task.goesBack ? QStringList() : left.values();
    for (const QString &machine : added)
        task.moves.append({unit.name, machine, machine, State::Waiting, {}, unit.hash});
    if (!added.isEmpty())
        std::sort(task.moves.begin(), task.moves.end(), [](const auto &one, const auto &other) {
            return one.to < other.to;
        });
    for (UnitMove &move : task.moves) {
        move.reason.clear();
        if (move.state == State::Waiting)
            continue;
        const UnitCopy copy = unit.copies.value(move.to);
        judgeRun(
            move, {unit.name, {}, unit.desired, move.to, copy.health, {}, {}, copy.invocationId});
    }
}

/// False: there is nothing more to do, for the unit has the new text, or yet another one.
bool isWorthGoingOn(FleetTask &task, const PlannedUnit &unit, const QDateTime &now)
{
    const bool isDone = unit.hash == task.hash;
    const bool isAnother = !task.moves.isEmpty() && task.moves.first().hash != unit.hash;
    if (!isDone && !isAnother && unit.need.global)
        return true;
    if (!isDone)
        task.reason = QStringLiteral("%1 was changed during the rollout").arg(task.id);
    endTask(task, isDone ? Stage::Done : Stage::Stopped, now);
    return false;
}

/// The moves of the next batch. Only a unit that is meant to run can be a canary.
QList<UnitMove *> nextBatch(FleetTask &task, const ClusterView &view)
{
    const bool isCanary = task.isInCanaryPhase() && !task.goesBack;
    qsizetype started = 0;
    QList<UnitMove *> waiting;
    for (UnitMove &move : task.moves) {
        if (isCanary &&
            (move.from.isEmpty() || view.units.value(move.unit).desired != Unit::Target::Launched))
            continue;
        if (move.state == State::Waiting)
            waiting.append(&move);
        else
            ++started;
    }
    const qsizetype size = std::max(1, task.atOnce);
    return waiting.mid(0, isCanary ? std::clamp<qsizetype>(task.canary - started, 0, size) : size);
}

/// False if no unit is due.
bool startBatch(
    FleetTask &task, const ClusterView &view, const QDateTime &now, QMap<QString, QString> &texts)
{
    const QList<UnitMove *> batch = nextBatch(task, view);
    if (batch.isEmpty())
        return false;
    for (UnitMove *move : batch) {
        move->state = State::Moving;
        if (!task.isOfCopies()) // else the machines look at the task
            texts.insert(move->unit, task.goesBack ? move->hash : task.hash);
    }
    task.next = {};
    task.deadline = now.addSecs(kPatienceS);
    task.awaitsPromotion = false;
    return true;
}

/// The next ones, or the end, when the pause is over: the last ones have to outlast it, too.
void goOn(
    FleetTask &task, const ClusterView &view, const QDateTime &now, QMap<QString, QString> &texts)
{
    if (isPausing(task, now) || startBatch(task, view, now, texts))
        return;
    if (task.isInCanaryPhase() && !task.moves.isEmpty())
        task.awaitsPromotion = true;
    else if (task.isOfCopies())
        texts.insert(task.id, task.hash); // with that it is done
    else
        endTask(task, Stage::Done, now);
}

/// The wait for promotion has no limit, so a canary that starts again, on another node for example,
/// gets a new deadline and must outlast another pause.
void recheckCanaries(FleetTask &task, const QDateTime &now)
{
    if (!task.awaitsPromotion || !has(task, State::Moving))
        return;
    task.awaitsPromotion = false;
    task.next = {};
    task.deadline = now.addSecs(kPatienceS);
}

/// To the end, whatever becomes of one: it is the text that they have had.
void goBack(
    FleetTask &task, const ClusterView &view, const QDateTime &now, QMap<QString, QString> &texts)
{
    if (has(task, State::Moving) && now < task.deadline)
        return;
    if (!startBatch(task, view, now, texts))
        endTask(task, Stage::Stopped, now);
}

/// Who does not run with the new text, and why.
QString whyBack(const FleetTask &task)
{
    for (const UnitMove &move : task.moves) {
        if (move.state == State::Failed)
            return QStringLiteral("%1 is not running: %2").arg(move.unit, move.reason);
    }
    for (const UnitMove &move : task.moves) {
        if (move.state == State::Moving)
            return QStringLiteral("%1 did not start in time").arg(move.unit);
    }
    return {};
}

void step(
    FleetTask &task, const ClusterView &view, const QDateTime &now, QMap<QString, QString> &texts)
{
    if (task.isOfCopies()) {
        const PlannedUnit unit = view.units.value(task.id);
        if (!isWorthGoingOn(task, unit, now))
            return;
        followCopies(task, unit, view);
    } else {
        followInstances(task, view);
    }
    recheckCanaries(task, now);
    if (task.goesBack)
        goBack(task, view, now, texts);
    else if (!isHeldUp(task, now))
        goOn(task, view, now, texts);
    else if (task.stage != Stage::Running && task.rollback)
        turnBack(task, whyBack(task));
}

} // namespace

bool hasNewText(const FleetTask &task, const QString &machineId)
{
    if (!task.isOfCopies() || task.stage != Stage::Running)
        return false;
    for (const UnitMove &move : task.moves) {
        if (move.to == machineId)
            return (move.state != State::Waiting) != task.goesBack;
    }
    return false;
}

void turnBack(FleetTask &task, const QString &why)
{
    task.stage = Stage::Running;
    task.ended = {};
    task.goesBack = true;
    task.awaitsPromotion = false;
    task.reason = why;
    task.moves.removeIf(
        [](const UnitMove &move) { return move.state == State::Waiting || move.hash.isEmpty(); });
    // First those that do not run anyway.
    std::stable_partition(task.moves.begin(), task.moves.end(), [](const UnitMove &move) {
        return move.state != State::Moved;
    });
    for (UnitMove &move : task.moves) {
        move.state = State::Waiting;
        move.invocationId.clear();
    }
}

TaskRound rolloutStep(FleetTask task, const ClusterView &view, const QDateTime &now)
{
    const FleetTask before = task;
    TaskRound out;
    step(task, view, now, out.texts);
    if (task != before)
        out.tasks.append(task);
    return out;
}

} // namespace qd::fleet
