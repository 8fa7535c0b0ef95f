// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/drill.h"

#include "agent/operations/backup/engine/policy.h"
#include "agent/store/raft/check.h"
#include "shared/base/invalid.h"
#include "shared/formats/kube/drill.h"
#include "shared/formats/kube/labels.h"

namespace qd::backup {
namespace {

constexpr int kMaxInterruptions = 3;
constexpr int kMinDrillSeconds = 15; ///< a copy has to stay healthy for a part of it
constexpr int kMaxDrillSeconds = 6 * 3'600;

} // namespace

Result<QString> drillKeyOf(const QString &name)
{
    const QStringList parts = name.split(u'/');
    QD_TRY(require(
        kube::isDnsLabel(parts.first()) && !kube::drill::isNamespace(parts.first()) &&
            (parts.size() == 1 ||
             (parts.size() == 2 && matchesWhole(parts[1], R"([\w.-]{1,253})"))),
        "Invalid name; expected NAMESPACE or NAMESPACE/APPLICATION"));
    return parts.join(u'.'); // a namespace has no dot
}

qint64 Drill::dueMs(qint64 nowMs) const
{
    // A failed drill waits for its next time too: it is not cheap, and rarely heals by itself.
    return nextRunMs(
        {.schedule = schedule, .scheduledMs = scheduledMs, .successMs = requestedMs}, nowMs);
}

BackupDrill Drill::toRow(qint64 nowMs) const
{
    BackupDrill row{
        .name = name,
        .schedule = schedule,
        .nextRun = dateOf(dueMs(nowMs)),
        .lastSuccess = dateOf(successMs),
        .backup = successBackup,
        .error = error,
        .notes = notes};
    const auto show = [&row](const char *state, const QString &message) {
        row.state = QLatin1String(state);
        row.message = message;
    };
    if (phase == Requested)
        show("waiting", "Looking for the newest backup, after any other operation");
    else if (phase == Restoring)
        show("restoring", "Restoring the backup " + backup + " into " + ns);
    else if (phase == Starting)
        show("starting", "Waiting for the pods of " + ns + " to become healthy");
    else if (phase == Removing)
        show("deleting", "Deleting " + ns);
    else if (!error.isEmpty())
        show("failed", error);
    else if (successMs == 0)
        show("idle", "It has not run yet");
    else
        show(
            "passed", "Restored and started on " + row.lastSuccess.date().toString(Qt::ISODate) +
                          ", from the backup " + successBackup);
    return row;
}

Result<void> Drill::apply(const api::DrillChange &change, qint64 nowMs)
{
    if (isWithdrawn)
        return fail(code::conflict, "The drill of " + name + " is still being removed");
    State policy{.schedule = schedule, .scheduledMs = scheduledMs};
    QD_TRY(applyChange(policy, {.schedule = change.schedule}, nowMs));
    name = change.name;
    schedule = policy.schedule;
    scheduledMs = policy.scheduledMs;
    node = change.node.value_or(node);
    timeoutSeconds = change.timeoutSeconds.value_or(timeoutSeconds);
    return require(
        timeoutSeconds >= kMinDrillSeconds && timeoutSeconds <= kMaxDrillSeconds,
        "The timeout must be from 15 to 21,600 seconds");
}

void Drill::request(qint64 nowMs)
{
    repeats |= phase == Removing; // that run's result predates the request
    if (phase != Idle)
        return;
    phase = Requested;
    requestedMs = nowMs;
    interruptions = 0;
    notes.clear();
}

void Drill::conclude(const Result<void> &outcome, qint64 nowMs)
{
    QD_INVARIANT(!outcome || phase == Starting, "only a complete copy can pass");
    error = outcome ? QString() : outcome.error().text().left(kMaxMessageLength);
    if (outcome) {
        successMs = nowMs;
        successBackup = backup;
    }
    phase = ns.isEmpty() ? Idle : Removing;
}

void Drill::interrupt(qint64 nowMs)
{
    QD_INVARIANT(phase == Restoring && !ns.isEmpty(), "an interrupted run names its copy");
    repeats = ++interruptions < kMaxInterruptions;
    if (repeats)
        phase = Removing;
    else
        conclude(fail(code::cancelled, "Its restore was interrupted three times"), nowMs);
}

void Drill::finishRemoval()
{
    QD_INVARIANT(phase == Removing, "only a removal forgets the copy");
    phase = std::exchange(repeats, false) ? Requested : Idle;
    ns.clear();
    machineId.clear();
}

} // namespace qd::backup
