// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/methods/task_methods.h"

#include "agent/fleet/engine/diagnosis.h"
#include "agent/fleet/engine/tasks/forecast.h"

namespace qd::fleet {

namespace {

using rpc::CallPtr;
using security::Role;

constexpr qint64 kMostSeconds = 30 * 24 * 3'600;
constexpr qint64 kMostAtOnce = 1'000;

TaskRegistry::Done answer(const CallPtr &call)
{
    return [call](const Result<FleetTask> &task) {
        call->reply(task ? Result<QCborMap>(codec::toCbor(*task)) : fail(task.error()));
    };
}

/// A parameter that may be left out; answers the call when it is no such number.
std::optional<qint64> numberOf(const CallPtr &call, const char *name, qint64 otherwise, qint64 most)
{
    const QCborValue value = call->params().value(QLatin1String(name));
    const qint64 number = value.isUndefined() ? otherwise : value.toInteger(-1);
    if (number >= 0 && number <= most)
        return number;
    call->reply(fail(
        code::badInput, QStringLiteral("\"%1\" must be a whole number, at most %2.")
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

std::optional<QString> TaskMethods::machineOf(const CallPtr &call) const
{
    const QString id = call->params().value(QLatin1String("nodeId")).toString();
    if (m_service.knows(id))
        return id;
    call->reply(
        fail(code::notFound, QStringLiteral("There is no machine %1 that runs units.").arg(id)));
    return std::nullopt;
}

void TaskMethods::drain(const CallPtr &call)
{
    const auto deadline = numberOf(call, "deadline", 0, kMostSeconds);
    const auto atOnce = deadline ? numberOf(call, "atOnce", 1, kMostAtOnce) : std::nullopt;
    const auto machine = atOnce ? machineOf(call) : std::nullopt;
    if (!machine)
        return;
    FleetTask task;
    task.id = *machine;
    task.kind = FleetTask::Kind::Drain;
    task.atOnce = int(*atOnce);
    m_service.tasks().begin(task, *deadline, answer(call));
}

void TaskMethods::rebalance(const CallPtr &call)
{
    const QString act = call->params().value(QLatin1String("act")).toString();
    FleetTask task;
    task.id = kRebalance;
    task.kind = FleetTask::Kind::Rebalance;
    if (act == QLatin1String("begin"))
        return m_service.tasks().begin(task, 0, answer(call));
    if (act == QLatin1String("policy"))
        return setRebalancePolicy(call);
    call->reply(fail(code::badInput, QStringLiteral("\"act\" is begin or policy.")));
}

void TaskMethods::setRebalancePolicy(const CallPtr &call)
{
    constexpr qint64 kMostThreshold = 1'000'000;
    constexpr qint64 kLongestPause = 24 * 3'600;
    RebalancePolicy policy;
    const auto threshold = numberOf(call, "threshold", 0, kMostThreshold);
    const auto pause =
        threshold ? numberOf(call, "pause", policy.pause, kLongestPause) : std::nullopt;
    if (!pause)
        return;
    policy = {*threshold, *pause};
    m_service.tasks().setRebalancePolicy(policy, [call](const Result<void> &done) {
        call->reply(done ? Result<QCborMap>(QCborMap()) : fail(done.error()));
    });
}

void TaskMethods::rollout(const CallPtr &call)
{
    const QString name = call->params().value(QLatin1String("name")).toString();
    const ClusterState::Job *job = m_service.state().job(name);
    if (job == nullptr || (!isTemplate(name) && !job->need.global))
        return call->reply(fail(
            code::notFound, QStringLiteral("There is no template or global unit %1.").arg(name)));
    if (isTemplate(name) && call->params().contains(QLatin1String("text")))
        return call->reply(fail(
            code::badInput, QStringLiteral("%1 is a template: submit its new text.").arg(name)));
    const auto pause = numberOf(call, "pause", 0, kMostSeconds);
    const auto atOnce = pause ? numberOf(call, "atOnce", 1, kMostAtOnce) : std::nullopt;
    if (!atOnce)
        return;
    FleetTask task;
    task.id = name;
    task.kind = FleetTask::Kind::Rollout;
    task.hash = job->hash;
    task.pause = int(*pause);
    task.atOnce = int(*atOnce);
    task.rollback = call->params().value(QLatin1String("rollback")).toBool(true);
    if (isTemplate(name))
        m_service.tasks().begin(task, 0, answer(call));
    else
        rolloutOfCopies(call, task);
}

std::optional<QString> TaskMethods::newTextOf(const CallPtr &call, const QString &unit) const
{
    const auto refuse = [&call, &unit](const QString &kind, const char *why) {
        call->reply(fail(kind, QString::fromLatin1(why).arg(unit)));
        return std::nullopt;
    };
    const QString text = call->params().value(QLatin1String("text")).toString();
    if (text.isEmpty())
        return refuse(code::badInput, "%1 is a global unit: say which text it is to get.");
    if (const auto ok = acceptable(unit, text); !ok) {
        call->reply(fail(ok.error()));
        return std::nullopt;
    }
    if (!readRequirements(unit, unitfile::parse(text.toUtf8())).global)
        return refuse(code::badInput, "With the new text %1 would be no global unit any more.");
    const auto task = m_service.state().tasks().constFind(unit);
    if (task != m_service.state().tasks().constEnd() && task->stage == FleetTask::Stage::Running)
        return refuse(code::conflict, "A rollout of %1 runs: cancel it first.");
    return text;
}

/// The unit keeps its text until all machines have the new one.
void TaskMethods::rolloutOfCopies(const CallPtr &call, FleetTask task)
{
    if (!task.rollback)
        return call->reply(fail(
            code::badInput,
            QStringLiteral("%1 is a global unit: it has one text, so it goes back.").arg(task.id)));
    const auto text = newTextOf(call, task.id);
    if (!text)
        return;
    m_service.registry().keepText(
        task.id, *text, [&service = m_service, call, task](const Result<QString> &hash) {
            if (!hash)
                return call->reply(fail(hash.error()));
            FleetTask full = task;
            full.hash = *hash;
            service.tasks().begin(full, 0, answer(call));
        });
}

void TaskMethods::plan(const CallPtr &call) const
{
    FleetTask task;
    task.id = call->params().value(QLatin1String("id")).toString();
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
        return call->reply(fail(
            code::notFound,
            QStringLiteral("%1 is no machine, no template and no global unit.").arg(task.id)));
    }
    task.moves = forecast(task, m_service.view(), m_service.state().tasks());
    call->reply(codec::toCbor(task));
}

void TaskMethods::addTo(rpc::Methods &methods)
{
    methods.add(QStringLiteral("node.cordon"), Role::Operator, [this](const CallPtr &call) {
        if (const auto machine = machineOf(call))
            m_service.tasks().cordon(*machine, answer(call));
    });
    methods.add(QStringLiteral("node.uncordon"), Role::Operator, [this](const CallPtr &call) {
        if (const auto machine = machineOf(call))
            m_service.tasks().cancel(*machine, answer(call));
    });
    methods.add(
        QStringLiteral("node.drain"), Role::Operator, [this](const CallPtr &call) { drain(call); });
    methods.add(QStringLiteral("fleet.rebalance"), Role::Operator, [this](const CallPtr &call) {
        rebalance(call);
    });
    methods.add(QStringLiteral("unit.rollout"), Role::Operator, [this](const CallPtr &call) {
        rollout(call);
    });
    methods.add(
        QStringLiteral("fleet.plan"), Role::Viewer, [this](const CallPtr &call) { plan(call); });
    methods.add(QStringLiteral("fleet.cancel"), Role::Operator, [this](const CallPtr &call) {
        const QString id = call->params().value(QLatin1String("id")).toString();
        if (m_tasks.contains(id))
            m_service.tasks().cancel(id, answer(call));
        else
            call->reply(fail(code::notFound, QStringLiteral("There is nothing to cancel.")));
    });
    methods.addCollection(QStringLiteral("fleetTasks"), m_tasks);
}

} // namespace qd::fleet
