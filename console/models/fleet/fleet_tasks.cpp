// SPDX-License-Identifier: GPL-3.0-or-later
#include "fleet_tasks.h"

#include "console/client/api/cluster_api.h"
#include "shared/async/while_alive.h"
#include "shared/protocol/api/methods/fleet.h"

namespace qd::models {
namespace {

qint64 momentOf(const QDateTime &when)
{
    return when.isValid() ? when.toMSecsSinceEpoch() : 0;
}

bool isRunning(const FleetTask &task)
{
    return task.stage == FleetTask::Stage::Running;
}

} // namespace

FleetTasks::FleetTasks(const NodesModel &nodes, const UnitsModel &units, QObject *parent)
    : QObject(parent)
    , m_nodes(nodes)
    , m_units(units)
{
    connect(&units, &LiveTable::applied, this, [this] {
        const QSet<QString> before = m_failing;
        updateFailures();
        if (m_failing != before)
            Q_EMIT changed();
    });
}

void FleetTasks::setClient(session::Client *client)
{
    m_client = client;
    m_source.reset();
    m_tasks.clear();
    m_currentId.clear();
    Q_EMIT changed();
    if (!client)
        return;
    m_source = client->subscribe(api::kFleetTasks.name);
    connect(m_source.get(), &session::Subscription::reset, this, [this](const auto &rows) {
        m_tasks.clear();
        take(rows, {});
    });
    connect(m_source.get(), &session::Subscription::changed, this, &FleetTasks::take);
}

void FleetTasks::take(const QList<QCborMap> &rows, const QStringList &removed)
{
    for (const QString &id : removed)
        m_tasks.remove(id);
    for (const QCborMap &row : rows) {
        if (const auto task = codec::fromCbor<FleetTask>(row))
            m_tasks.insert(task->id, *task);
    }
    updateFailures();
    Q_EMIT changed();
}

void FleetTasks::updateFailures()
{
    m_failing.clear();
    for (const FleetTask &task : std::as_const(m_tasks)) {
        for (const UnitMove &move : task.moves) {
            const Unit *unit = m_units.find(move.unit);
            if (unit && !unit->global && unit->isFailing())
                m_failing.insert(move.unit);
        }
    }
}

/// A task does not wait for a unit that had already failed, and records it as moved.
FleetTask FleetTasks::withFailures(FleetTask task) const
{
    for (UnitMove &move : task.moves) {
        if (move.state == UnitMove::State::Moved && m_failing.contains(move.unit))
            move.state = UnitMove::State::Failed;
    }
    return task;
}

QVariantMap FleetTasks::rowOf(const FleetTask &stored) const
{
    const FleetTask task = withFailures(stored);
    const bool isRollout = task.kind == FleetTask::Kind::Rollout;
    const auto failures = std::count_if(task.moves.begin(), task.moves.end(), [](const auto &move) {
        return move.state == UnitMove::State::Failed;
    });
    return {
        {QStringLiteral("id"), task.id},
        {QStringLiteral("title"), titleOf(task, m_nodes)},
        {QStringLiteral("stage"), stageOf(task)},
        {QStringLiteral("tone"), int(toneOf(task))},
        {QStringLiteral("running"), isRunning(task)},
        {QStringLiteral("done"), doneOf(task)},
        {QStringLiteral("all"), int(task.moves.size())},
        {QStringLiteral("since"), momentOf(task.since)},
        {QStringLiteral("deadline"), momentOf(task.deadline)},
        {QStringLiteral("ended"), momentOf(task.ended)},
        {QStringLiteral("ofCopies"), task.isOfCopies()},
        {QStringLiteral("reason"), task.reason},
        {QStringLiteral("cancels"), cancelledText(task)},
        {QStringLiteral("isCordon"), task.isCordon()},
        {QStringLiteral("isRollout"), isRollout},
        {QStringLiteral("versions"), isRollout ? versionsOf(task) : QVariantList()},
        {QStringLiteral("healthy"), doneOf(task)},
        {QStringLiteral("unhealthy"), int(failures)},
        {QStringLiteral("canary"), task.isInCanaryPhase() && !task.goesBack ? task.canary : 0},
        {QStringLiteral("awaitsPromotion"), task.awaitsPromotion},
        {QStringLiteral("canRollBack"), task.canRollBack()},
        {QStringLiteral("keepsAway"), task.cordonsNode()}};
}

QVariantList FleetTasks::rows() const
{
    QList<FleetTask> all = m_tasks.values();
    std::stable_sort(all.begin(), all.end(), [](const FleetTask &a, const FleetTask &b) {
        return isRunning(a) != isRunning(b) ? isRunning(a) : a.since > b.since;
    });
    QVariantList out;
    for (const FleetTask &task : std::as_const(all))
        out.append(rowOf(task));
    return out;
}

void FleetTasks::setCurrentId(const QString &id)
{
    if (m_currentId == id)
        return;
    m_currentId = id;
    Q_EMIT changed();
}

void FleetTasks::cancel(const QString &id)
{
    if (m_client)
        reportFailure(session::ClusterApi(*m_client).fleetCancel(id), tr("Cannot cancel the task"));
}

void FleetTasks::promote(const QString &id)
{
    if (m_client)
        reportFailure(session::ClusterApi(*m_client).unitPromote(id), tr("Promotion failed"));
}

void FleetTasks::rollBack(const QString &id)
{
    if (m_client)
        reportFailure(session::ClusterApi(*m_client).unitRollback(id), tr("Rollback failed"));
}

void FleetTasks::reportFailure(QFuture<Result<FleetTask>> request, const QString &title)
{
    request.then(whileAlive(this, [this, title](const Result<FleetTask> &task) {
        if (!task)
            Q_EMIT failed(title, task.error().text());
    }));
}

QVariantMap FleetTasks::current() const
{
    return m_tasks.contains(m_currentId) ? rowOf(m_tasks.value(m_currentId)) : QVariantMap();
}

QVariantList FleetTasks::moves() const
{
    return movesOf(withFailures(m_tasks.value(m_currentId)), m_nodes);
}

} // namespace qd::models
