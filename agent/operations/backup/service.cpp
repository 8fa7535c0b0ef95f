// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/service.h"

#include "agent/cluster/control/progress_stream.h"
#include "agent/kube/core/leader_loop.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/creation.h"
#include "agent/operations/backup/engine/policy.h"
#include "agent/operations/backup/engine/volume_choice.h"
#include "agent/operations/backup/namespace_restore.h"
#include "agent/operations/backup/volume_restore.h"
#include "agent/operations/core/leader.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/async/retry.h"
#include "shared/base/log.h"
#include "shared/base/single_shot_timer.h"
#include "shared/net/rpc/serve.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/backup_target.h"
#include "shared/protocol/health/problems.h"

#include <QFile>

namespace qd::backup {
namespace {

constexpr qint64 kMinTickMs = 2'000;
constexpr qint64 kMaxTickMs = 60'000; ///< also notices a change of the wall clock
constexpr std::chrono::seconds kRestoreRetry{30};
constexpr int kMaxResumptions = 20;

struct WorkerService final : operations::Feature {
    explicit WorkerService(const operations::Context &context)
        : steps(context)
    {
    }
    NodeSteps steps;
};

/// Serves the methods and rows. On the leader, it also starts what is due.
class Service final : public operations::Feature {
public:
    explicit Service(const operations::Context &context);

    QList<HealthProblem> problems() const override;
    QList<operations::Sample> samples() const override;

private:
    void serveMethods();
    void stream(
        const rpc::CallPtr &call, const QString &activity, const char *done,
        const std::function<Task<Backup>(Job)> &make);
    Task<Backup> exclusively(const QString &activity, Task<Backup> job);
    Task<BackupStatus> statusAfter(Task<> change);
    BackupStatus status() const;
    QList<Backup> backups() const;
    void refresh();
    Task<> adoptRestoredTarget();
    Task<> runWhatIsDue();
    Task<> continueRestore(State state);
    Task<> resumeNamespace();
    qint64 nowMs() const { return m_context.kubernetes.nowMs(); }

