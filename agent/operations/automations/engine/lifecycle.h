// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/operations/automations/engine/definition.h"
#include "shared/protocol/health/problems.h"
#include "shared/protocol/model/cluster_event.h"

/// The state of one automation, and its transitions. Times are milliseconds since 1970.
namespace qd::automations {

inline constexpr qsizetype kMaxQueuedRuns = 50;

struct SeenEvent {
    QString id;
    qint64 timeMs = 0;
    QD_FIELDS(id, timeMs)

    bool operator==(const SeenEvent &) const = default;
};

/// It is stored in one key, so each transition is atomic.
struct Record {
    Definition definition; ///< without the script
    QString revision;      ///< names the key that has the script
    QString creator;
    bool paused = false;

    qint64 runs = 0;             ///< the number of the latest run
    qint64 slotMs = 0;           ///< the schedule has been handled up to here
    qint64 eventsSinceMs = 0;    ///< events up to here have been handled
    QList<SeenEvent> seenEvents; ///< the later ones that have been handled
    QList<AutomationRun> queue;
    std::optional<AutomationRun> current;
    QString token; ///< the value of the current run's lease
    bool isCancelling = false;
    std::optional<AutomationRun> last; ///< the latest run that has finished

    int failures = 0; ///< in a row
    QString failure;  ///< the cause of the last one
    QString missed;   ///< why a run was missed, until a later one succeeds
    qint64 missedMs = 0;
    QString stateUid; ///< of a task: the ConfigMap that ties it to its application
    QD_FIELDS(
        definition, revision, creator, paused, runs, slotMs, eventsSinceMs, seenEvents, queue,
        current, token, isCancelling, last, failures, failure, missed, missedMs, stateUid)
};

/// What to add to the cluster's events once the transition is stored.
using Notices = QList<ClusterEvent>;

/// Installs a normalized definition. Only a run that always runs is cancelled.
void define(Record &record, const Definition &definition, qint64 nowMs);
void setPaused(Record &record, bool paused, qint64 nowMs);
Result<AutomationRun> requestRun(Record &record, qint64 nowMs);
/// Ensures that a run starts after now. Any number of pushes, or of their replays, share one.
Result<void> notePush(Record &record, qint64 nowMs);

/// Ends a run that has lost its lease, and queues the runs that are due. `lease` is the value of
/// the lease key, read no earlier than the record. `events` are sorted by time.
Notices
advance(Record &record, const QString &lease, const QList<ClusterEvent> &events, qint64 nowMs);
/// Whether advance() has changed the record.
bool hasAdvanced(const Record &before, const Record &after);
bool canStart(const Record &record, qint64 nowMs);
/// Makes the first queued run the current one. The caller holds the lease `token`.
void startRun(Record &record, const QString &token, const QString &nodeName, qint64 nowMs);
/// Ends the current run, or queues its next attempt.
Notices finishRun(Record &record, const api::AutomationOutcome &outcome, qint64 nowMs);

/// When the passing of time alone will next need a transition; 0: never.
qint64 nextDueMs(const Record &record);
health::Problems problemsOf(const Record &record, qint64 nowMs);
Automation rowOf(const Record &record, qint64 nowMs);

} // namespace qd::automations
