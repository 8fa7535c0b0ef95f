// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/service.h"

#include "agent/cluster/control/peers.h"
#include "agent/cluster/control/progress_stream.h"
#include "agent/fleet/service.h"
#include "agent/kube/kinds/volume_place.h"
#include "agent/operations/backup/awaited_volumes.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/creation.h"
#include "agent/operations/backup/deletion.h"
#include "agent/operations/backup/drills.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/file_reader.h"
#include "agent/operations/backup/namespace_restore.h"
#include "agent/operations/backup/revocations.h"
#include "agent/operations/backup/volume_restore.h"
#include "agent/operations/core/confined_caller.h"
#include "shared/base/log.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/api/methods/health.h"
#include "shared/protocol/health/planned_work.h"
#include "shared/protocol/health/problems.h"

#include <QFile>

namespace qd::backup {
namespace {

constexpr qint64 kMinTickMs = 2'000;
constexpr qint64 kMaxTickMs = 60'000; ///< also notices a change of the wall clock
constexpr std::chrono::seconds kRestoreRetry{30};
constexpr std::chrono::seconds kBackupRetry{2}; ///< of an attempt that could not be recorded
constexpr int kWorkCallMs = 3'000;
constexpr int kMaxResumptions = 20;
constexpr qsizetype kMaxConfinedBackups = 10; ///< of one namespace, in the window
constexpr qint64 kConfinedWindowMs = 3'600'000;

struct WorkerService final : operations::Feature {
    explicit WorkerService(const operations::Context &context)
        : steps(context)
        , drills(context)
    {
    }
    NodeSteps steps;
    DrillNode drills;
};

/// Serves the methods and rows. On the leader, it also starts what is due.
class Service final : public operations::Feature {
public:
    explicit Service(const operations::Context &context);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    void stream(
        const rpc::CallPtr &call, const QString &activity, const char *done,
        const std::function<Task<Backup>(Job)> &make);
    using Report = std::function<void(const QString &)>;
    Task<Backup> exclusively(const QString &activity, Task<Backup> job, const Report &report = {});
    Task<Backup> afterOtherWork(QString activity, Task<Backup> job, Report report);
    Task<Backup> backUpApplication(api::AppVolumes request, bool isConfined);
    Task<BackupStatus> statusAfter(Task<> change);
    BackupStatus status() const;
    QList<Backup> backups() const;
    void publish(operations::Step &step);
    void planRestores(operations::Step &step);
    void planSchedule(operations::Step &step);
    Task<> adoptRestoredTarget();
    Task<> startIfIdle(Task<Backup> job);
    Task<Backup> restoreAwaited();
    Task<Backup> resumeNamespace();
    qint64 nowMs() const { return m_context.kubernetes.nowMs(); }

