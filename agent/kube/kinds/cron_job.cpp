// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/kube/kinds/cells.h"
#include "agent/kube/kinds/cron_schedule.h"
#include "agent/kube/kinds/definition.h"
#include "agent/kube/kinds/workloads.h"
#include "shared/base/string_utils.h"
#include "shared/formats/kube/labels.h"

namespace qd::kube::kinds {
namespace {

using admission::Field;

constexpr const char *kCronJobFields = R"(
@batch
CronJob kind: 1 metadata ObjectMeta; 2 spec CronJobSpec; 3 status CronJobStatus;
CronJobSpec: 1 schedule string !; 8 timeZone *string; 2 startingDeadlineSeconds *int64;
  3 concurrencyPolicy string =Allow; 4 suspend *bool =false; 5 jobTemplate JobTemplateSpec !;
  6 successfulJobsHistoryLimit *int32 =3; 7 failedJobsHistoryLimit *int32 =1;
CronJobStatus: 1 active []ObjectReference; 4 lastScheduleTime *time; 5 lastSuccessfulTime *time;
JobTemplateSpec: 1 metadata ObjectMeta; 2 spec JobSpec;
)";

/// Leaves space for the suffix of a Job's name.
constexpr qsizetype kMaxCronJobNameLength = 52;

void validateCronJob(const Field &job, const QJsonObject &)
{
    const Field spec = job["spec"];
    if (job["metadata.name"].text().size() > kMaxCronJobNameLength)
        job["metadata.name"].invalid("must be no more than 52 characters");
    const Field schedule = spec["schedule"];
    if (schedule.text().contains(u"TZ"))
        schedule.invalid("cannot use TZ or CRON_TZ in schedule, use timeZone field instead");
    else if (const auto parsed = CronSchedule::parse(schedule.text());
             schedule.require() && !parsed)
        schedule.invalid(parsed.error().message);
    if (const Field zone = spec["timeZone"];
        zone.isPresent() && !(matchesWhole(zone.text(), "[A-Z][-+/A-Za-z0-9_]{1,63}") &&
                              QTimeZone(zone.text().toLatin1()).isValid()))
        zone.invalid("unknown time zone " + zone.text().left(64));
    spec["concurrencyPolicy"].expectOneOf({"Allow", "Forbid", "Replace"});
    for (const char *name :
         {"startingDeadlineSeconds", "successfulJobsHistoryLimit", "failedJobsHistoryLimit"})
        spec[name].expectAtLeast(0);
    if (const Field selector = spec["jobTemplate.spec.selector"]; selector.isPresent())
        selector.invalid("`selector` will be auto-generated");
    if (const Field manual = spec["jobTemplate.spec.manualSelector"]; manual.value().toBool())
        manual.invalid("`selector` will be auto-generated");
    admission::checkLabelsAndAnnotations(spec["jobTemplate.metadata"]);
    admission::checkJobTemplate(spec["jobTemplate.spec"]);
}

QJsonArray cronJobCells(const Object &job, const QString &age, qint64 nowMs)
{
    constexpr std::string_view containers = "spec.jobTemplate.spec.template.spec.containers";
    constexpr std::string_view last = "status.lastScheduleTime";
    const QJsonObject &json = job.json;
    return {
        job.key.name,
        stringAt(json, "spec.schedule"),
        cellAt(json, "spec.timeZone"),
        boolAt(json, "spec.suspend") ? "True" : "False",
        arrayAt(json, "status.active").size(),
        valueAt(json, last).isString() ? ageAt(json, last, nowMs) : "<none>",
        age,
        pluck(json, containers, "name").join(u','),
        pluck(json, containers, "image").join(u','),
        "<none>"};
}

} // namespace

const Kind kCronJob = define({
    .resource =
        {.kindName = "CronJob",
         .group = "batch",
         .plural = "cronjobs",
         .shortName = "cj",
         .traits = Resource::Namespaced | Resource::Status | Resource::InCategoryAll |
                   Resource::Generation},
    .fields = kCronJobFields,
    .validate = validateCronJob,
    .columns =
        "Name,Schedule,Timezone,Suspend,Active#,Last Schedule,Age,+Containers,+Images,+Selector",
    .cells = cronJobCells,
});

} // namespace qd::kube::kinds
