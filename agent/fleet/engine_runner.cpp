// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine_runner.h"

#include "agent/fleet/engine/changed_keys.h"
#include "agent/fleet/engine/tasks/rebalance_plan.h"
#include "agent/fleet/engine/tasks/task_round.h"
#include "agent/fleet/task_registry.h"

#include "shared/base/log.h"

namespace qd::fleet {

namespace {
constexpr int kVersion = 1;
constexpr int kVersionWithPods = 2;
constexpr int kSoonMs = 200;
} // namespace

EngineRunner::EngineRunner(
    Setup setup, store::StoreClient &store, StoreMirror &mirror, const Clock &clock,
    MachineNames names, QObject *parent)
    : QObject(parent)
    , m_setup(std::move(setup))
    , m_store(store)
    , m_mirror(mirror)
    , m_clock(clock)
    , m_names(std::move(names))
    , m_soon([this] { round(); }, kSoonMs)
{
    m_timer.setInterval(m_setup.intervalMs);
    connect(&m_timer, &QTimer::timeout, this, &EngineRunner::tick);
    connect(&m_renewalTimer, &QTimer::timeout, this, &EngineRunner::noticeRenewal);
    connect(&m_mirror, &StoreMirror::changed, this, [this](bool decisive) {
        noticeOutage();
        m_lastChangeMs = m_clock.monotonicMs();
        updateLeader();
        const auto &lease = m_mirror.state().lease();
        if (m_podsSinceMs && lease && lease->version < kVersionWithPods)
            claim(); // now, because a tick in step with the holder's would always lose the race
        if (!decisive) {
            if (isMovingUnits())
                m_soon.schedule();
            return;
        }
        if (isStarting()) {
            for (const MachineDocument &machine : m_mirror.state().machines()) {
                if (!machine.isWorker)
                    m_seen.insert(machine.id);
            }
        }
        if (!leads() && !m_mirror.state().lease())
            claim(); // it has run out: do not wait for the next tick
        round();
    });
}

void EngineRunner::start()
{
    m_startedMs = m_vacantSinceMs = m_graceFromMs = m_lastChangeMs = m_clock.monotonicMs();
    m_timer.start();
    m_renewalTimer.start(m_setup.intervalMs / 4);
    m_graceOver.start(m_setup.graceMs);
    const auto version =
        store::createRequest(m_mirror.state().keys().engineVersion(), QByteArray::number(kVersion));
    m_store.write(version, ignore);
    tick();
}

void EngineRunner::stop()
{
    m_stopped = true;
    m_timer.stop();
    m_renewalTimer.stop();
    m_graceOver.stop();
    m_soon.stop();
    updateLeader();
    if (!leads())
        return;
    m_leadsUntilMs = 0;
    store::WriteRequest request = deleteRequest(m_mirror.state().keys().lease());
    request.prevIndex = m_leaseIndex;
    m_store.write(request, ignore);
}

void EngineRunner::enablePods()
{
    if (m_podsSinceMs)
        return;
    m_podsSinceMs = m_clock.monotonicMs();
    if (leads())
        claim();
}

void EngineRunner::planSoon()
{
    if (leads())
        m_soon.schedule();
}

void EngineRunner::tick()
{
    claim();
    round();
}

/// A removed node cannot release the lease. A holder that has never been a member may be a fleetd.
bool EngineRunner::wasRemoved(const QString &holder)
{
    const QMap<QString, QString> members = m_names ? m_names() : QMap<QString, QString>();
    if (members.contains(holder))
        m_memberHolder = holder;
    return holder == m_memberHolder && !members.isEmpty() && !members.contains(holder);
}

void EngineRunner::claim()
{
    if (m_claiming || m_stopped || !m_mirror.isReady())
        return;
    const QString key = m_mirror.state().keys().lease();
    const int version = m_podsSinceMs ? kVersionWithPods : kVersion;
    // A holder that supports pods gets half a lease to write the new version itself.
    const bool outranks =
        m_podsSinceMs && m_clock.monotonicMs() - *m_podsSinceMs >= m_setup.leaseSeconds * 500LL;
    const auto held = m_store.getLocal(store::GetRequest{key, false, false, false});
    if (held) {
        const LeaseDocument lease = readLease(held->node.value);
        // Our own of before a restart is ours; an older engine's is taken over.
        if (lease.machineId != m_setup.machineId && !wasRemoved(lease.machineId) &&
            lease.version >= (outranks ? version : kVersion))
            return;
    }
    auto request = store::ifUnchanged(
        putRequest(
            key, encode(LeaseDocument{m_setup.machineId, version, true}), m_setup.leaseSeconds),
        held ? held->node.modifiedIndex : 0);
    request.keepAlive = leads();
    m_claiming = true;
    const qint64 sent = m_clock.monotonicMs();
    store::write(m_store, request).spawn(this, [this, sent](const Result<store::Event> &event) {
        claimed(event, sent);
    });
}

void EngineRunner::claimed(const Result<store::Event> &event, qint64 sentMs)
{
    m_claiming = false;
    if (!event)
        return; // what is left of the time that we hold it runs out by itself
    if (!leads()) {
        qCInfo(lcFleet) << "this node is now the scheduler";
        m_isNew = true;
    }
    m_leaseIndex = event->node.modifiedIndex;
    m_leadsUntilMs = sentMs + qint64(m_setup.leaseSeconds) * 1000;
    round();
}

/// A renewal need not cause an event, but it moves the lease's expiration.
void EngineRunner::noticeRenewal()
{
    const auto lease = m_store.getLocal({.key = m_mirror.state().keys().lease()});
    const bool isRenewed =
        lease && std::exchange(m_leaseEndUs, lease->node.expirationUs) != lease->node.expirationUs;
    if (isRenewed || !m_store.isLeader())
        m_vacantSinceMs = m_clock.monotonicMs();
    if (isRenewed)
        m_mirror.noteRenewal();
    updateLeader();
}

void EngineRunner::updateLeader()
{
    const auto &lease = m_mirror.state().lease();
    const bool holdsLease = leads() && lease && lease->machineId == m_setup.machineId;
    // Alerts must still be sent when the store refuses writes, and the lease with them.
    const bool isVacant = (lease && !lease->leads) ||
                          m_clock.monotonicMs() - m_vacantSinceMs > m_setup.leaseSeconds * 1200LL;
    const bool isLeader = !m_stopped && (holdsLease || (isVacant && m_store.isLeader()));
    if (std::exchange(m_isLeader, isLeader) != isLeader)
        Q_EMIT leaderChanged();
}

/// While the store works, every renewal of the scheduler's lease is a change. After an outage,
/// presence keys may expire before their machines have had the time to reconnect.
void EngineRunner::noticeOutage()
{
    const int silenceMs = std::max(
        m_setup.intervalMs * 3 / 2, std::min(m_setup.leaseSeconds * 500, m_setup.graceMs / 2));
    if (m_stopped || m_clock.monotonicMs() - m_lastChangeMs <= silenceMs)
        return;
    m_awaitsAutonomous = (m_awaitsAutonomous && awaitsMachines()) ||
                         m_clock.monotonicMs() - m_lastChangeMs > m_setup.graceMs / 2;
    m_graceFromMs = m_clock.monotonicMs();
    m_graceOver.start(m_setup.graceMs);
}

bool EngineRunner::isStarting() const
{
    return m_clock.monotonicMs() - m_startedMs < m_setup.graceMs;
}

bool EngineRunner::awaitsMachines() const
{
    return m_clock.monotonicMs() - m_graceFromMs < m_setup.graceMs;
}

/// The units of machines that may come yet are left as they are.
bool EngineRunner::isAwaited(const PlannedUnit &unit) const
{
    const ClusterState &state = m_mirror.state();
    if (!awaitsMachines() || unit.target.isEmpty() || state.machines().contains(unit.target) ||
        unit.desired == Unit::Target::Inactive)
        return false;
    return m_setup.awaitsAllAfterOutage || state.isWorker(unit.target) ||
           (m_awaitsAutonomous && isAutonomous(unit.need, m_isAutonomyDefault)) ||
           (isStarting() && !m_seen.contains(unit.target));
}

void EngineRunner::withholdAwaited(const QSet<QString> &units)
{
    for (const QString &name : units) {
        const auto unit = m_mirror.state().plannedUnit(name);
        m_awaited.remove(name);
        if (!unit || !isAwaited(*unit))
            continue;
        m_awaited.insert(name);
        m_planner->removeUnit(name);
    }
}

template <class Listener>
void EngineRunner::tell(
    Listener &listener, const QSet<QString> &machines, const QSet<QString> &units) const
{
    const ClusterState &state = m_mirror.state();
    listener.setNames(m_told);
    for (const QString &id : machines) {
        if (const auto machine = state.machine(id, m_told))
            listener.setMachine(*machine);
        else
            listener.removeMachine(id);
    }
    for (const QString &name : units) {
        if (const auto unit = state.plannedUnit(name))
            listener.setUnit(*unit);
        else
            listener.removeUnit(name);
    }
}

void EngineRunner::informPlanner()
{
    const ClusterState &state = m_mirror.state();
    const auto names = m_names ? m_names() : QMap<QString, QString>();
    const auto before = std::exchange(m_told, names);
    ClusterState::PlanChanges changes = m_mirror.takePlanChanges();
    for (const QString &id : changedKeys(before, names)) {
        if (names.contains(id))
            changes.machines.insert(id);
    }
    if (changes.all)
        forgetPlans();
    if (m_view)
        tell(*m_view, changes.machines, changes.units + changes.fared);
    const QSet<QString> doubtful = std::exchange(m_doubtful, {});
    changes.units.unite(doubtful);
    if (!m_planner) {
        m_planner.emplace(state.view(names));
        const QStringList all = awaitsMachines() ? state.unitNames() : QStringList();
        withholdAwaited(QSet<QString>(all.begin(), all.end()));
        return;
    }
    for (const QString &name : doubtful)
        m_planner->removeUnit(name); // told of it anew, it decides anew, and says why
    const bool hasStarted = std::exchange(m_wasStarting, isStarting()) && !m_wasStarting;
    if (!m_awaited.isEmpty() && (!awaitsMachines() || hasStarted))
        changes.units.unite(std::exchange(m_awaited, {}));
    for (const QString &id : std::as_const(changes.machines)) {
        const bool mayBeAwaited = awaitsMachines() && !state.machines().contains(id) &&
                                  (m_setup.awaitsAllAfterOutage || state.isWorker(id));
        if (mayBeAwaited || !m_awaited.isEmpty()) {
            changes.units.unite(state.scheduledTo(id));
        } else if (m_awaitsAutonomous && awaitsMachines() && !state.machines().contains(id)) {
            for (const QString &name : state.scheduledTo(id)) {
                const ClusterState::Job *job = state.job(name);
                if (job && isAutonomous(job->need, m_isAutonomyDefault))
                    changes.units.insert(name);
            }
        }
    }
    tell(*m_planner, changes.machines, changes.units);
    if (awaitsMachines())
        withholdAwaited(changes.units);
}

void EngineRunner::forgetPlans()
{
    m_planner.reset();
    m_view.reset();
    m_awaited.clear();
    m_doubtful.clear();
}

void EngineRunner::round()
{
    plan();
    updateLeader();
    Q_EMIT planned();
}

void EngineRunner::plan()
{
    if (m_stopped || !leads()) {
        forgetPlans();
        (void)m_mirror.takePlanChanges();
        return;
    }
    if (m_inFlight > 0 || m_mirror.index() < m_writtenIndex)
        return; // comes again with the next change or tick
    m_failed = false;
    noticeOutage();
    informPlanner();
    const EngineRound round = m_planner->round();
    carryOut(round);
    // Nobody leaves a place before whatever can has one, and every machine has been heard of.
    if (round.writes.isEmpty() && m_awaited.isEmpty())
        mindTasks();
}

void EngineRunner::carryOut(const EngineRound &round)
{
    writeTargets(round.writes);
    writeReasons(round);
}

bool EngineRunner::isMovingUnits() const
{
    const auto &tasks = m_mirror.state().tasks();
    return std::any_of(tasks.begin(), tasks.end(), [](const FleetTask &task) {
        const bool waits =
            task.kind == FleetTask::Kind::Cordon || task.kind == FleetTask::Kind::Failover;
        return !waits && task.stage == FleetTask::Stage::Running;
    });
}

void EngineRunner::mindTasks()
{
    const auto &tasks = m_mirror.state().tasks();
    const bool isToBalance = isTimeToBalance();
    if (tasks.isEmpty() && !m_mirror.state().hasFailures() && !isToBalance) {
        m_view.reset();
        return;
    }
    if (!m_view)
        m_view.emplace(m_mirror.state().view(m_told));
    const QDateTime now = QDateTime::fromMSecsSinceEpoch(m_clock.wallUs() / 1000, Qt::UTC);
    if (std::exchange(m_isNew, false) && takeOverTasks(now))
        return; // they come again as they have been written
    QMap<QString, DrainedPods> pods;
    for (const FleetTask &task : tasks) {
        if (m_mirror.state().cordonOf(task.id) == Node::Cordon::Draining && task.isCordon())
            pods.insert(task.id, podsOn(task.id));
    }
    m_view->setPods(pods);
    TaskRound round = taskRound(tasks, m_view->view(), now);
    if (isToBalance && round.tasks.isEmpty()) {
        if (const auto task = dueRebalance(tasks, m_view->view(), now))
            round.tasks.append(*task);
    }
    carryOut(round.moves);
    const Keys &keys = m_mirror.state().keys();
    for (const FleetTask &task : round.tasks)
        replace(taskRequest(keys, task), !tasks.contains(task.id));
    for (auto it = round.texts.begin(); it != round.texts.end(); ++it) {
        const bool hasEndedWell = m_mirror.state().resultOf(it.key()) != nullptr;
        replace(
            putRequest(keys.jobObject(it.key()), encodeJob(it.key(), it.value(), hasEndedWell)));
    }
}

/// Whether one of them was timed by another clock.
bool EngineRunner::takeOverTasks(const QDateTime &now)
{
    bool isAny = false;
    for (const FleetTask &task : m_mirror.state().tasks()) {
        const FleetTask mine = timedAnew(task, now);
        if (mine == task)
            continue;
        isAny = true;
        replace(taskRequest(m_mirror.state().keys(), mine));
    }
    return isAny;
}

/// It takes a look at all units, so it is done now and then only.
bool EngineRunner::isTimeToBalance()
{
    constexpr qint64 kShortestS = 10;
    const RebalancePolicy &policy = m_mirror.state().rebalancePolicy();
    const qint64 now = m_clock.monotonicMs();
    if (policy.threshold <= 0 || now < m_balanceAtMs)
        return false;
    m_balanceAtMs = now + std::max(kShortestS, policy.pause) * 1000;
    return true;
}

/// An operator's word that has come since the mirror looked goes before ours. `isNew`: nothing has
/// stood there.
void EngineRunner::replace(store::WriteRequest request, bool isNew)
{
    const auto known = m_store.getLocal(store::GetRequest{request.key, false, false, false});
    if (known.has_value() == isNew || (known && known->node.modifiedIndex > m_mirror.index()))
        return;
    send(store::ifUnchanged(std::move(request), isNew ? 0 : known->node.modifiedIndex));
}

void EngineRunner::writeTargets(const QList<TargetWrite> &writes)
{
    QMap<QString, QList<TargetWrite>> byUnit;
    for (const TargetWrite &write : writes)
        byUnit[write.unit].append(write);
    for (const QList<TargetWrite> &ofOneUnit : byUnit)
        writeTarget(ofOneUnit);
}

void EngineRunner::writeTarget(QList<TargetWrite> ofOneUnit)
{
    const TargetWrite write = ofOneUnit.takeFirst();
    const QString key = m_mirror.state().keys().target(write.unit);
    store::WriteRequest request;
    if (write.kind == TargetWrite::Assign) {
        qCInfo(lcFleet).noquote() << "engine:" << write.unit << "scheduled to" << write.machine;
        request = store::createRequest(key, write.machine.toLatin1());
    } else {
        qCInfo(lcFleet).noquote() << "engine:" << write.unit << "leaves" << write.machine;
        request = deleteRequest(key);
        request.prevValue = write.machine.toLatin1();
    }
    send(request, [this, unit = write.unit, rest = std::move(ofOneUnit)](bool ok) {
        if (!ok)
            m_doubtful.insert(unit); // the planner takes for done what it has decided
        else if (!rest.isEmpty())
            writeTarget(rest);
    });
}

void EngineRunner::writeReasons(const EngineRound &round)
{
    QMap<QString, QString> assigned;
    for (const TargetWrite &write : round.writes) {
        if (write.kind == TargetWrite::Assign)
            assigned.insert(write.unit, write.machine);
    }
    for (auto it = round.reasons.begin(); it != round.reasons.end(); ++it) {
        const ReasonDocument document{assigned.value(it.key()), it.value()};
        const ClusterState::Job *job = m_mirror.state().job(it.key());
        if (job != nullptr && job->reason != document)
            send(
                putRequest(m_mirror.state().keys().reason(it.key()), encode(document)),
                [this, unit = it.key()](bool ok) {
                    if (!ok)
                        m_doubtful.insert(unit);
                });
    }
}

void EngineRunner::send(const store::WriteRequest &request, std::function<void(bool)> then)
{
    ++m_inFlight;
    store::write(m_store, request)
        .spawn(this, [this, then = std::move(then)](const Result<store::Event> &event) {
            --m_inFlight;
            if (event)
                m_writtenIndex = std::max(m_writtenIndex, event->node.modifiedIndex);
            else
                m_failed = true;
            if (!event)
                qCDebug(lcFleet).noquote() << "engine:" << event.error().text();
            if (then)
                then(event.has_value());
            // The mirror has perhaps shown all of it already, while others were on their way. After
            // a failure the next tick tries again.
            if (m_inFlight == 0 && !m_failed)
                m_mirror.whenSeen(m_writtenIndex, this, [this] { round(); });
        });
}

} // namespace qd::fleet
