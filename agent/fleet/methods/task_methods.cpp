// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/methods/task_methods.h"

#include "agent/fleet/engine/diagnosis.h"
#include "agent/fleet/engine/tasks/forecast.h"
#include "shared/base/invalid.h"
#include "shared/protocol/model/pod_move.h"

namespace qd::fleet {

namespace {

constexpr qint64 kMostSeconds = 30 * 24 * 3'600;
constexpr qint64 kMostAtOnce = 1'000;

/// Fails the call if the number is out of range.
template <class Call>
std::optional<qint64> numberOf(const Call &call, const char *name, qint64 number, qint64 most)
{
    if (number >= 0 && number <= most)
        return number;
    call.reply(invalid(QStringLiteral("\"%1\" must be a whole number, at most %2.")
                           .arg(QLatin1String(name))
                           .arg(most)));
    return std::nullopt;
}

} // namespace

TaskMethods::TaskMethods(Service &service, QObject *parent)
    : QObject(parent)
    , m_service(service)
    , m_tasks(&FleetTask::id)
{
    connect(&service, &Service::tasksChanged, this, &TaskMethods::changed);
    changed();
}

void TaskMethods::changed()
{
    m_tasks.assign(m_service.state().tasks().values());
}

template <class Call>
std::optional<QString> TaskMethods::machineOf(const Call &call) const
{
    const QString id = call->nodeId;
    if (m_service.knows(id))
        return id;
    call.reply(fail(
        code::notFound, QStringLiteral("Node %1 not found, or it does not run units.").arg(id)));
    return std::nullopt;
}

template <class Call>
bool TaskMethods::hasTask(const Call &call) const
{
    const QString name = call->name;
    if (m_service.state().tasks().contains(name))
        return true;
    call.reply(fail(code::notFound, QStringLiteral("%1 has no recent rollout.").arg(name)));
    return false;
}

void TaskMethods::drain(const rpc::CallOf<api::kNodeDrain> &call)
{
    const auto deadline = numberOf(call, "deadline", call->deadline, kMostSeconds);
    const auto atOnce =
        deadline ? numberOf(call, "atOnce", call->atOnce, kMostAtOnce) : std::nullopt;
    const auto machine = atOnce ? machineOf(call) : std::nullopt;
    if (!machine)
        return;
    FleetTask task;
    task.id = *machine;
    task.kind = FleetTask::Kind::Drain;
    task.atOnce = int(*atOnce);
    task.reason = call->force ? kForcedDrainReason : kRequestedDrainReason;
    const QList<UnitMove> moves = m_service.engine().podsOn(*machine).moves;
    if (const QString obstacle = deletedClaimObstacle(moves); !obstacle.isEmpty() && !call->force)
        return call.reply(fail(code::conflict, "Cannot drain the node: " + obstacle));
    const QStringList lost = podsNeedingForce(moves);
    if (!lost.isEmpty() && !call->force)
        return call.reply(fail(
            code::conflict,
            QStringLiteral("Cannot drain the node: pods without a controller would be lost: %1. "
                           "To delete them, force the drain (qdctl node drain --force).")
                .arg(podListText(lost))));
    m_service.tasks().begin(task, *deadline, call);
}

void TaskMethods::rebalance(const rpc::CallOf<api::kFleetRebalance> &call)
{
    const QString act = call->act;
    FleetTask task;
    task.id = kRebalance;
    task.kind = FleetTask::Kind::Rebalance;
    if (act == QLatin1String("begin"))
        return m_service.tasks().begin(task, 0, call);
    if (act == QLatin1String("policy"))
        return setRebalancePolicy(call);
    call.reply(fail(code::badInput, QStringLiteral("\"act\" must be begin or policy.")));
}

void TaskMethods::setRebalancePolicy(const rpc::CallOf<api::kFleetRebalance> &call)
{
    constexpr qint64 kMostThreshold = 1'000'000;
    constexpr qint64 kLongestPause = 24 * 3'600;
    RebalancePolicy policy;
    const auto threshold = numberOf(call, "threshold", call->threshold.value_or(0), kMostThreshold);
    const auto pause =
        threshold ? numberOf(call, "pause", call->pause.value_or(policy.pause), kLongestPause)
                  : std::nullopt;
    if (!pause)
        return;
    policy = {*threshold, *pause};
    m_service.tasks().setRebalancePolicy(policy, [call](const Result<void> &done) {
        call.reply(done.map([] { return std::optional<FleetTask>(); }));
    });
}

template <class Call>
void TaskMethods::rollout(const Call &call)
{
    const QString name = call->name;
    const ClusterState::Job *job = m_service.state().job(name);
    if (job == nullptr || (!isTemplate(name) && !job->need.global))
        return call.reply(fail(
            code::notFound, QStringLiteral("Template or global unit %1 not found.").arg(name)));
    if (isTemplate(name) && call->text)
        return call.reply(
            invalid(QStringLiteral("%1 is a template. Submit its new unit file, then roll it out.")
                        .arg(name)));
    const auto pause = numberOf(call, "pause", call->pause, kMostSeconds);
    const auto atOnce = pause ? numberOf(call, "atOnce", call->atOnce, kMostAtOnce) : std::nullopt;
    const auto canary = atOnce ? numberOf(call, "canary", call->canary, kMostAtOnce) : std::nullopt;
    const auto minHealthy =
        canary ? numberOf(call, "minHealthy", call->minHealthy, kMostSeconds) : std::nullopt;
    if (!minHealthy)
        return;
    FleetTask task;
    task.id = name;
    task.kind = FleetTask::Kind::Rollout;
    task.hash = job->hash;
    task.pause = int(std::max(*pause, *minHealthy));
    task.canary = int(*canary);
    task.atOnce = int(*atOnce);
    task.rollback = call->rollback;
    if (isTemplate(name))
        m_service.tasks().begin(task, 0, call);
    else
        rolloutOfCopies(call, task);
}

template <class Call>
std::optional<QString> TaskMethods::newTextOf(const Call &call, const QString &unit) const
{
    const auto refuse = [&call, &unit](const QString &kind, const char *why) {
        call.reply(fail(kind, QString::fromLatin1(why).arg(unit)));
        return std::nullopt;
    };
    const QString text = call->text.value_or(QString());
    if (text.isEmpty())
        return refuse(code::badInput, "%1 is a global unit, so the new unit file is required.");
    if (const auto ok = acceptable(unit, text, false, m_service.state().hasSystemd()); !ok) {
        call.reply(fail(ok.error()));
        return std::nullopt;
    }
    if (!readRequirements(unit, unitfile::parse(text.toUtf8())).global)
        return refuse(code::badInput, "The new unit file of %1 must keep Global=true.");
    const auto task = m_service.state().tasks().constFind(unit);
    if (task != m_service.state().tasks().constEnd() && task->stage == FleetTask::Stage::Running)
        return refuse(code::conflict, "A rollout of %1 is in progress. Cancel it first.");
    return text;
}

/// The unit keeps its text until all machines have the new one.
template <class Call>
void TaskMethods::rolloutOfCopies(const Call &call, FleetTask task)
{
    if (!task.rollback)
        return call.reply(
            invalid(QStringLiteral(
                        "Rollback cannot be disabled for %1: a global unit has only one version.")
                        .arg(task.id)));
    const auto text = newTextOf(call, task.id);
    if (!text)
        return;
    m_service.registry().keepText(
        task.id, *text, [&service = m_service, call, task](const Result<QString> &hash) {
            if (!hash)
                return call.reply(fail(hash.error()));
            FleetTask full = task;
            full.hash = *hash;
            service.tasks().begin(full, 0, call);
        });
}

void TaskMethods::plan(const rpc::CallOf<api::kFleetPlan> &call) const
{
    FleetTask task;
    task.id = call->id;
    const ClusterState::Job *job = m_service.state().job(task.id);
    if (m_service.knows(task.id)) {
        task.kind = FleetTask::Kind::Drain;
    } else if (task.id == kRebalance) {
        task.kind = FleetTask::Kind::Rebalance;
    } else if (job != nullptr && (isTemplate(task.id) || job->need.global)) {
        task.kind = FleetTask::Kind::Rollout;
        const auto text = isTemplate(task.id) ? QString() : newTextOf(call, task.id);
        if (!text)
            return;
        task.hash = text->isEmpty() ? job->hash : unitfile::fleetHash(text->toUtf8());
    } else {
        return call.reply(fail(
            code::notFound,
            QStringLiteral("%1 is not a node, template or global unit.").arg(task.id)));
    }
    ClusterView view = m_service.view();
    if (task.kind == FleetTask::Kind::Drain)
        view.pods.insert(task.id, m_service.engine().podsOn(task.id));
    task.moves = forecast(task, view, m_service.state().tasks());
    call.reply(task);
}

void TaskMethods::addTo(rpc::Methods &methods)
{
    rpc::serve(methods, api::kNodeDrain, this, &TaskMethods::drain);
    rpc::serve(methods, api::kFleetRebalance, this, &TaskMethods::rebalance);
    rpc::serve(methods, api::kUnitRollout, [this](const auto &call) { rollout(call); });
    rpc::serve(methods, api::kUnitCanary, [this](const auto &call) {
        if (qint64(call->canary) < 1)
            return call.reply(
                fail(code::badInput, QStringLiteral("\"canary\" must be at least 1.")));
        rollout(call);
    });
    rpc::serve(methods, api::kUnitPromote, [this](const auto &call) {
        if (hasTask(call))
            m_service.tasks().promote(call->name, call);
    });
    rpc::serve(methods, api::kUnitRollback, [this](const auto &call) {
        if (hasTask(call))
            m_service.tasks().rollBack(call->name, call);
    });
    rpc::serve(methods, api::kFleetPlan, this, &TaskMethods::plan);
    rpc::serve(methods, api::kNodeCordon, [this](const auto &call) {
        if (const auto machine = machineOf(call))
            m_service.tasks().cordon(*machine, call);
    });
    rpc::serve(methods, api::kNodeUncordon, [this](const auto &call) {
        if (const auto machine = machineOf(call))
            m_service.tasks().cancel(*machine, call);
    });
    rpc::serve(methods, api::kFleetCancel, [this](const auto &call) {
        if (m_tasks.contains(call->id))
            m_service.tasks().cancel(call->id, call);
        else
            call.reply(fail(code::notFound, QStringLiteral("No such task to cancel.")));
    });
    rpc::serve(methods, api::kFleetTasks, m_tasks);
}

} // namespace qd::fleet
