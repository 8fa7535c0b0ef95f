// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/drills.h"

#include "agent/cluster/control/event_sink.h"
#include "agent/cluster/control/node_lookup.h"
#include "agent/cluster/control/progress_stream.h"
#include "agent/fleet/service.h"
#include "agent/kube/scheduling/engine/fit.h"
#include "shared/async/async.h"
#include "shared/base/invalid.h"
#include "shared/net/rpc/serve.h"
#include "shared/protocol/health/problems.h"

namespace qd::backup {
namespace {

constexpr qint64 kMaxDrillTickMs = 60'000; ///< also notices a change of the wall clock
constexpr qint64 kDrillRemovalMs = 600'000;

/// The store did not confirm a write, which says nothing about the backup.
bool isInterruption(const Error &error)
{
    return error.code == code::noLeader || error.code == code::unknownOutcome;
}

} // namespace

Drills::Drills(Job job)
    : m_job(std::move(job))
{
    rpc::Methods &methods = m_job.context.agent.methods;
    rpc::serve(methods, api::kBackupDrills, m_rows);
    rpc::serveTask(methods, api::kBackupListDrills, this, &Drills::list, &m_tasks);
    rpc::serveTask(methods, api::kBackupScheduleDrill, this, &Drills::schedule, &m_tasks);
    rpc::serveTask(methods, api::kBackupRemoveDrill, this, &Drills::withdraw, &m_tasks);
    rpc::serve(methods, api::kBackupRunDrill, [this](const auto &call) {
        auto raw = call.raw()->stream();
        if (!raw)
            return;
        // The stream only observes the drill, which continues if the caller leaves.
        auto *const progress = new control::ProgressStream(std::move(raw), &m_tasks);
        progress->run(runNow(call.request(), [progress](const QString &message) {
            progress->report(api::DrillProgress{message});
        }));
    });
    connect(&m_drills, &operations::RecordMirror::changed, this, [this] { m_rows.assign(rows()); });
}

QList<BackupDrill> Drills::rows() const
{
    QList<BackupDrill> all;
    for (const Drill &drill : m_drills.all())
        all.append(drill.toRow(nowMs()));
    for (const auto &[key, error] : m_drills.errors().asKeyValueRange()) {
        const QString name =
            key.contains(u'.') ? key.section(u'.', 0, 0) + u'/' + key.section(u'.', 1) : key;
        all.append(Drill{.name = name, .error = error.text()}.toRow(nowMs()));
    }
    return all;
}

QList<HealthProblem> Drills::problems() const
{
    QList<HealthProblem> found;
    for (const BackupDrill &row : rows()) {
        if (!row.error.isEmpty())
            found.append(health::problemOf(
                "backup.drill", health::Severity::Error, {row.name, row.name}, row.error));
    }
    return found;
}

/// Returns the record's key, once this node's copy has the change.
Task<QString> Drills::save(api::DrillChange change, bool runsNow)
{
    QD_CO_TRY_ASSIGN(key, drillKeyOf(change.name));
    QD_CO_TRY(co_await m_job.catalog.target());
    QD_CO_TRY(co_await m_job.context.kubernetes.cache.sync());
    if (!m_drills.all().contains(*key)) {
        if (drillWorkloads(m_job.objects(), change.name).empty())
            co_return fail(
                code::notFound, change.name + " has no workloads; expected NAMESPACE, or "
                                              "NAMESPACE/APPLICATION as in `qdctl app list`");
        QD_CO_TRY(require(m_drills.all().size() < kMaxDrills, "There are already 200 drills"));
    }
    if (const QString node = change.node.value_or(QString());
        !node.isEmpty() && !m_job.objects().find({kube::Kind::Node, {}, node}))
        co_return fail(code::notFound, "Unknown node \"" + node.left(64) + u'"');
    if (runsNow && !m_job.context.fleet.podHold().isEmpty())
        co_return fail(code::conflict, "This cluster holds its pods, so no drill can start");
    auto edit = m_drills.edit(
        [&](Drill &drill) {
            return drill.apply(change, nowMs()).map([&] {
                if (runsNow)
                    drill.request(nowMs());
            });
        },
        *key);
    QD_CO_TRY(co_await edit);
    QD_CO_TRY(co_await m_drills.sync());
    co_return key;
}

Task<BackupDrill> Drills::schedule(api::DrillChange change)
{
    QD_CO_TRY_ASSIGN(key, co_await save(change, false));
    QD_CO_TRY_ASSIGN(drill, m_drills.get(*key));
    co_return drill->toRow(nowMs());
}

Task<api::DrillProgress>
Drills::runNow(api::DrillChange change, std::function<void(QString)> report)
{
    QD_CO_TRY_ASSIGN(key, co_await save(change, true));
    for (;;) {
        QD_CO_TRY_ASSIGN(drill, m_drills.get(*key));
        if (drill->name.isEmpty() || drill->isWithdrawn)
            co_return fail(code::cancelled, "The drill was removed");
        const BackupDrill row = drill->toRow(nowMs());
        if (drill->phase == Drill::Idle && !row.error.isEmpty())
            co_return fail(code::conflict, "The drill of " + row.name + " failed: " + row.error);
        if (drill->phase == Drill::Idle)
            co_return api::DrillProgress{row.message, row};
        report(row.message);
        const std::function<bool()> hasChanged = [this, &key, index = m_drills.indexOf(*key)] {
            return m_drills.indexOf(*key) != index;
        };
        QD_CO_TRY(co_await waitUntil<operations::RecordMirror>(
            &m_drills, &operations::RecordMirror::changed, hasChanged));
    }
}

Task<> Drills::withdraw(api::Name request)
{
    QD_CO_TRY_ASSIGN(key, drillKeyOf(request.name));
    QD_CO_TRY(co_await m_drills.sync());
    if (m_drills.errors().contains(*key))
        co_return co_await m_drills.remove(*key);
    auto edit = m_drills.edit(
        [&request](Drill &drill) -> Result<void> {
            if (drill.name.isEmpty())
                return fail(code::notFound, request.name + " has no drill");
            drill.isWithdrawn = true;
            drill.error.clear();
            return {};
        },
        *key);
    co_return co_await edit;
}

Task<api::Items<BackupDrill>> Drills::list()
{
    QD_CO_TRY(co_await m_drills.sync());
    co_return api::Items<BackupDrill>{rows()};
}

/// Each drill has one action at a time, which ends with the write of its next phase.
void Drills::decide(operations::Step &step)
{
    const bool isLockFree = m_job.catalog.activity().isEmpty();
    // One copy runs at a time, so that drills with the same schedule do not exhaust a node.
    bool isTurnFree = std::ranges::none_of(m_drills.all(), [](const Drill &each) {
        return each.phase == Drill::Restoring || each.phase == Drill::Starting;
    });
    const control::NodeLookup members(m_job.context.agent);
    constexpr qint64 forever = operations::Step::kForever;
    for (const auto &[key, drill] : m_drills.all().asKeyValueRange()) {
        const qint64 dueMs = drill.dueMs(step.wallMs);
        if (drill.phase == Drill::Removing) {
            step.act(drill.name, remove(key, drill), kDrillRemovalMs);
        } else if (drill.phase == Drill::Restoring) {
            if (isLockFree) // so no restore is running, not even on an earlier leader
                step.act(drill.name, advance(key, drill, [now = step.wallMs](Drill &each) {
                             each.interrupt(now);
                         }));
        } else if (
            drill.phase == Drill::Starting &&
            (drill.isWithdrawn || !members.find(drill.machineId))) {
            // Its node may be that of the cluster from which this one was restored.
            step.act(drill.name, advance(key, drill, [](Drill &each) {
                         each.phase = Drill::Removing;
                         each.repeats = true;
                     }));
        } else if (drill.phase == Drill::Starting) {
            step.sustain(drill.name + " starting", verify(key, drill));
        } else if (drill.isWithdrawn) {
            step.act(drill.name, forget(key));
        } else if (drill.phase == Drill::Requested) {
            if (isLockFree && std::exchange(isTurnFree, false))
                step.act(drill.name, restore(key, drill), forever);
        } else if (dueMs > step.wallMs) {
            step.repeatIn(std::min(dueMs - step.wallMs, kMaxDrillTickMs));
        } else if (dueMs != 0) {
            step.act(drill.name, advance(key, drill, [now = step.wallMs](Drill &each) {
                         each.request(now);
                     }));
        }
    }
}

/// Fails if the run is no longer as it was `seen`. Its settings may have changed.
Task<> Drills::advance(QString key, Drill seen, Edit edit)
{
    auto write = m_drills.edit(
        [&](Drill &drill) -> Result<void> {
            if (drill.name != seen.name || drill.phase != seen.phase || drill.ns != seen.ns ||
                drill.requestedMs != seen.requestedMs)
                return fail(code::conflict, "The drill has changed meanwhile");
            edit(drill);
            return {};
        },
        key);
    QD_CO_TRY(co_await write);
    co_return co_await m_drills.sync();
}

Task<> Drills::forget(QString key)
{
    const auto request =
        store::ifUnchanged(store::deleteRequest(m_drills.keyOf(key)), m_drills.indexOf(key));
    co_return co_await operations::commit(m_job.context.agent.store, request);
}

QString Drills::activityOf(const Drill &drill) const
{
    return "drill of " + drill.name + " on " + m_job.context.agent.nodeName;
}

Task<> Drills::restore(QString key, Drill drill)
{
    bool hasBegun = false;
    const auto restored = co_await m_job.catalog.exclusively(
        activityOf(drill), restoreLocked(key, &drill, &hasBegun));
    if (restored)
        co_return {};
    if (!hasBegun || isInterruption(restored.error()))
        co_return fail(restored.error());
    const Result<void> outcome = fail(restored.error());
    co_return co_await conclude(key, drill, outcome);
}

/// Keeps `drill` in step with the record.
Task<Backup> Drills::restoreLocked(QString key, Drill *drill, bool *hasBegun)
{
    *hasBegun = true;
    auto open = co_await openTarget(m_job);
    QD_CO_TRY(open);
    QD_CO_TRY_ASSIGN(copy, co_await prepareCopy(m_job, &*open, &m_nodes, *drill));
    const Edit begin = [&copy](Drill &each) {
        each.phase = Drill::Restoring;
        each.ns = copy->ns;
        each.machineId = kube::scheduling::machineIdOf(copy->node->json);
        each.backup = copy->backup;
        each.notes = copy->plan.notes;
    };
    QD_CO_TRY(co_await advance(key, *drill, begin));
    begin(*drill);
    QD_CO_TRY(co_await createCopy(m_job, &*open, *copy));
    const Edit start = [](Drill &each) { each.phase = Drill::Starting; };
    QD_CO_TRY(co_await advance(key, *drill, start));
    co_return Backup();
}

Task<> Drills::verify(QString key, Drill drill)
{
    QD_CO_TRY(co_await m_job.context.kubernetes.cache.sync());
    const auto outcome = co_await awaitHealthyCopy(m_job.context.kubernetes, drill);
    co_return co_await conclude(key, drill, outcome);
}

Task<> Drills::conclude(QString key, Drill drill, Result<void> outcome)
{
    // First, because the next step cancels this task as soon as it sees the new phase.
    m_job.context.agent.events.record(
        {.severity = outcome ? ClusterEvent::Severity::Info : ClusterEvent::Severity::Error,
         .kind = outcome ? "backup.drillPassed" : "backup.drillFailed",
         .subject = drill.name,
         .message = outcome ? "Restored and started " + drill.name + " from " + drill.backup
                            : outcome.error().text()});
    const Edit record = [&](Drill &each) { each.conclude(outcome, nowMs()); };
    co_return co_await advance(key, drill, record);
}

Task<> Drills::remove(QString key, Drill drill)
{
    QD_CO_TRY(co_await m_job.context.kubernetes.cache.sync());
    const auto deleted = co_await deleteCopy(m_job, &m_nodes, drill);
    if (!deleted)
        co_return fail(deleted.error().during("Cannot delete " + drill.ns));
    co_return co_await advance(key, drill, &Drill::finishRemoval);
}

} // namespace qd::backup
