// SPDX-License-Identifier: GPL-3.0-or-later
#include "task_words.h"

#include "shared/model/pod_move.h"

namespace qd::models {
namespace {

using Kind = FleetTask::Kind;
using Stage = FleetTask::Stage;
using State = UnitMove::State;

constexpr int kMostMoves = 500;

QString nameOfId(const QString &id, const NodesModel &nodes)
{
    return shownName(nodes.nameOfNode(id), id);
}

bool has(const FleetTask &task, State state)
{
    return std::any_of(task.moves.begin(), task.moves.end(), [state](const UnitMove &move) {
        return move.state == state;
    });
}

Tone::Value toneOfMove(State state)
{
    switch (state) {
    case State::Waiting:
        return Tone::Neutral;
    case State::Blocked:
        return Tone::Warn;
    case State::Moving:
        return Tone::Busy;
    case State::Moved:
        return Tone::Good;
    case State::Failed:
        break;
    }
    return Tone::Bad;
}

QString wordsOf(const UnitMove &move, const FleetTask &task)
{
    if (move.state == State::Blocked)
        return QStringLiteral("Can run nowhere else");
    if (move.state == State::Failed)
        return QStringLiteral("Does not run");
    if (isPodMove(move) && move.state == State::Waiting)
        return QStringLiteral("Will be evicted");
    if (isPodMove(move))
        return QLatin1String(move.state == State::Moved ? "Evicted" : "Terminating");
    const bool isPlan = !task.since.isValid();
    if (isPlan && task.kind == Kind::Rollout)
        return QStringLiteral("Would restart with the new text");
    // Of one that goes elsewhere, gets another text, or gets its earlier one again.
    static const QMap<State, QStringList> kWords{
        {State::Waiting, {"Is to go", "Has its old text", "Has the new text still"}},
        {State::Moving, {"On its way", "Starts with the new text", "Starts with its earlier text"}},
        {State::Moved, {"Is there", "Runs with the new text", "Has its earlier text again"}}};
    const int column = task.kind != Kind::Rollout ? 0 : task.goesBack ? 2 : 1;
    return kWords.value(move.state).at(column);
}

/// What needs a look first.
int rankOf(State state)
{
    static const QList<State> kOrder{
        State::Failed, State::Blocked, State::Moving, State::Waiting, State::Moved};
    return int(kOrder.indexOf(state));
}

} // namespace

QString titleOf(const FleetTask &task, const NodesModel &nodes)
{
    switch (task.kind) {
    case Kind::Cordon:
        return QStringLiteral("Cordon of %1").arg(nameOfId(task.id, nodes));
    case Kind::Drain:
        return QStringLiteral("Drain of %1").arg(nameOfId(task.id, nodes));
    case Kind::Rollout:
        return QStringLiteral("Rollout of %1").arg(task.id);
    case Kind::Failover:
        return QStringLiteral("Failover of %1").arg(task.id);
    case Kind::Rebalance:
        break;
    }
    return QStringLiteral("Rebalance");
}

QString stageOf(const FleetTask &task)
{
    switch (task.stage) {
    case Stage::Running:
        if (task.goesBack)
            return QStringLiteral("going back");
        return task.kind == Kind::Cordon ? QStringLiteral("in force") : QStringLiteral("running");
    case Stage::Done:
        return has(task, State::Failed) ? QStringLiteral("done, not all run")
                                        : QStringLiteral("done");
    case Stage::DeadlinePassed:
        return QStringLiteral("out of time");
    case Stage::Stopped:
        return task.goesBack ? QStringLiteral("taken back") : QStringLiteral("stopped");
    case Stage::Cancelled:
        break;
    }
    return QStringLiteral("cancelled");
}

Tone::Value toneOf(const FleetTask &task)
{
    if (has(task, State::Failed) || (task.stage == Stage::Stopped && !task.goesBack))
        return Tone::Bad;
    if (task.stage == Stage::DeadlinePassed || has(task, State::Blocked) || task.goesBack)
        return Tone::Warn;
    if (task.stage == Stage::Running)
        return task.kind == Kind::Cordon ? Tone::Warn : Tone::Busy;
    return task.stage == Stage::Done ? Tone::Good : Tone::Neutral;
}

QString cancelledText(const FleetTask &task)
{
    if (task.isCordon())
        return !task.cordonsNode() ? QString()
                                   : QStringLiteral("The node takes units again; a drain ends");
    const bool isOpen = task.stage == Stage::Running && !(task.goesBack && task.isOfCopies());
    if (!isOpen)
        return {};
    return task.isOfCopies() ? QStringLiteral("All nodes get its earlier text again")
                             : QStringLiteral("What is on its way goes on, nothing else begins");
}

int doneOf(const FleetTask &task)
{
    return int(std::count_if(task.moves.begin(), task.moves.end(), [](const UnitMove &move) {
        return move.state == State::Moved;
    }));
}

QVariantList movesOf(const FleetTask &task, const NodesModel &nodes)
{
    QList<UnitMove> moves = task.moves;
    std::stable_sort(moves.begin(), moves.end(), [](const UnitMove &a, const UnitMove &b) {
        return rankOf(a.state) < rankOf(b.state);
    });
    QVariantList out;
    for (const UnitMove &move : std::as_const(moves)) {
        if (out.size() >= kMostMoves)
            break;
        const QString from = move.from.isEmpty() ? QString() : nameOfId(move.from, nodes);
        const bool goes = !move.to.isEmpty() && move.to != move.from;
        const QString words = wordsOf(move, task);
        const bool isCopy = task.isOfCopies(); // its node is its name
        const QString way = goes ? from + QStringLiteral(" → ") + nameOfId(move.to, nodes) : from;
        out.append(QVariantMap{
            {QStringLiteral("name"), isCopy ? nameOfId(move.to, nodes) : move.unit},
            {QStringLiteral("says"),
             move.reason.isEmpty() ? words : words + QStringLiteral(": ") + move.reason},
            {QStringLiteral("note"), isCopy ? QString() : way},
            {QStringLiteral("tone"), int(toneOfMove(move.state))}});
    }
    return out;
}

} // namespace qd::models
