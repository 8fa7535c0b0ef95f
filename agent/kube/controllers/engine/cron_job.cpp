// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/controllers/engine/objects.h"
#include "agent/kube/controllers/engine/workload.h"
#include "agent/kube/kinds/cron_schedule.h"

namespace qd::kube::controllers {
namespace {

constexpr qint64 kScheduleStepMs = 60'000;

/// Its name follows from the time, so two leaders cannot start a run twice.
QJsonObject scheduledJob(const Object &cron, qint64 timeMs)
{
    QJsonObject job = newDependent(Kind::Job, cron);
    setAt(job, "metadata.name", cron.key.name + u'-' + QString::number(timeMs / kScheduleStepMs));
    for (const char *path : {"metadata.labels", "metadata.annotations", "spec"})
        setAt(job, path, valueAt(objectAt(cron.json, "spec.jobTemplate"), path));
    setEntry(
        job, "metadata.annotations", "batch.kubernetes.io/cronjob-scheduled-timestamp",
        formatTime(timeMs));
    return job;
}

/// The latest time for which a Job is due. Requeues the plan for the next one.
std::optional<qint64> dueScheduleTime(const Input &input, Plan &plan)
{
    const QJsonObject &json = plan.subject->json;
    const auto schedule = kinds::CronSchedule::parse(stringAt(json, "spec.schedule"));
    const QByteArray zoneName = stringAt(json, "spec.timeZone").toLatin1();
    const QTimeZone zone = zoneName.isEmpty() ? QTimeZone::utc() : QTimeZone(zoneName);
    if (!schedule || !zone.isValid() || plan.subject->deleting || boolAt(json, "spec.suspend"))
        return std::nullopt;
    const qint64 lastMs = std::max(
        timeAt(json, "metadata.creationTimestamp"), timeAt(json, "status.lastScheduleTime"));
    const auto due = schedule->latest(lastMs, input.nowMs, zone);
    // The queue's clock is monotonic, so a long wait would miss a step of the wall clock.
    if (const auto next = schedule->next(due.value_or(lastMs), zone))
        plan.requeueAt(std::min(*next, input.nowMs + kScheduleStepMs));
    const qint64 deadlineMs =
        durationAt(json, "spec.startingDeadlineSeconds", std::numeric_limits<qint32>::max());
    return due && input.nowMs - *due < deadlineMs + 1000 ? due : std::nullopt;
}

void trimJobHistory(std::vector<ObjectPtr> jobs, const QString &outcome, qint64 limit, Plan &plan)
{
    std::erase_if(jobs, [&](const ObjectPtr &job) {
        return job->deleting || !isConditionTrue(job->json, outcome);
    });
    for (qint64 i = 0; i < std::ssize(jobs) - std::max<qint64>(limit, 0); ++i)
        plan.remove(jobs[size_t(i)]);
}

} // namespace

void reconcileCronJob(const Input &input, Plan &plan)
{
    const Object &cron = *plan.subject;
    const std::vector<ObjectPtr> jobs = controlledBy(input.state, cron, Kind::Job);
    QJsonObject json = cron.json;
    std::vector<ObjectPtr> active;
    QJsonArray references;
    for (const ObjectPtr &job : jobs) {
        if (!isConditionTrue(job->json, "Complete") && !isConditionTrue(job->json, "Failed")) {
            active.push_back(job);
            references.append(objectReferenceTo(*job));
        } else if (
            timeAt(job->json, "status.completionTime") >
            timeAt(json, "status.lastSuccessfulTime")) {
            setAt(json, "status.lastSuccessfulTime", valueAt(job->json, "status.completionTime"));
        }
    }
    setOrOmit(json, "status.active", references);
    if (const auto due = dueScheduleTime(input, plan)) {
        const QString policy = stringAt(json, "spec.concurrencyPolicy");
        const QJsonObject job = scheduledJob(cron, *due);
        const Key key = keyOf(Kind::Job, job);
        const bool exists = input.state.find(key) != nullptr;
        if (exists || active.empty() || policy == u"Allow") {
            if (!exists)
                plan.create(Kind::Job, job, {{"SuccessfulCreate", "Created job " + key.name}});
            setAt(json, "status.lastScheduleTime", formatTime(*due));
        } else if (policy == u"Replace") {
            for (const ObjectPtr &running : active)
                plan.remove(running);
        }
    }
    plan.update(plan.subject, json);
    trimJobHistory(jobs, "Complete", integerAt(json, "spec.successfulJobsHistoryLimit"), plan);
    trimJobHistory(jobs, "Failed", integerAt(json, "spec.failedJobsHistoryLimit"), plan);
}

} // namespace qd::kube::controllers
