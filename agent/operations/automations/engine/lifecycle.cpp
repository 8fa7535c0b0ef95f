// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/automations/engine/lifecycle.h"

#include "agent/store/raft/check.h"
#include "shared/base/json_text.h"
#include "shared/formats/codec/codec.h"

namespace qd::automations {
namespace {

using EventSeverity = ClusterEvent::Severity;

/// A run that starts later than this counts as missed.
constexpr qint64 kGraceMs = 60'000;
/// A script that always runs is healthy again after this time.
constexpr qint64 kStableMs = 60'000;
constexpr qint64 kFirstDelayMs = 5'000;
constexpr qint64 kMaxDelayMs = 300'000;
/// Between the starts of runs that webhooks cause.
constexpr qint64 kPushIntervalMs = 3'000;
constexpr int kAttemptsAfterInterruption = 2;
constexpr qsizetype kMaxSeenEvents = 100;

QDateTime dateAt(qint64 ms)
{
    return ms == 0 ? QDateTime() : QDateTime::fromMSecsSinceEpoch(ms, Qt::UTC);
}

qint64 delayMs(int failures)
{
    return std::min(kFirstDelayMs << std::clamp(failures - 1, 0, 10), kMaxDelayMs);
}

ClusterEvent noticeOf(const Record &record, const QString &what, const QString &message)
{
    return {
        .severity = what == kFailed ? EventSeverity::Error : EventSeverity::Warning,
        .kind = "automation." + what,
        .subject = record.definition.name,
        .message = message};
}

AutomationRun &enqueue(Record &record, const char *trigger, qint64 dueMs)
{
    const QString &name = record.definition.name;
    ++record.runs;
    return record.queue.emplace_back(AutomationRun{
        .id = name + u'/' + QString::number(record.runs),
        .name = name,
        .number = record.runs,
        .state = kQueued,
        .trigger = trigger,
        .due = dateAt(dueMs)});
}

void miss(Record &record, const QString &cause, qint64 nowMs, Notices &notices)
{
    if (std::exchange(record.missed, cause) != cause)
        notices.append(noticeOf(record, "missed", cause));
    record.missedMs = nowMs;
}

void followSchedule(Record &record, qint64 nowMs, Notices &notices)
{
    const QString &schedule = record.definition.schedule;
    // A time that was stored while a clock was ahead must not suspend the schedule.
    if (!schedule.isEmpty() && record.slotMs > nowMs + 3'600'000)
        record.slotMs = nowMs;
    const qint64 slot = slotAfter(schedule, record.slotMs);
    if (slot == 0 || slot > nowMs)
        return;
    record.slotMs = nowMs;
    const QString run = "The run of " + dateAt(slot).toString(Qt::ISODate);
    const auto isScheduled = [](const AutomationRun &each) { return each.trigger == u"schedule"; };
    if (std::ranges::any_of(record.queue, isScheduled) ||
        (record.current && isScheduled(*record.current)))
        return miss(record, run + " was skipped: the previous one had not ended", nowMs, notices);
    if (nowMs - slot > kGraceMs)
        miss(record, run + " is late: the cluster was down or had no quorum", nowMs, notices);
    enqueue(record, "schedule", nowMs);
}

bool isTriggeredBy(const Record &record, const ClusterEvent &event)
{
    const Definition &definition = record.definition;
    if (event.pending || event.time.toMSecsSinceEpoch() <= record.eventsSinceMs)
        return false;
    const QString group = event.kind.section(u'.', 0, 0);
    if (group == u"automation" && event.subject == definition.name)
        return false;
    return (definition.events.contains(event.kind) || definition.events.contains(group)) &&
           std::ranges::count(record.seenEvents, event.id, &SeenEvent::id) == 0;
}

void followEvents(Record &record, const QList<ClusterEvent> &events, qint64 nowMs, Notices &notices)
{
    if (record.definition.events.isEmpty())
        return;
    for (const ClusterEvent &event : events) {
        if (!isTriggeredBy(record, event))
            continue;
        record.seenEvents.append({event.id, event.time.toMSecsSinceEpoch()});
        if (record.queue.size() < kMaxQueuedRuns)
            enqueue(record, "event", nowMs).event = compactJson(codec::toJson(event));
        else
            miss(record, "Events were dropped: 50 runs are queued", nowMs, notices);
    }
    std::ranges::stable_sort(record.seenEvents, {}, &SeenEvent::timeMs);
    while (record.seenEvents.size() > kMaxSeenEvents) {
        // An event from a node whose clock is ahead must not hide the events until then.
        const qint64 timeMs = record.seenEvents.first().timeMs;
        if (timeMs > nowMs)
            break;
        record.eventsSinceMs = std::max(record.eventsSinceMs, timeMs);
        record.seenEvents.removeFirst();
    }
}

void restartTriggers(Record &record, qint64 nowMs)
{
    record.slotMs = record.eventsSinceMs = nowMs;
    record.seenEvents.clear();
}

void forgetProblems(Record &record)
{
    record.failures = 0;
    record.failure.clear();
    record.missed.clear();
}

bool hasAnotherAttempt(const Record &record, const AutomationRun &run)
{
    const int retries = record.definition.retries;
    if (record.definition.always)
        return false;
    return run.state == kInterrupted ? run.attempt <= retries + kAttemptsAfterInterruption
                                     : run.state == kFailed && run.attempt <= retries;
}

bool isFailing(const Record &record, qint64 nowMs)
{
    if (record.failures == 0 || !record.definition.always)
        return record.failures > 0;
    if (record.current && nowMs - record.current->started.toMSecsSinceEpoch() >= kStableMs)
        return false;
    // One interruption is a node's reboot or crash, which has its own rule.
    return record.failures > 1 || !record.last || record.last->state != kInterrupted;
}

} // namespace

void define(Record &record, const Definition &definition, qint64 nowMs)
{
    const Definition before = std::exchange(record.definition, definition);
    record.definition.script.clear();
    record.definition.replace = false;
    if (before.schedule != definition.schedule || before.events != definition.events)
        restartTriggers(record, nowMs);
    if (before.always || definition.always)
        record.queue.clear();
    if (record.current && (before.always || definition.always || before.role != definition.role))
        record.isCancelling = true;
    forgetProblems(record);
}

void setPaused(Record &record, bool paused, qint64 nowMs)
{
    if (std::exchange(record.paused, paused) && !paused)
        restartTriggers(record, nowMs);
    if (!paused)
        return;
    record.queue.clear();
    record.isCancelling = record.current.has_value();
    forgetProblems(record);
}

Result<AutomationRun> requestRun(Record &record, qint64 nowMs)
{
    if (record.definition.always)
        return fail(
            code::conflict,
            record.definition.name + " always runs; to restart it, pause and resume it");
    if (record.queue.size() >= kMaxQueuedRuns)
        return fail(code::limit, "50 runs are already queued");
    return enqueue(record, "manual", nowMs);
}

Result<void> notePush(Record &record, qint64 nowMs)
{
    if (record.paused)
        return fail(code::conflict, "The automation " + record.definition.name + " is paused");
    if (!record.queue.isEmpty())
        return {};
    const auto &previous = record.current ? record.current : record.last;
    const qint64 earliestMs =
        previous ? previous->started.toMSecsSinceEpoch() + kPushIntervalMs : 0;
    enqueue(record, "webhook", std::clamp(earliestMs, nowMs, nowMs + kPushIntervalMs));
    return {};
}

Notices
advance(Record &record, const QString &lease, const QList<ClusterEvent> &events, qint64 nowMs)
{
    Notices notices;
    if (record.current && lease != record.token) {
        const QString cause =
            "Its process on " + record.current->nodeName + " was lost, or could not reach a quorum";
        notices = finishRun(record, {.state = kInterrupted, .message = cause}, nowMs);
    }
    QD_INVARIANT(!record.current || record.token == lease, "the current run holds the lease");
    if (record.paused)
        return notices;
    followSchedule(record, nowMs, notices);
    followEvents(record, events, nowMs, notices);
    if (record.definition.always && !record.current && record.queue.isEmpty()) {
        const bool hasExited =
            record.last && (record.failures > 0 || record.last->state == kSucceeded);
        enqueue(record, "always", nowMs + (hasExited ? delayMs(record.failures) : 0));
    }
    return notices;
}

bool hasAdvanced(const Record &before, const Record &after)
{
    return before.token != after.token || before.current.has_value() != after.current.has_value() ||
           before.runs != after.runs || before.slotMs != after.slotMs ||
           before.eventsSinceMs != after.eventsSinceMs || before.seenEvents != after.seenEvents;
}

bool canStart(const Record &record, qint64 nowMs)
{
    if (record.current || record.queue.isEmpty())
        return false;
    // A time that was stored while a clock was ahead must not block the queue.
    const qint64 waitMs = record.queue.first().due.toMSecsSinceEpoch() - nowMs;
    return waitMs <= 0 || waitMs > 2 * kMaxDelayMs;
}

void startRun(Record &record, const QString &token, const QString &nodeName, qint64 nowMs)
{
    QD_INVARIANT(!record.current && !record.queue.isEmpty(), "runs start one at a time");
    AutomationRun run = record.queue.takeFirst();
    run.state = kRunning;
    run.nodeName = nodeName;
    run.started = dateAt(nowMs);
    record.current = run;
    record.token = token;
}

Notices finishRun(Record &record, const api::AutomationOutcome &outcome, qint64 nowMs)
{
    if (!record.current)
        return {};
    AutomationRun run = *record.current;
    record.current.reset();
    record.token.clear();
    const bool wasCancelled = std::exchange(record.isCancelling, false);
    run.state = wasCancelled && outcome.state != kSucceeded ? kCancelled : outcome.state;
    run.message = outcome.message.left(kMaxMessageLength);
    run.output = outcome.output.right(kMaxOutputLength);
    const QString cause =
        QStringLiteral("Run %1: %2").arg(QString::number(run.number), run.message);

    if (hasAnotherAttempt(record, run)) {
        run.due = dateAt(nowMs + (run.state == kFailed ? delayMs(run.attempt) : 0));
        run.state = kQueued;
        ++run.attempt;
        record.queue.prepend(run);
        return {noticeOf(record, "retrying", cause)};
    }
    run.finished = dateAt(nowMs);
    record.last = run;
    const qint64 startedMs = run.started.toMSecsSinceEpoch();
    if (run.state == kSucceeded || (record.definition.always && nowMs - startedMs >= kStableMs))
        record.failures = 0;
    if (run.state == kSucceeded && startedMs >= record.missedMs)
        record.missed.clear();
    if (run.state == kSucceeded || run.state == kCancelled)
        return {};
    ++record.failures;
    record.failure = cause;
    return {noticeOf(record, isFailing(record, nowMs) ? kFailed : "retrying", cause)};
}

qint64 nextDueMs(const Record &record)
{
    const qint64 slot = record.paused ? 0 : slotAfter(record.definition.schedule, record.slotMs);
    if (record.current || record.queue.isEmpty())
        return slot;
    const qint64 queued = record.queue.first().due.toMSecsSinceEpoch();
    return slot == 0 ? queued : std::min(slot, queued);
}

health::Problems problemsOf(const Record &record, qint64 nowMs)
{
    const health::Subject subject{record.definition.name, record.definition.name};
    health::Problems problems;
    if (isFailing(record, nowMs))
        problems.append(health::problemOf(
            "automation.failed", health::Severity::Error, subject, record.failure));
    const qint64 idleSinceMs = record.last ? record.last->finished.toMSecsSinceEpoch() : 0;
    const QString missed = canStart(record, nowMs - kGraceMs) && idleSinceMs < nowMs - kGraceMs
                               ? "No voter has started it; one needs the package quarterdeck-cli"
                               : record.missed;
    if (!missed.isEmpty())
        problems.append(
            health::problemOf("automation.missed", health::Severity::Warning, subject, missed));
    return problems;
}

Automation rowOf(const Record &record, qint64 nowMs)
{
    const Definition &definition = record.definition;
    Automation row{
        .name = definition.name,
        .state = record.current            ? kRunning
                 : !record.queue.isEmpty() ? kQueued
                 : record.paused           ? "paused"
                                           : "idle",
        .paused = record.paused,
        .trigger = triggerText(definition),
        .file = definition.file,
        .role = definition.role,
        .creator = record.creator,
        .permissions = permissionTexts(definition),
        .secrets = definition.secrets,
        .lastRun =
            (record.current ? record.current : record.last).value_or(AutomationRun()).started,
        .nextRun = dateAt(nextDueMs(record))};
    if (const auto problems = problemsOf(record, nowMs); !problems.isEmpty()) {
        row.state = problems.first().rule.section(u'.', 1);
        row.message = problems.first().cause;
    }
    return row;
}

} // namespace qd::automations
