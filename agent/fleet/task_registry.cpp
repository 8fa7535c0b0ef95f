// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/task_registry.h"

#include "agent/fleet/engine/tasks/failover_plan.h"
#include "agent/fleet/engine/tasks/rollout_plan.h"

namespace qd::fleet {

namespace {

constexpr int kTries = 20; ///< each lost race means that another one has won it
constexpr int kRememberSeconds = 3'600;

using Stage = FleetTask::Stage;

/// TaskRegistry::change() does not store this if there is no task.
FleetTask noTask()
{
    FleetTask task;
    task.stage = Stage::Cancelled;
    return task;
}

} // namespace

TaskRegistry::TaskRegistry(
    store::StoreClient &store, StoreMirror &mirror, const Clock &clock, QObject *parent)
    : QObject(parent)
    , m_store(store)
    , m_mirror(mirror)
    , m_clock(clock)
{
}

QDateTime TaskRegistry::now() const
{
    return QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000, Qt::UTC);
}

void TaskRegistry::settle(const FleetTask &task, quint64 index, const Done &done)
{
    m_mirror.whenSeen(index, this, [task, done] { done(task); });
}

void TaskRegistry::change(const QString &id, const Edit &edit, const Done &done, int triesLeft)
{
    const QString key = m_mirror.state().keys().task(id);
    store::quorumGet(m_store, key)
        .spawn(this, [this, id, edit, done, triesLeft](const Result<store::Event> &event) {
            if (!isOkOrKeyNotFound(event))
                return done(fail(event.error()));
            const auto before = event ? readTask(event->node.value) : std::nullopt;
            const quint64 index = event ? event->node.modifiedIndex : 0;
            const FleetTask wanted = edit(before);
            const bool nothingToCancel = !before && wanted.stage == Stage::Cancelled;
            if (before == wanted || nothingToCancel)
                return settle(wanted, index, done);
            write(wanted, index, done, [this, id, edit, done, triesLeft] {
                if (triesLeft > 1)
                    change(id, edit, done, triesLeft - 1);
                else
                    done(fail(
                        code::conflict,
                        QStringLiteral("Too many concurrent changes to the task. Try again.")));
            });
        });
}

/// `index`: of what is replaced; 0: there is nothing. `again`: it is another by now.
void TaskRegistry::write(
    const FleetTask &task, quint64 index, const Done &done, const std::function<void()> &again)
{
    const auto request = store::ifUnchanged(taskRequest(m_mirror.state().keys(), task), index);
    store::write(m_store, request)
        .spawn(this, [this, task, done, again](const Result<store::Event> &written) {
            if (written)
                settle(task, written->node.modifiedIndex, done);
            else if (isLostRace(written.error()))
                again();
            else
                done(fail(written.error()));
        });
}

void TaskRegistry::cordon(const QString &machineId, Done done)
{
    const auto edit = [machineId, since = now()](const std::optional<FleetTask> &now) {
        if (now && now->cordonsNode()) {
            FleetTask kept = *now;
            if (kept.reason == kRebootDrainReason)
                kept.reason.clear(); // the cordon is the operator's now
            return kept;
        }
        FleetTask task;
        task.id = machineId;
        task.since = since;
        return task;
    };
    change(machineId, edit, done, kTries);
}

void TaskRegistry::begin(FleetTask task, qint64 deadlineS, Done done)
{
    task.since = now();
    if (deadlineS > 0)
        task.deadline = task.since.addSecs(deadlineS);
    const auto edit = [task](const std::optional<FleetTask> &) { return task; };
    change(task.id, edit, done, kTries);
}

void TaskRegistry::cancel(const QString &id, Done done)
{
    const auto edit = [id, ended = now()](const std::optional<FleetTask> &now) {
        FleetTask task = now.value_or(FleetTask{});
        if (now && task.stage == Stage::Cancelled)
            return task;
        if (now && task.isOfCopies() && task.stage == Stage::Running) {
            if (!task.goesBack) // not on all machines at once
                turnBack(task, QStringLiteral("it was cancelled"));
            return task;
        }
        if (now && task.kind == FleetTask::Kind::Failover) {
            giveUp(task, ended); // else it would begin anew
            return task;
        }
        if (now && task.kind == FleetTask::Kind::Drain && task.stage != Stage::Running) {
            task.uncordoned = true;
            return task;
        }
        task.id = id;
        task.awaitsPromotion = false;
        task.stage = Stage::Cancelled;
        task.ended = ended;
        return task;
    };
    change(id, edit, done, kTries);
}