    operations::Context m_context;
    QString m_targetFile = m_context.agent.workloads.stateDirectory + kRestoredTargetFile;
    NodeSteps m_steps{m_context};
    rpc::Collection<Backup> m_backups{&Backup::id};
    rpc::Collection<BackupStatus> m_status{&BackupStatus::id};
    bool m_isAdopting = QFile::exists(m_targetFile);
    Catalog m_catalog{m_context.agent.store};
    Job m_job{m_context, m_catalog, m_steps, [](const QString &) {}};
    FileReader m_files{m_job};
    Drills m_drills{m_job};
    Revocations m_revocations{m_job};
    int m_resumptions = 0;
    QMultiMap<QString, qint64> m_confinedStartsMs; ///< by namespace
    TaskHandle m_background;
    QObject m_tasks;
    operations::Controller m_publisher{
        m_context.runtime,
        {.name = "backup status",
         .scope = operations::Scope::EveryNode,
         .records = m_catalog.records(),
         .step = std::bind_front(&Service::publish, this)}};
    operations::Controller m_restores{
        m_context.runtime,
        {.name = "restores",
         .records = m_catalog.records(),
         .kinds = {kube::kinds::kVolume},
         .backoff = {kRestoreRetry, kRestoreRetry},
         .step = std::bind_front(&Service::planRestores, this)}};
    operations::Controller m_schedule{
        m_context.runtime,
        {.name = "scheduled backups",
         .records = m_catalog.records(),
         .backoff = {kBackupRetry, kBackupRetry},
         .reportsFailures = false,
         .step = std::bind_front(&Service::planSchedule, this)}};
};

bool hasDestination(const AwaitedVolume &volume)
{
    return volume.destination.has_value();
}

/// Empty if the last backup and verification succeeded.
QString failureOf(const Result<State> &state, bool isRunning)
{
    if (!state)
        return state.error().text();
    if (state->target.isEmpty())
        return {};
    if (const auto &restore = state->namespaceRestore; restore && !isRunning)
        return "The restore of " + restore->name + " was interrupted, and is retried";
    if (state->isUnfinished && !isRunning)
        return "The last backup was interrupted";
    return state->error.isEmpty() ? state->verifyError : state->error;
}

Service::Service(const operations::Context &context)
    : m_context(context)
{
    rpc::Methods &methods = m_context.agent.methods;
    rpc::serve(methods, api::kBackups, m_backups);
    rpc::serve(methods, api::kBackupStatus, m_status);
    rpc::serve(methods, api::kBackupGetStatus, [this](const auto &call) {
        statusAfter(m_catalog.sync()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupList, [this](const auto &call) {
        m_catalog.sync().spawn(&m_tasks, [this, call](const Result<void> &synced) {
            call.reply(synced.map([this] { return api::Items<Backup>{backups()}; }));
        });
    });
    rpc::serve(methods, api::kBackupSchedule, [this](const auto &call) {
        const auto change = [request = call.request(), now = nowMs()](State &state) {
            return state.target.isEmpty() ? fail(backupsOff()) : applyChange(state, request, now);
        };
        statusAfter(m_catalog.edit(change)).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupSetTarget, [this](const auto &call) {
        if (const auto checked = api::checkBackupTarget(call.request()); !checked)
            return call.reply(checked);
        exclusively("change of target", changeTarget(m_job, call.request()))
            .spawn(&m_tasks, [call](const Result<Backup> &changed) {
                call.reply(changed.map([](const Backup &) {}));
            });
    });
    rpc::serve(methods, api::kBackupDisable, [this](const auto &call) {
        m_catalog.disable().spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupCancel, [this](const auto &call) {
        m_catalog.cancel().spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupCreate, [this](const auto &call) {
        stream(call.raw(), "backup", "Created", createBackup);
    });
    for (const auto &method : {api::kAppBackup, api::kNodeAppBackup})
        rpc::serve(methods, method, [this](const auto &call) {
            const bool isConfined =
                call->confined.value_or(false) || operations::isConfined(call.raw()->caller());
            exclusively("backup", backUpApplication(call.request(), isConfined))
                .spawn(&m_tasks, call);
        });
    for (const auto &method : {api::kAppRestore, api::kNodeAppRestore})
        rpc::serve(methods, method, [this](const auto &call) {
            const bool isOfOrder = call.caller().identity.kind == security::Identity::Kind::Node;
            const QString name = isOfOrder ? call->restore.value_or(QString()) : QString();
            exclusively("restore", restoreClaims(m_job, call->ns, call->claims, call->id, name))
                .spawn(&m_tasks, call);
        });
    rpc::serve(methods, api::kBackupDelete, [this](const auto &call) {
        stream(call.raw(), "deletion", "Deleted", [&call](const Job &job) {
            return deleteBackup(job, call->id);
        });
    });
    rpc::serve(methods, api::kBackupVerify, [this](const auto &call) {
        stream(call.raw(), "verification", "Verified", [&call](const Job &job) {
            return verifyBackup(job, call->id);
        });
    });
    rpc::serve(methods, api::kBackupRestore, [this](const auto &call) {
        stream(call.raw(), "restore", "Restored the volume from", [&call](const Job &job) {
            return restoreVolume(job, call.request());
        });
    });
    rpc::serve(methods, api::kBackupRestoreNamespace, [this](const auto &call) {
        stream(call.raw(), "restore", "Restored from", [&call](const Job &job) {
            return restoreNamespace(job, call.request());
        });
    });
}

/// The stream only observes the job, which continues if the caller leaves.
void Service::stream(
    const rpc::CallPtr &call, const QString &activity, const char *done,
    const std::function<Task<Backup>(Job)> &make)
{
    auto raw = call->stream();
    if (!raw)
        return;
    const QPointer progress(new control::ProgressStream(std::move(raw), &m_tasks));
    Job job = m_job;
    job.report = [progress](const QString &message) {
        if (progress)
            progress->report(api::BackupProgress{message, {}});
    };
    const auto objects = std::make_shared<std::optional<api::BackupRestoredObjects>>();
    job.summarize = [objects](const api::BackupRestoredObjects &summary) { *objects = summary; };
    const auto lastLine = [done, objects](const Backup &backup) {
        const QString remark = backup.state == kInconsistent
                                   ? ", which is inconsistent: " + backup.message
                                   : QString();
        return api::BackupProgress{done + (" the backup " + backup.id) + remark, backup, *objects};
    };
    progress->run(fromCallback<api::BackupProgress>([&](const auto &finish) {
        exclusively(activity, make(job), job.report)
            .spawn(&m_tasks, [=](const Result<Backup> &backup) { finish(backup.map(lastLine)); });
    }));
}

Task<Backup> Service::exclusively(const QString &activity, Task<Backup> job, const Report &report)
{
    return m_catalog.exclusively(
        activity + " on " + m_context.agent.nodeName,
        afterOtherWork(activity, std::move(job), report));
}

/// The job has the lock by now, so a reboot that has yet to stop its agent waits for it.
Task<Backup> Service::afterOtherWork(QString activity, Task<Backup> job, Report report)
{
    if (activity != u"backup" && activity != u"restore")
        co_return co_await job;
    const control::NodeLookup nodes(m_context.agent);
    PlannedWork own{
        .id = activity,
        .kind = activity == u"backup" ? PlannedWork::Kind::Backup : PlannedWork::Kind::Restore,
        .nodes = {nodes.self()}};
    for (const auto &[key, volume] : m_context.kubernetes.state().all(kube::kinds::kVolume))
        own.nodes += kube::kinds::VolumePlace::of(volume->json).current.machineId;

    const Clock &clock = m_context.agent.clock;
    const qint64 endMs = clock.monotonicMs() + 1000 * health::rulesOf(own.kind).waitSeconds;
    const api::NoParameters all;
    // An upgrade verifies from the moment it has installed, which is before the agent restarts.
    const auto endsThisAgent = [&](const PlannedWork &work) {
        const bool isBack =
            work.hasEnded || (work.kind != PlannedWork::Kind::Upgrade && work.returned.isValid());
        return work.node == nodes.self() && work.stopsAgent && !isBack &&
               dateOf(nowMs()) < work.until;
    };
    QString shown;
    while (clock.monotonicMs() < endMs) {
        const auto running =
            co_await control::callPeer(nodes, nodes.self(), api::kNodeWork, all, kWorkCallMs);
        const QString obstacle = running ? health::obstacleTo(own, running->items, dateOf(nowMs()))
                                         : health::obstacleOf(running.error());
        if (obstacle.isEmpty())
            break;
        if (running && std::ranges::any_of(running->items, endsThisAgent))
            co_return fail(
                Error{code::unreachable, obstacle + "; nothing has begun"}.with("repeat", "later"));
        if (std::exchange(shown, obstacle) != obstacle && report)
            report(obstacle);
        co_await sleepFor(std::chrono::seconds(1));
    }
    co_return co_await job;
}

/// Each attempt holds the lock that the cluster's own backups need, so failed ones count too.
Task<Backup> Service::backUpApplication(api::AppVolumes request, bool isConfined)
{
    if (isConfined) {
        const qint64 now = m_context.agent.clock.monotonicMs();
        m_confinedStartsMs.removeIf([now](QMultiMap<QString, qint64>::iterator start) {
            return now - *start >= kConfinedWindowMs;
        });
        if (m_confinedStartsMs.count(request.ns) >= kMaxConfinedBackups)
            co_return fail(
                code::limit,
                "The users of " + request.ns + " can start 10 backups an hour. Try again later.");
        m_confinedStartsMs.insert(request.ns, now);
    }
    co_return co_await backUpClaims(m_job, request.ns, request.claims, request.held);
}

Task<BackupStatus> Service::statusAfter(Task<> change)
{
    QD_CO_TRY(co_await change);
    QD_CO_TRY(co_await m_catalog.sync());
    QD_CO_TRY(m_catalog.state());
    co_return status();
}

BackupStatus Service::status() const
{
    const State state = m_catalog.state().value_or(State());
    BackupStatus row{
        .id = "backup",
        .target = state.target,
        .volumes = state.volumes,
        .schedule = state.schedule,
        .keepLast = state.keep.last,
        .keepDaily = state.keep.daily,
        .keepWeekly = state.keep.weekly,
        .keepMonthly = state.keep.monthly,
        .nextRun = dateOf(nextRunMs(state, nowMs())),
        .lastSuccess = dateOf(state.successMs),
        .activity = m_catalog.activity()};
    row.error = failureOf(m_catalog.state(), !row.activity.isEmpty());
    for (const AwaitedVolume &each : awaitedVolumes(m_job, state)) {
        row.pendingVolumes.append(claimNameOf(*each.volume));
        if (!state.restoreError.isEmpty())
            row.error = state.restoreError;
        else if (!each.destination)
            row.error = row.pendingVolumes.last() + " waits: " + each.destination.error().text();
    }
    return row;
}

QList<Backup> Service::backups() const
{
    QList<Backup> all;
    for (const StoredRow &row : m_catalog.rows())
        all.append(row.toBackup());
    std::ranges::stable_sort(all, {}, &Backup::sequence);
    return all;
}

void Service::publish(operations::Step &step)
{
    m_backups.assign(backups());
    m_status.set(status());
    if (m_isAdopting)
        step.act("restored target", adoptRestoredTarget(), operations::Step::kForever);
    const State state = m_catalog.state().value_or(State());
    if (!state.namespaceRestore)
        m_resumptions = 0;
    if (!state.pending.isEmpty()) // the status says what each volume waits for
        step.repeatIn(kMinTickMs);
}

void Service::planRestores(operations::Step &step)
{
    const State state = m_catalog.state().value_or(State());
    if (!state.pending.isEmpty())
        step.act("awaited volumes", startIfIdle(restoreAwaited()), operations::Step::kForever);
    if (state.namespaceRestore)
        step.act("namespace", startIfIdle(resumeNamespace()), operations::Step::kForever);
    if (!state.pending.isEmpty() || state.namespaceRestore)
        step.repeatIn(kMinTickMs);
}

void Service::planSchedule(operations::Step &step)
{
    const State state = m_catalog.state().value_or(State());
    const qint64 nextMs = nextRunMs(state, step.wallMs);
    if (nextMs == 0 || state.namespaceRestore) // a backup now would have half of the namespace
        return;
    if (nextMs <= step.wallMs &&
        !(state.restoreError.isEmpty() &&
          std::ranges::any_of(awaitedVolumes(m_job, state), hasDestination)))
        step.act(
            {}, startIfIdle(exclusively("backup", createBackup(m_job))),
            operations::Step::kForever);
    step.repeatIn(std::clamp(nextMs - step.wallMs, kMinTickMs, kMaxTickMs));
}

/// Only the agent can store it encrypted.
Task<> Service::adoptRestoredTarget()
{
    QD_CO_TRY_ASSIGN(bytes, readFileBytes(m_targetFile, kMaxConfigFileBytes));
    QD_CO_TRY_ASSIGN(target, decode<api::BackupTarget>(*bytes));
    QD_CO_TRY(co_await m_catalog.saveTarget(*target));
    if (!QFile::remove(m_targetFile))
        qCWarning(lcNode).noquote() << "backup: cannot remove" << m_targetFile;
    const auto open = co_await openTarget(m_job);
    m_job.record("restored", target->target, open.map([](const OpenTarget &opened) {
        return "Restored the cluster from " + opened.state.restoredFrom;
    }));
    m_isAdopting = false;
    co_return {};
}

/// The job has a lock of its own, so it need not end with the leader's term.
Task<> Service::startIfIdle(Task<Backup> job)
{
    // A held cluster may be a copy, which must not expire the original's backups.
    const bool isHeld =
        m_context.kubernetes.cache.isActive() && !m_context.fleet.podHold().isEmpty();
    if (isHeld || m_isAdopting || m_background.isRunning() || !m_catalog.activity().isEmpty())
        co_return {};
    auto running = fromCallback<Backup>(
        [&](const auto &done) { m_background = std::move(job).spawn(&m_tasks, done); });
    QD_CO_TRY(co_await running);
    co_return {};
}

Task<Backup> Service::restoreAwaited()
{
    QD_CO_TRY_ASSIGN(state, m_catalog.state());
    const auto awaited = awaitedVolumes(m_job, *state);
    Result<Backup> restored;
    if (std::ranges::any_of(awaited, hasDestination))
        restored = co_await exclusively("restore", restoreAwaitedVolumes(m_job));
    else if (!awaited.empty() && state->restoreError.isEmpty())
        co_return restored;
    auto note = m_catalog.edit([&](State &stored) {
        stored.restoreError = restored ? QString() : restored.error().text();
        if (awaited.empty())
            stored.pending.clear();
        return Result<void>();
    });
    QD_CO_TRY(co_await note);
    co_return restored;
}

Task<Backup> Service::resumeNamespace()
{
    const bool isLastAttempt = ++m_resumptions >= kMaxResumptions;
    co_return co_await exclusively("restore", resumeNamespaceRestore(m_job, isLastAttempt));
}

QList<HealthProblem> Service::problems() const
{
    if (!m_context.runtime.isLeader())
        return {};
    const auto state = m_catalog.state();
    const bool isRunning = !m_catalog.activity().isEmpty();
    const health::Subject subject{"backup", "backup"};
    QList<HealthProblem> found = m_drills.problems();
    if (const QString failure = failureOf(state, isRunning); !failure.isEmpty())
        found.append(health::problemOf("backup.failed", health::Severity::Error, subject, failure));
    if (state && !state->target.isEmpty() && !state->flaws.isEmpty())
        found.append(health::problemOf(
            "backup.inconsistent", health::Severity::Warning, subject, state->flaws));
    if (state && !state->target.isEmpty()) {
        if (const QStringList claims = omittedClaims(m_job.objects(), state->volumes);
            !claims.isEmpty())
            found.append(health::problemOf(
                "backup.omitted", health::Severity::Warning, subject,
                "Not saved: " + claims.join(", ")));
    }
    if (const qint64 due = state ? missedSinceMs(*state, isRunning, nowMs()) : 0)
        found.append(health::problemOf(
            "backup.missed", health::Severity::Error, subject,
            "It was due at " + dateOf(due).toString(Qt::ISODate)));
    return found;
}

QList<operations::Sample> Service::samples() const
{
    const auto state = m_catalog.state();
    if (!m_context.runtime.isLeader() || !state || state->target.isEmpty())
        return {};
    const bool isRunning = !m_catalog.activity().isEmpty();
    return {
        {"quarterdeck_backup_last_success_timestamp_seconds",
         "The start of the last complete backup; 0 if there is none.",
         double(state->successMs) / 1000},
        {"quarterdeck_backup_failed", "Whether the last backup or verification failed.",
         double(!failureOf(state, isRunning).isEmpty() || !state->flaws.isEmpty())},
        {"quarterdeck_backup_missed", "Whether a scheduled backup is overdue.",
         double(missedSinceMs(*state, isRunning, nowMs()) != 0)},
        {"quarterdeck_backups", "The number of backups at the target.", double(m_backups.size())}};
}

} // namespace

operations::FeaturePtr start(const operations::Context &context)
{
    if (context.agent.isWorker)
        return std::make_unique<WorkerService>(context);
    return std::make_unique<Service>(context);
}

} // namespace qd::backup