    operations::Context m_context;
    QString m_targetFile = m_context.agent.workloads.stateDirectory + kRestoredTargetFile;
    NodeSteps m_steps{m_context};
    rpc::Collection<Backup> m_backups{&Backup::id};
    rpc::Collection<BackupStatus> m_status{&BackupStatus::id};
    SingleShotTimer m_tick{[this] { refresh(); }};
    Ledger m_ledger{m_context.agent.store, [this] { m_tick.start(0); }};
    Job m_job{m_context, m_ledger, m_steps, [](const QString &) {}};
    QDeadlineTimer m_nextRestore;
    QDeadlineTimer m_nextResumption;
    int m_resumptions = 0;
    kube::LeaderLoop m_reassignments{
        m_context.kubernetes.cache, m_context.leadership,
        [](const kube::Change &change) {
            return change.kind() == kube::kinds::kVolume && volumes::hasStalePods(change.object());
        },
        [this] { return volumes::finishReassignments(m_context.kubernetes); }};
    TaskHandle m_background;
    QObject m_tasks;
};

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
    serveMethods();
    connect(&context.leadership, &kube::Leadership::changed, &m_tick, [this] { m_tick.start(0); });
    if (QFile::exists(m_targetFile))
        m_background = retry(std::chrono::seconds(1), &Service::adoptRestoredTarget, this)
                           .spawn(&m_tasks, ignore);
}

void Service::serveMethods()
{
    rpc::Methods &methods = m_context.agent.methods;
    rpc::serve(methods, api::kBackups, m_backups);
    rpc::serve(methods, api::kBackupStatus, m_status);
    rpc::serve(methods, api::kBackupGetStatus, [this](const auto &call) {
        statusAfter(m_ledger.sync()).spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupList, [this](const auto &call) {
        m_ledger.sync().spawn(&m_tasks, [this, call](const Result<void> &synced) {
            call.reply(synced.map([this] { return api::Items<Backup>{backups()}; }));
        });
    });
    rpc::serve(methods, api::kBackupSchedule, [this](const auto &call) {
        const auto change = [request = call.request(), now = nowMs()](State &state) {
            return state.target.isEmpty() ? fail(backupsOff()) : applyChange(state, request, now);
        };
        statusAfter(m_ledger.edit(change)).spawn(&m_tasks, call);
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
        m_ledger.disable().spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupCancel, [this](const auto &call) {
        m_ledger.cancel().spawn(&m_tasks, call);
    });
    rpc::serve(methods, api::kBackupCreate, [this](const auto &call) {
        stream(call.raw(), "backup", "Created", createBackup);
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
        exclusively(activity, make(job)).spawn(&m_tasks, [=](const Result<Backup> &backup) {
            finish(backup.map(lastLine));
        });
    }));
}

Task<Backup> Service::exclusively(const QString &activity, Task<Backup> job)
{
    return m_ledger.exclusively(activity + " on " + m_context.agent.nodeName, std::move(job));
}

Task<BackupStatus> Service::statusAfter(Task<> change)
{
    QD_CO_TRY(co_await change);
    QD_CO_TRY(co_await m_ledger.sync());
    QD_CO_TRY(m_ledger.state());
    co_return status();
}

BackupStatus Service::status() const
{
    const State state = m_ledger.state().value_or(State());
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
        .activity = m_ledger.activity()};
    row.error = failureOf(m_ledger.state(), !row.activity.isEmpty());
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
    for (const StoredRow &row : m_ledger.rows())
        all.append(row.toBackup());
    std::ranges::stable_sort(all, {}, &Backup::sequence);
    return all;
}

void Service::refresh()
{
    m_backups.assign(backups());
    m_status.set(status());
    const State state = m_ledger.state().value_or(State());
    if (!state.namespaceRestore)
        m_resumptions = 0;
    const bool isRestoring = !state.pending.isEmpty() || state.namespaceRestore;
    const qint64 next = isRestoring ? nowMs() : nextRunMs(state, nowMs());
    if (next == 0)
        return;
    m_tick.start(int(std::clamp(next - nowMs(), kMinTickMs, kMaxTickMs)));
    if (next > nowMs() || !operations::isLeader(m_context) || m_background.isRunning() ||
        !m_ledger.activity().isEmpty())
        return;
    m_background = runWhatIsDue().spawn(&m_tasks, [](const Result<void> &result) {
        if (!result)
            qCWarning(lcNode).noquote() << "backup:" << result.error().text();
    });
}

/// Only the agent can store it encrypted.
Task<> Service::adoptRestoredTarget()
{
    QD_CO_TRY_ASSIGN(bytes, readFileBytes(m_targetFile, kMaxConfigFileBytes));
    QD_CO_TRY_ASSIGN(target, decode<api::BackupTarget>(*bytes));
    QD_CO_TRY(co_await m_ledger.saveTarget(*target));
    if (!QFile::remove(m_targetFile))
        qCWarning(lcNode).noquote() << "backup: cannot remove" << m_targetFile;
    const auto open = co_await openTarget(m_job);
    m_job.record("restored", target->target, open.map([](const OpenTarget &opened) {
        return "Restored the cluster from " + opened.state.restoredFrom;
    }));
    co_return {};
}

Task<> Service::runWhatIsDue()
{
    QD_CO_TRY(co_await m_ledger.sync());
    QD_CO_TRY_ASSIGN(state, m_ledger.state());
    if (!state->pending.isEmpty() && m_nextRestore.hasExpired())
        QD_CO_TRY(co_await continueRestore(*state));
    if (state->namespaceRestore) // a backup now would have half of the namespace
        co_return co_await resumeNamespace();
    const qint64 next = nextRunMs(*state, nowMs());
    if (next == 0 || next > nowMs())
        co_return {};
    const auto created = co_await exclusively("backup", createBackup(m_job));
    if (!created) // the attempt itself may not have been recorded
        co_await sleepFor(std::chrono::milliseconds(kMinTickMs));
    co_return created.map([](const Backup &) {});
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine
Task<> Service::continueRestore(State state)
{
    QD_CO_TRY(co_await m_context.kubernetes.cache.sync());
    const auto awaited = awaitedVolumes(m_job, state);
    Result<Backup> restored;
    if (std::ranges::any_of(
            awaited, [](const AwaitedVolume &each) { return each.destination.has_value(); }))
        restored = co_await exclusively("restore", restoreAwaitedVolumes(m_job));
    if (!restored)
        m_nextRestore.setRemainingTime(kRestoreRetry);
    auto note = m_ledger.edit([&](State &stored) {
        stored.restoreError = restored ? QString() : restored.error().text();
        if (awaited.empty())
            stored.pending.clear();
        return Result<void>();
    });
    co_return co_await note;
}

Task<> Service::resumeNamespace()
{
    if (!m_nextResumption.hasExpired())
        co_return {};
    const bool isLastAttempt = ++m_resumptions >= kMaxResumptions;
    const auto resumed =
        co_await exclusively("restore", resumeNamespaceRestore(m_job, isLastAttempt));
    if (!resumed)
        m_nextResumption.setRemainingTime(kRestoreRetry);
    co_return resumed.map([](const Backup &) {});
}

QList<HealthProblem> Service::problems() const
{
    if (!operations::isLeader(m_context))
        return {};
    const auto state = m_ledger.state();
    const bool isRunning = !m_ledger.activity().isEmpty();
    const health::Subject subject{"backup", "backup"};
    QList<HealthProblem> found;
    if (const QString failure = failureOf(state, isRunning); !failure.isEmpty())
        found.append(health::problemOf("backup.failed", health::Severity::Error, subject, failure));
    if (state && !state->target.isEmpty() && !state->flaws.isEmpty())
        found.append(health::problemOf(
            "backup.inconsistent", health::Severity::Warning, subject, state->flaws));
    if (const qint64 due = state ? missedSinceMs(*state, isRunning, nowMs()) : 0)
        found.append(health::problemOf(
            "backup.missed", health::Severity::Error, subject,
            "It was due at " + dateOf(due).toString(Qt::ISODate)));
    return found;
}

QList<operations::Sample> Service::samples() const
{
    const auto state = m_ledger.state();
    if (!operations::isLeader(m_context) || !state || state->target.isEmpty())
        return {};
    const bool isRunning = !m_ledger.activity().isEmpty();
    return {
        {"quarterdeck_backup_last_success_timestamp_seconds",
         "The start of the last complete backup; 0 if there is none.",
         double(state->successMs) / 1000},
        {"quarterdeck_backup_failed", "Whether the last backup or verification failed.",
         double(!failureOf(state, isRunning).isEmpty())},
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
