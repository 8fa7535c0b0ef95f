// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/nodes/node_controller.h"

#include "agent/kube/kinds/disruption_budget.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/kube/nodes/engine/node_object.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "shared/async/run_all.h"
#include "shared/base/log.h"
#include "shared/formats/kube/status.h"
#include "shared/protocol/model/pod_move.h"

#include <limits>

namespace qd::kube::nodes {
namespace {

constexpr qint64 kPassRetryMs = 500;
constexpr int kRemovalPollMs = 1'000;
constexpr qint64 kMaxSleepMs = 3'600'000;
const QString kNodeComponent = QStringLiteral("node-controller");
const Key kApiService{Kind::Service, QStringLiteral("default"), QStringLiteral("kubernetes")};
const Key kApiEndpoints{Kind::Endpoints, QStringLiteral("default"), QStringLiteral("kubernetes")};

/// An object that is gone needs no write.
template <class T>
Result<void> unlessGone(const Result<T> &result)
{
    return result || hasReason(result.error(), "NotFound") ? Result<void>() : fail(result.error());
}

bool isOnlyCurrentCopy(const Object &volume)
{
    if (!kinds::isReplicated(volume) || kinds::isReclaimable(volume))
        return false;
    const auto record = kinds::VolumePlace::of(volume.json).replication;
    return record && !record->isNew() && !record->isPeerCurrent();
}

UnitMove moveOfVolume(const Object &volume, const QString &machineId)
{
    const auto place = kinds::VolumePlace::of(volume.json);
    UnitMove move{
        .unit = kVolumeMovePrefix + volume.key.name, .from = machineId, .reason = place.note};
    if (place.move) {
        move.to = place.move->target.machineId;
        move.state = UnitMove::State::Moving;
    }
    if (isOnlyCurrentCopy(volume))
        move.reason = kOnlyCopyReason;
    if (!move.reason.isEmpty())
        move.state = UnitMove::State::Blocked;
    return move;
}

} // namespace

fleet::DrainedPods podsToDrain(const State &state, const Object &node, const Member &member)
{
    // Binds that were in flight when the drain began are stored before the Node's cordon is.
    fleet::DrainedPods pods{{}, boolAt(node.json, "spec.unschedulable")};
    const int atOnce =
        member.drainAtOnce > 0 ? member.drainAtOnce : std::numeric_limits<int>::max();
    const QString machineId = scheduling::machineIdOf(node.json);
    for (DrainStep &step :
         planDrain(state, node, atOnce, member.isDrainForced, member.drainMovesVolumes)) {
        step.move.from = machineId;
        pods.moves.append(step.move);
    }
    const auto leaving = volumesToDrain(state, node.key.name, member.drainMovesVolumes);
    for (const auto &[key, volume] : state.all(kinds::kVolume)) {
        if (kinds::managingNodeOf(*volume) == node.key.name &&
            (isOnlyCurrentCopy(*volume) || std::ranges::count(leaving, volume) > 0))
            pods.moves.append(moveOfVolume(*volume, machineId));
    }
    return pods;
}

NodeController::NodeController(
    const Context &context, Leadership &leadership, fleet::Service &fleet)
    : m_context(context)
    , m_leadership(leadership)
    , m_fleet(fleet)
    , m_recovery(fleet.presence().ttlMs())
{
    m_timer.setTimerType(Qt::PreciseTimer);
    connect(&leadership, &Leadership::changed, this, &NodeController::followLeadership);
    connect(&context.cache, &Cache::changed, this, &NodeController::followCache);
    connect(&fleet, &fleet::Service::stateChanged, this, &NodeController::followFleet);
    fleet.engine().setPodSource([this](const QString &id) { return drainedPods(id); });

    const auto noteStart = [this] {
        if (m_context.cache.isActive())
            m_recovery.noteRestart(m_context.clock.monotonicMs());
    };
    if (context.cache.isReady())
        noteStart();
    else
        connect(&context.cache, &Cache::listed, this, noteStart, Qt::SingleShotConnection);
    for (const auto &entry : context.state().all(Kind::Node))
        noteNode(entry.first.name);
    followLeadership();
}

NodeController::~NodeController()
{
    m_pass.cancel();
    m_fleet.engine().setPodSource({});
}

void NodeController::followSilentWorkers(store::StoreClient &store)
{
    m_silent.emplace(store, [this](const QString &machineId) {
        if (const QString name = m_machineIds.key(machineId);
            !name.isEmpty() && m_leadership.isLeader())
            markDirty(name);
    });
}

void NodeController::followRemovals(const control::Membership &membership)
{
    connect(&m_removalTimer, &QTimer::timeout, this, [this, &membership] {
        QSet<QString> removed(m_machineIds.cbegin(), m_machineIds.cend());
        const QList<control::Member> members = membership.members();
        for (const control::Member &member : members)
            removed.remove(member.nodeId);
        if (!members.isEmpty() && std::exchange(m_removed, removed) != removed)
            followFleet();
    });
}

void NodeController::followLeadership()
{
    m_removalTimer.stop();
    m_removed.clear();
    m_pass.cancel();
    m_timer.stop();
    m_members.clear();
    m_watched.clear();
    m_draining.clear();
    m_dirty.clear();
    if (!m_leadership.isLeader())
        return;
    for (const auto &entry : m_context.state().all(Kind::Node))
        m_dirty.insert(entry.first.name);
    for (const auto &entry : m_context.state().all(Kind::Pod))
        m_dirty.insert(entry.second->nodeName);
    m_dirty.remove(QString());
    m_endpointsDirty = m_needsActivation = true;
    schedule();
}

void NodeController::noteNode(const QString &name)
{
    const ObjectPtr node = m_context.state().find({Kind::Node, {}, name});
    const QString machineId = node ? scheduling::machineIdOf(node->json) : QString();
    if (machineId.isEmpty())
        m_endpointsDirty |= m_machineIds.remove(name);
    else
        m_machineIds.insert(name, machineId);
    m_endpointsDirty |= !machineId.isEmpty();
}

void NodeController::followCache(const Change &change)
{
    const Object &object = change.object();
    if (change.kind() == Kind::Node)
        noteNode(object.key.name);
    if (!m_leadership.isLeader())
        return;
    if (change.kind() == Kind::Node) {
        markDirty(object.key.name);
    } else if (
        change.kind() == Kind::Pod || change.kind() == kinds::kDisruptionBudget ||
        change.kind() == kinds::kVolume || change.kind() == kinds::kClaim) {
        const QString &name = object.nodeName;
        if (!name.isEmpty() &&
            (m_watched.contains(name) || !m_context.state().find({Kind::Node, {}, name})))
            markDirty(name);
        for (const QString &draining : std::as_const(m_draining))
            markDirty(draining); // it may wait for a replacement on another node
    } else if (
        object.key == kApiEndpoints || object.key == kApiService ||
        change.kind() == Kind::Namespace) {
        m_needsActivation |= !change.after;
        m_endpointsDirty = true;
        schedule();
    }
}

void NodeController::followFleet()
{
    if (!m_context.cache.isActive())
        return;
    const qint64 now = m_context.clock.monotonicMs();
    m_recovery.noteProgress(now, std::ranges::all_of(m_machineIds, [this](const QString &id) {
                                return m_fleet.state().machines().contains(id);
                            }));
    if (!m_leadership.isLeader())
        return;
    const bool holds = m_recovery.holdsEvictions(now);
    const bool holdChanged = std::exchange(m_heldEvictions, holds) != holds;
    for (auto it = m_machineIds.cbegin(); it != m_machineIds.cend(); ++it) {
        if (holdChanged || m_members.value(it.key()) != memberOf(it.value()))
            markDirty(it.key());
    }
}

Member NodeController::memberOf(const QString &machineId) const
{
    const fleet::ClusterState &state = m_fleet.state();
    const qd::Node::Cordon cordon = state.cordonOf(machineId);
    Member member{.cordoned = cordon != qd::Node::Cordon::None};
    if (!state.machines().contains(machineId) &&
        !m_recovery.isSettling(m_context.clock.monotonicMs()))
        member.presence =
            m_fleet.knows(machineId) ? Member::Presence::Lost : Member::Presence::Removed;
    member.isSilent = m_removed.contains(machineId) || (m_silent && m_silent->contains(machineId));
    if (cordon == qd::Node::Cordon::Draining) {
        const FleetTask drain = state.tasks().value(machineId);
        member.drainAtOnce = std::max(1, drain.atOnce);
        member.isDrainForced = drain.reason == kForcedDrainReason;
        member.drainMovesVolumes = movesVolumes(drain);
    }
    return member;
}

fleet::DrainedPods NodeController::drainedPods(const QString &machineId) const
{
    const ObjectPtr node = m_context.state().find({Kind::Node, {}, m_machineIds.key(machineId)});
    if (!node)
        return {{}, m_context.cache.isReady()};
    Member member = memberOf(machineId);
    member.drainMovesVolumes |= member.drainAtOnce == 0; // a dry run
    return podsToDrain(m_context.state(), *node, member);
}

void NodeController::markDirty(const QString &name)
{
    m_dirty.insert(name);
    schedule();
}

void NodeController::schedule()
{
    if (m_leadership.isLeader() && !m_machineIds.isEmpty() && !m_removalTimer.isActive())
        m_removalTimer.start(kRemovalPollMs);
    if (m_pass.isRunning())
        return;
    const qint64 now = m_context.clock.monotonicMs();
    std::optional<qint64> dueMs;
    if (!m_dirty.isEmpty() || m_endpointsDirty) {
        dueMs = now;
    } else {
        for (const Watch &watch : std::as_const(m_watched)) {
            if (watch.wakeAtMs)
                dueMs = std::min(*watch.wakeAtMs, dueMs.value_or(*watch.wakeAtMs));
        }
    }
    if (dueMs)
        m_timer.start(int(std::clamp<qint64>(std::max(*dueMs, m_retryAtMs) - now, 0, kMaxSleepMs)));
}

void NodeController::startPass()
{
    for (auto it = m_watched.cbegin(); it != m_watched.cend(); ++it) {
        if (it->wakeAtMs && *it->wakeAtMs <= m_context.clock.monotonicMs())
            m_dirty.insert(it.key());
    }
    if (!m_draining.isEmpty())
        m_fleet.engine().planSoon();
    QSet<QString> names = std::exchange(m_dirty, {});
    names.removeIf([this](const QString &name) { return plan(name).isEmpty(); });
    m_endpointsDirty = m_needsActivation || (m_endpointsDirty && !areEndpointsCurrent());
    if (names.isEmpty() && !m_endpointsDirty)
        return schedule();

    m_pass = runPass(names).spawn(this, [this, names](const Result<void> &result) {
        if (!result) {
            qCDebug(lcFleet).noquote() << "Node controller:" << result.error().text();
            m_dirty += names;
            m_endpointsDirty = m_needsActivation = true;
            m_retryAtMs = m_context.clock.monotonicMs() + kPassRetryMs;
        }
        schedule();
    });
}

NodePlan NodeController::plan(const QString &name)
{
    const qint64 now = m_context.clock.monotonicMs();
    NodeInput input{name, std::nullopt, m_recovery.holdsEvictions(now), m_context.nowMs(), now};
    m_members.remove(name);
    m_draining.remove(name);
    if (const auto id = m_machineIds.constFind(name); id != m_machineIds.cend()) {
        input.member = m_members[name] = memberOf(*id);
        if (input.member->drainAtOnce > 0)
            m_draining.insert(name);
    }
    Watch watch = m_watched.take(name);
    NodePlan planned = planNode(m_context.state(), input, watch.firstSeen);
    watch.wakeAtMs = planned.wakeAtMs;
    if (planned.watchesPods)
        m_watched.insert(name, watch);
    return planned;
}

Task<> NodeController::runPass(QSet<QString> names)
{
    // A leader that has lost its quorum, or whose replica is behind, must not act.
    QD_CO_TRY(co_await m_context.cache.sync());
    std::vector<Task<>> tasks;
    for (const QString &name : std::as_const(names))
        tasks.push_back(carryOut(m_context.state().find({Kind::Node, {}, name}), plan(name)));
    if (std::exchange(m_endpointsDirty, false))
        tasks.push_back(writeEndpoints());
    if (std::exchange(m_needsActivation, false))
        tasks.push_back(m_context.api.activate());
    auto all = runAllOrFail(std::move(tasks));
    co_return co_await all;
}

Task<> NodeController::carryOut(ObjectPtr node, NodePlan plan)
{
    std::vector<Task<>> tasks;
    if (plan.editNode)
        tasks.push_back(editNode(node, plan));
    for (const ObjectPtr &pod : plan.notReady)
        tasks.push_back(markNotReady(pod));
    for (const Eviction &eviction : plan.evictions)
        tasks.push_back(evict(eviction));
    auto all = runAllOrFail(std::move(tasks));
    const auto done = co_await all;
    if (!done || !plan.removeNode)
        co_return done;
    const DeleteOptions options{.uid = node->uid};
    const auto removed = co_await m_context.api.remove(node->key, options);
    co_return unlessGone(removed);
}

Task<> NodeController::editNode(ObjectPtr node, NodePlan plan)
{
    if (plan.cordonInFleet) {
        auto change = fromCallback<FleetTask>([&](const auto &done) {
            const QString machineId = scheduling::machineIdOf(node->json);
            if (*plan.cordonInFleet)
                m_fleet.tasks().cordon(machineId, done);
            else
                m_fleet.tasks().cancel(machineId, done);
        });
        QD_CO_TRY(co_await change);
    }
    const auto written = co_await m_context.api.mutate(node->key, node->uid, plan.editNode);
    if (written && isUnreachable((*written)->json) && !isUnreachable(node->json))
        m_context.events.record(
            *node, kNodeComponent, EventType::Normal, QStringLiteral("NodeNotReady"),
            QStringLiteral("Node %1 status is now: NodeNotReady").arg(node->key.name));
    co_return unlessGone(written);
}

Task<> NodeController::markNotReady(ObjectPtr pod)
{
    const Mutation edit = [now = m_context.nowMs()](QJsonObject &current) {
        markPodNotReady(current, now);
        return Result<void>();
    };
    const auto written = co_await m_context.api.mutate(pod->key, pod->uid, edit);
    co_return unlessGone(written);
}

Task<> NodeController::evict(Eviction eviction)
{
    DeleteOptions options{.uid = eviction.pod->uid, .isEviction = eviction.obeysBudgets};
    options.disruptionReason = eviction.force ? "DeletionByPodGC" : "DeletionByTaintManager";
    options.disruptionMessage = eviction.message;
    if (eviction.force)
        options.gracePeriodSeconds = 0;
    const auto removed = co_await m_context.api.remove(eviction.pod->key, options);
    if (removed)
        m_context.events.record(
            *eviction.pod, kNodeComponent, EventType::Normal, eviction.reason, eviction.message);
    co_return unlessGone(removed);
}

bool NodeController::areEndpointsCurrent() const
{
    const State &state = m_context.state();
    if (!state.find({Kind::Namespace, {}, kApiEndpoints.ns}))
        return true;
    const ObjectPtr endpoints = state.find(kApiEndpoints);
    return endpoints && arrayAt(endpoints->json, "subsets") == apiSubsets(state);
}

Task<> NodeController::writeEndpoints()
{
    if (areEndpointsCurrent())
        co_return {};
    // It is created empty and filled without validation, so no node's address can block it.
    if (!m_context.state().find(kApiEndpoints)) {
        QJsonObject empty{{"apiVersion", "v1"}, {"kind", "Endpoints"}};
        setAt(empty, "metadata.namespace", kApiEndpoints.ns);
        setAt(empty, "metadata.name", kApiEndpoints.name);
        const WriteOptions options;
        const auto created = co_await m_context.api.create(Kind::Endpoints, empty, options);
        co_return created.map([](const Written &) {});
    }
    const Mutation edit = [subsets = apiSubsets(m_context.state())](QJsonObject &current) {
        setAt(current, "subsets", subsets.isEmpty() ? QJsonValue(QJsonValue::Undefined) : subsets);
        return Result<void>();
    };
    const QString anyUid;
    const auto written = co_await m_context.api.mutate(kApiEndpoints, anyUid, edit);
    co_return unlessGone(written);
}

} // namespace qd::kube::nodes
