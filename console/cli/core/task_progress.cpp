// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/core/task_progress.h"

#include "shared/formats/unitfile/time_span.h"
#include "shared/protocol/api/methods/fleet.h"
#include "shared/protocol/model/pod_move.h"

namespace qd::cli {
namespace {

using Names = QMap<QString, QString>;
using Stage = FleetTask::Stage;
using State = UnitMove::State;

QString nameOf(const Names &names, const QString &id)
{
    return shownName(names.value(id), id);
}

/// Who gets another text; a global unit has a copy on each machine.
QString replacedOne(const UnitMove &move, const FleetTask &task, const QString &where)
{
    return task.isOfCopies() ? QStringLiteral("%1 on %2").arg(move.unit, where) : move.unit;
}

QString replacedText(const UnitMove &move, const FleetTask &task, const QString &where)
{
    const QString who = replacedOne(move, task, where);
    const bool isDone = move.state == State::Moved;
    if (task.goesBack)
        return isDone ? QStringLiteral("%1 is rolled back").arg(who)
                      : QStringLiteral("%1 is being rolled back").arg(who);
    return isDone ? QStringLiteral("%1 is replaced").arg(who)
                  : QStringLiteral("%1 is being replaced").arg(who);
}

QString podSentence(const UnitMove &move, const char *verb)
{
    const QString sentence = move.unit + u' ' + QLatin1String(verb);
    return move.reason.isEmpty() ? sentence : sentence + QStringLiteral(": ") + move.reason;
}

QString sentenceOf(const UnitMove &move, const FleetTask &task, const Names &names)
{
    if (isPodMove(move) && move.state != State::Waiting && !needsForce(move))
        return podSentence(move, move.state == State::Moved ? "is evicted" : "is terminating");
    const QString where = nameOf(names, move.to);
    const bool stays = task.kind == FleetTask::Kind::Rollout;
    if (stays && (move.state == State::Moving || move.state == State::Moved))
        return replacedText(move, task, where);
    switch (move.state) {
    case State::Waiting:
        break;
    case State::Blocked:
        return QStringLiteral("%1 cannot move: %2").arg(move.unit, move.reason);
    case State::Moving:
        return QStringLiteral("%1 is moving to %2").arg(move.unit, where);
    case State::Moved:
        if (task.isCordon() && !move.reason.isEmpty())
            return QStringLiteral("%1 is on %2; %3").arg(move.unit, where, move.reason);
        return QStringLiteral("%1 is on %2").arg(move.unit, where);
    case State::Failed:
        return move.to.isEmpty()
                   ? QStringLiteral("%1 is not running: %2").arg(move.unit, move.reason)
                   : QStringLiteral("%1 is not running on %2: %3")
                         .arg(move.unit, where, move.reason);
    }
    return {};
}

/// "a.service (why), b.service"; empty when none is in one of these states.
QString listOf(const FleetTask &task, const QList<State> &states)
{
    QStringList out;
    for (const UnitMove &move : task.moves) {
        if (states.contains(move.state))
            out.append(
                move.reason.isEmpty() ? move.unit
                                      : QStringLiteral("%1 (%2)").arg(move.unit, move.reason));
    }
    return out.join(QStringLiteral(", "));
}

QString doneText(const FleetTask &rollout)
{
    return rollout.isOfCopies()
               ? QStringLiteral("%1 is updated on all nodes").arg(rollout.id)
               : QStringLiteral("all instances of %1 are up to date").arg(rollout.id);
}

/// Of one that keeps no machine.
Result<QString> outcomeOfOther(const FleetTask &task)
{
    const bool isRollout = task.kind == FleetTask::Kind::Rollout;
    if (task.awaitsPromotion)
        return QStringLiteral("the canaries are healthy; run `qdctl unit rollout %1` with "
                              "--promote or --rollback")
            .arg(task.id);
    if (task.stage == Stage::Done)
        return isRollout ? doneText(task) : QStringLiteral("the rebalance is complete");
    if (isRollout && !task.reason.isEmpty())
        return fail(
            code::conflict, QStringLiteral("The rollout of %1 %2: %3")
                                .arg(
                                    task.id,
                                    task.goesBack ? QStringLiteral("was rolled back")
                                                  : QStringLiteral("has stopped"),
                                    task.reason));
    const QString what =
        isRollout ? QStringLiteral("rollout of %1").arg(task.id) : QStringLiteral("rebalance");
    if (task.stage == Stage::Cancelled)
        return fail(code::conflict, QStringLiteral("The %1 was cancelled.").arg(what));
    return fail(
        code::conflict, QStringLiteral("The %1 stopped because a unit is not running: %2")
                            .arg(what, listOf(task, {State::Moving, State::Failed})));
}

Names namesOf(const QList<Node> &nodes)
{
    Names out;
    for (const Node &node : nodes)
        out.insert(node.id, node.name);
    return out;
}

ProgressReport progressOf(const FleetTask &task, const Names &names)
{
    QString label = QStringLiteral("Rebalancing");
    if (task.isCordon())
        label = QStringLiteral("Draining ") + nameOf(names, task.id);
    else if (task.kind == FleetTask::Kind::Rollout)
        label = QLatin1String(task.goesBack ? "Rolling back " : "Rolling out ") + task.id;
    const auto isMoved = [](const UnitMove &move) { return move.state == State::Moved; };
    return {label, std::count_if(task.moves.begin(), task.moves.end(), isMoved), task.moves.size()};
}

class TaskWatch : public QObject {
public:
    TaskWatch(Invocation &run, FleetTask task, Names names)
        : m_run(run)
        , m_task(std::move(task))
        , m_names(std::move(names))
        , m_live(run.client().subscribe(api::kFleetTasks.name))
    {
        using session::Subscription;
        connect(m_live.get(), &Subscription::reset, this, &TaskWatch::take);
        connect(m_live.get(), &Subscription::changed, this, &TaskWatch::take);
        connect(m_live.get(), &Subscription::failed, this, [this](const Error &error) {
            m_run.fail(error);
        });
    }

private:
    void take(const QList<QCborMap> &rows)
    {
        for (const QCborMap &row : rows) {
            const auto task = codec::fromCbor<FleetTask>(row);
            const bool isIt = task && task->id == m_task.id && task->since >= m_task.since;
            if (isIt && !m_run.isOver())
                look(*task);
        }
    }
    void look(const FleetTask &now)
    {
        if (now.kind != m_task.kind) { // its end has been missed: something else stands there
            m_task.stage = Stage::Cancelled;
            return end();
        }
        const QStringList news = newsOf(m_task, now, m_names);
        for (const QString &line : news) {
            if (!m_run.json())
                m_run.out().line(visible(line));
        }
        m_task = now;
        m_run.showProgress(progressOf(now, m_names));
        if (now.stage != Stage::Running || now.awaitsPromotion)
            end();
    }
    void end()
    {
        if (m_run.json())
            m_run.out().json(codec::toJson(m_task));
        const bool isRolledBack = m_wantsRollback && m_task.stage == Stage::Stopped;
        const auto outcome = isRolledBack ? QStringLiteral("%1 was rolled back").arg(m_task.id)
                                          : outcomeOf(m_task, m_names);
        if (!outcome)
            return m_run.fail(outcome.error());
        if (!m_run.json())
            m_run.out().line(visible(*outcome));
        m_run.finish();
    }