void TaskRegistry::promote(const QString &id, const Done &done)
{
    const auto edit = [](const std::optional<FleetTask> &now) {
        FleetTask task = now.value_or(noTask());
        if (task.stage == Stage::Running && std::exchange(task.awaitsPromotion, false))
            task.promoted = true;
        return task;
    };
    const auto check = [id, done](const Result<FleetTask> &task) {
        const bool isActive = task && task->stage == Stage::Running && !task->goesBack;
        if (!task || (isActive && task->promoted))
            return done(task);
        const QString why = isActive && task->canary > 0
                                ? QStringLiteral("its canaries are not healthy yet")
                                : QStringLiteral("no canary rollout is in progress");
        done(fail(code::conflict, QStringLiteral("Cannot promote %1: %2.").arg(id, why)));
    };
    change(id, edit, check, kTries);
}

void TaskRegistry::rollBack(const QString &id, const Done &done)
{
    const auto edit = [](const std::optional<FleetTask> &now) {
        FleetTask task = now.value_or(noTask());
        if (task.canRollBack())
            turnBack(task, QStringLiteral("requested by an operator"));
        return task;
    };
    const auto check = [id, done](const Result<FleetTask> &task) {
        if (!task || task->goesBack)
            return done(task);
        done(fail(
            code::conflict,
            QStringLiteral(
                "%1 has no rollout to roll back. Roll out the previous unit file instead.")
                .arg(id)));
    };
    change(id, edit, check, kTries);
}

void TaskRegistry::drainForReboot(const QString &machineId, qint64 deadlineS, const Done &done)
{
    const auto edit = [machineId, deadlineS, since = now()](const std::optional<FleetTask> &now) {
        const bool isOperators = now && now->cordonsNode() && now->reason != kRebootDrainReason;
        if (isOperators && now->kind == FleetTask::Kind::Drain && now->stage == Stage::Running)
            return *now;
        FleetTask task;
        task.id = machineId;
        task.kind = FleetTask::Kind::Drain;
        task.since = since;
        task.deadline = since.addSecs(deadlineS);
        task.reason = isOperators ? QString() : kRebootDrainReason;
        return task;
    };
    change(machineId, edit, done, kTries);
}

void TaskRegistry::uncordonAfterReboot(const QString &machineId, bool hasRebooted, const Done &done)
{
    const auto edit = [hasRebooted, ended = now()](const std::optional<FleetTask> &now) {
        FleetTask task = now.value_or(FleetTask{});
        if (now && (!task.cordonsNode() || task.reason != kRebootDrainReason))
            return task;
        // A reboot does not wait for units that can run nowhere else, so its drain may still run.
        if (task.stage == Stage::Running) {
            task.stage = now && hasRebooted ? Stage::Done : Stage::Cancelled;
            task.ended = ended;
        }
        task.uncordoned = task.stage != Stage::Cancelled;
        return task;
    };
    change(machineId, edit, done, kTries);
}

void TaskRegistry::setRebalancePolicy(
    const RebalancePolicy &policy, std::function<void(const Result<void> &)> done)
{
    const store::WriteRequest request =
        putRequest(m_mirror.state().keys().rebalancePolicy(), encode(policy));
    m_store.write(request, [done = std::move(done)](const Result<store::Event> &written) {
        done(written ? Result<void>() : fail(written.error()));
    });
}

store::WriteRequest taskRequest(const Keys &keys, const FleetTask &task)
{
    const bool isOver =
        task.isCordon() ? !task.cordonsNode() : task.stage != Stage::Running && !isGivenUp(task);
    return putRequest(keys.task(task.id), encode(task), isOver ? kRememberSeconds : 0);
}

} // namespace qd::fleet