    Invocation &m_run;
    FleetTask m_task;
    bool m_wantsRollback = m_task.goesBack; ///< the command requested it, so it is a success
    Names m_names;
    std::unique_ptr<session::Subscription> m_live;
};

} // namespace

QStringList newsOf(const FleetTask &before, const FleetTask &now, const Names &names)
{
    QStringList known;
    for (const UnitMove &move : before.moves)
        known.append(sentenceOf(move, before, names));
    QStringList out;
    if (now.goesBack && !before.goesBack)
        out.append(QStringLiteral("rolling back: ") + now.reason);
    for (const UnitMove &move : now.moves) {
        const QString sentence = sentenceOf(move, now, names);
        if (!sentence.isEmpty() && !known.contains(sentence))
            out.append(sentence);
    }
    return out;
}

QStringList planOf(const FleetTask &plan, const Names &names)
{
    const bool isRollout = plan.kind == FleetTask::Kind::Rollout;
    QStringList out;
    for (const UnitMove &move : plan.moves) {
        if (const QString obstacle = deletedClaimObstacle({move}); !obstacle.isEmpty())
            out.append(obstacle);
        else if (needsForce(move))
            out.append(
                move.unit +
                QStringLiteral(" would be lost: it has no controller, so the drain needs --force"));
    }
    for (const UnitMove &move : plan.moves) {
        if (needsForce(move))
            continue;
        const QString to = nameOf(names, move.to);
        if (move.state == State::Blocked)
            out.append(sentenceOf(move, plan, names));
        else if (isPodMove(move))
            out.append(podSentence(move, "would be evicted"));
        else if (isVolumeMove(move))
            out.append(podSentence(move, "would move to another node"));
        else if (isRollout)
            out.append(QStringLiteral("%1 would be replaced").arg(replacedOne(move, plan, to)));
        else
            out.append(
                QStringLiteral("%1 would move from %2 to %3")
                    .arg(move.unit, nameOf(names, move.from), to) +
                (move.reason.isEmpty() ? QString() : QStringLiteral(": ") + move.reason));
    }
    if (out.isEmpty())
        out.append(
            isRollout ? QStringLiteral("nothing would be replaced")
                      : QStringLiteral("no unit would move"));
    return out;
}

Result<QString> outcomeOf(const FleetTask &task, const Names &names)
{
    if (!task.isCordon())
        return outcomeOfOther(task);
    const QString node = nameOf(names, task.id);
    if (task.stage == Stage::Cancelled)
        return fail(code::conflict, QStringLiteral("The drain of %1 was cancelled.").arg(node));
    if (task.stage == Stage::DeadlinePassed)
        return fail(
            code::conflict,
            QStringLiteral("%1 was not drained in time: %2")
                .arg(node, listOf(task, {State::Waiting, State::Blocked, State::Moving})));
    const QString failed = listOf(task, {State::Failed});
    if (!failed.isEmpty())
        return fail(
            code::conflict,
            QStringLiteral("%1 is drained, but some units are not running: %2").arg(node, failed));
    return QStringLiteral("%1 is drained").arg(node);
}

std::optional<qint64> secondsOf(Invocation &run, const QString &option)
{
    if (!run.values().has(option))
        return 0;
    const QString text = run.values().text(option);
    const auto span = unitfile::parseTimeSpan(text);
    if (span && *span != unitfile::kInfinity)
        return qint64((*span + unitfile::kSecond - 1) / unitfile::kSecond);
    run.wrongUsage(QStringLiteral("Invalid duration \"%1\"; expected a value such as 10m or 1h30m.")
                       .arg(text));
    return std::nullopt;
}

void cancelTask(Invocation &run, const QString &id)
{
    run.then(run.api().fleetCancel(id), [&run](const FleetTask &task) {
        if (run.json())
            run.out().json(codec::toJson(task));
        run.finish();
    });
}

void showPlan(Invocation &run, const QString &id, const QList<Node> &nodes, const QString &text)
{
    run.then(run.api().fleetPlan(id, text), [&run, nodes](const FleetTask &plan) {
        if (run.json())
            run.out().json(codec::toJson(plan));
        const QStringList lines = run.json() ? QStringList() : planOf(plan, namesOf(nodes));
        for (const QString &line : lines)
            run.out().line(visible(line));
        run.finish();
    });
}

void followTask(Invocation &run, const FleetTask &task, const QList<Node> &nodes)
{
    run.keep(std::make_unique<TaskWatch>(run, task, namesOf(nodes)));
}

} // namespace qd::cli
