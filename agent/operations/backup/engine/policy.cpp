// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/engine/policy.h"

#include "agent/store/raft/check.h"
#include "shared/base/invalid.h"
#include "shared/formats/unitfile/calendar.h"

#include <set>

namespace qd::backup {
namespace {

constexpr qint64 kHourMs = 3'600'000;
constexpr qint64 kStartGraceMs = 300'000;
constexpr qint64 kRunGraceMs = 6 * kHourMs;
constexpr int kMaxKept = 500;
constexpr int kKeptPartial = 5; ///< for each volume
constexpr qint64 kHeldMs = 7 * 86'400'000LL;
constexpr qsizetype kMaxDeletedVolumes = 5'000;
constexpr qsizetype kMaxScheduleLength = 200;

qint64 elapseAfter(const QString &schedule, qint64 ms)
{
    if (schedule.isEmpty() || schedule.size() > kMaxScheduleLength)
        return 0;
    const auto calendar = unitfile::parseCalendar(schedule);
    return calendar
               ? unitfile::nextElapse(*calendar, ms * 1000, QTimeZone::utc()).value_or(0) / 1000
               : 0;
}

/// A time that was recorded while the clock was ahead must not suspend the schedule.
qint64 unlessFuture(qint64 ms, qint64 nowMs)
{
    return ms > nowMs + kHourMs ? 0 : ms;
}

qint64 dueMs(const State &state, qint64 nowMs)
{
    return elapseAfter(
        state.schedule,
        std::max(unlessFuture(state.successMs, nowMs), unlessFuture(state.scheduledMs, nowMs)));
}

/// The newest backup of each of the last periods that have one.
QSet<QString> keptByPeriod(const QList<Manifest> &backups, const Retention &keep)
{
    const std::array counts{std::max(keep.last, 1), keep.daily, keep.weekly, keep.monthly};
    std::array<QSet<qint64>, 4> seen;
    QSet<QString> kept;
    for (auto backup = backups.rbegin(); backup != backups.rend(); ++backup) {
        const QDate date = dateOf(backup->createdMs).date();
        const std::array<qint64, 4> periods{
            backup->order(), date.toJulianDay(), date.toJulianDay() / 7,
            date.year() * 12 + date.month()};
        for (size_t rule = 0; rule < counts.size(); ++rule) {
            if (seen[rule].size() < counts[rule] && !seen[rule].contains(periods[rule])) {
                seen[rule].insert(periods[rule]);
                kept.insert(backup->id);
            }
        }
    }
    return kept;
}

QSet<QString> retained(
    QList<Manifest> backups, const Retention &keep, const QSet<QString> &damaged,
    QSet<QString> volumes)
{
    const bool keepsAll = keep.last + keep.daily + keep.weekly + keep.monthly == 0;
    QSet<QString> kept;
    QList<Manifest> good;
    QSet<QString> withoutConsistentCopy = volumes;
    QHash<QString, int> partialsLeft;
    for (const QString &name : std::as_const(volumes))
        partialsLeft[name] = kKeptPartial;
    QHash<QString, int> flawedPartialsLeft = partialsLeft; // retries must not expire a good one
    for (auto backup = backups.rbegin(); backup != backups.rend(); ++backup) {
        const bool isHeld = backup->isHeld.value_or(false) &&
                            backups.last().createdMs - backup->createdMs < kHeldMs;
        if (keepsAll || isHeld)
            kept.insert(backup->id);
        if (damaged.contains(backup->id))
            continue;
        if (backup->missing.isEmpty())
            good.prepend(*backup);
        for (const SavedVolume &volume : backup->volumes) {
            if (backup->isPartial()) { // it never displaces a backup of the cluster
                auto &left = volume.data.flaw.isEmpty() ? partialsLeft : flawedPartialsLeft;
                if (--left[volume.name] >= 0)
                    kept.insert(backup->id);
                continue;
            }
            if (volume.data.flaw.isEmpty() && withoutConsistentCopy.remove(volume.name))
                kept.insert(backup->id);
            if (volumes.remove(volume.name))
                kept.insert(backup->id);
        }
    }
    backups.removeIf(std::mem_fn(&Manifest::isPartial));
    return kept + keptByPeriod(good, keep) + keptByPeriod(backups, keep);
}

/// As short IDs.
QSet<QString> snapshotsOf(const QList<Manifest> &backups)
{
    QSet<QString> ids;
    for (const Manifest &backup : backups) {
        ids << backup.carrier.left(kShortIdLength) << backup.files.left(kShortIdLength);
        for (const SavedVolume &volume : backup.volumes)
            ids << volume.data.snapshot.left(kShortIdLength);
    }
    return ids;
}

} // namespace

Result<void> applyChange(State &state, const api::BackupPolicyChange &change, qint64 nowMs)
{
    if (change.schedule && *change.schedule != state.schedule) {
        if (!change.schedule->isEmpty() && elapseAfter(*change.schedule, nowMs) == 0)
            return invalid(
                "Invalid schedule \"" + change.schedule->left(kMaxScheduleLength) +
                R"("; expected a future time such as "hourly", "03:00" or "Sun 02:30")");
        state.schedule = *change.schedule;
        state.scheduledMs = nowMs;
    }
    state.volumes = change.volumes.value_or(state.volumes);
    Retention &keep = state.keep;
    keep = {
        change.keepLast.value_or(keep.last), change.keepDaily.value_or(keep.daily),
        change.keepWeekly.value_or(keep.weekly), change.keepMonthly.value_or(keep.monthly)};
    const auto [lowest, highest] = std::minmax({keep.last, keep.daily, keep.weekly, keep.monthly});
    QD_TRY(require(
        lowest >= 0 && highest <= kMaxKept, "The number of backups to keep must be from 0 to 500"));
    return require(
        QStringList{"all", "annotated", "none"}.contains(state.volumes),
        "Invalid choice of volumes; expected all, annotated or none");
}

qint64 nextRunMs(const State &state, qint64 nowMs)
{
    const qint64 due = dueMs(state, nowMs);
    if (due == 0 || unlessFuture(state.attemptMs, nowMs) < due)
        return due;
    const qint64 next = elapseAfter(state.schedule, state.attemptMs);
    return next == 0 ? state.attemptMs + kHourMs : std::min(next, state.attemptMs + kHourMs);
}

qint64 missedSinceMs(const State &state, bool isRunning, qint64 nowMs)
{
    const qint64 due = dueMs(state, nowMs);
    const bool hasFailed = state.attemptMs >= due && !state.error.isEmpty();
    return hasFailed || nowMs > due + (isRunning ? kRunGraceMs : kStartGraceMs) ? due : 0;
}

QSet<QString>
noteDeletedVolumes(State &state, const QList<Manifest> &backups, const QSet<QString> &existing)
{
    QMap<QString, qint64> noticed;
    for (const DeletedVolume &each : std::exchange(state.deleted, {}))
        noticed.insert(each.name, each.noticedMs);
    std::set<QString> saved;
    // The last two backups give the time, so that one wrong clock does not shorten the period.
    qint64 lastMs = 0;
    qint64 previousMs = 0;
    for (const Manifest &backup : backups) {
        if (backup.series != state.series)
            continue;
        previousMs = std::exchange(lastMs, backup.createdMs);
        for (const SavedVolume &volume : backup.volumes)
            saved.insert(volume.name);
    }
    QSet<QString> kept = existing;
    for (const QString &name : saved) {
        if (existing.contains(name))
            continue;
        const qint64 noticedMs = noticed.value(name, std::max(previousMs, lastMs));
        if (state.deleted.size() < kMaxDeletedVolumes) // the period of the others starts later
            state.deleted.append({name, noticedMs});
        if (std::min(previousMs, lastMs) < noticedMs + kDeletedVolumeMs)
            kept.insert(name);
    }
    return kept;
}

Expiry planExpiry(
    const QList<Manifest> &backups, const State &state, const QSet<QString> &damaged,
    const QSet<QString> &volumes)
{
    QList<Manifest> own = backups;
    own.removeIf([&state](const Manifest &each) { return each.series != state.series; });
    Expiry plan{retained(own, state.keep, damaged, volumes)};
    if (state.namespaceRestore)
        plan.kept.insert(state.namespaceRestore->id);
    for (const Manifest &backup : backups) {
        if (backup.series != state.series || plan.kept.contains(backup.id)) {
            plan.kept.insert(backup.id);
            plan.usedSnapshots.insert(backup.files.left(kShortIdLength));
            for (const SavedVolume &volume : backup.volumes)
                plan.usedSnapshots.insert(volume.data.snapshot.left(kShortIdLength));
        } else {
            plan.carriers.append(backup.carrier);
            for (const SavedVolume &volume : backup.volumes)
                plan.volumes.insert(volume.name);
        }
    }
    QSet<QString> lost;
    for (const Manifest &backup : std::as_const(own)) {
        for (const SavedVolume &volume : backup.volumes) {
            if (plan.kept.contains(backup.id))
                lost.remove(volume.name);
            else if (!damaged.contains(backup.id))
                lost.insert(volume.name);
        }
    }
    QD_INVARIANT(!lost.intersects(volumes), "a volume keeps its newest good backup");
    return plan;
}

QStringList unusedSnapshots(
    const Contents &repository, const QList<Manifest> &listed, const QString &series,
    const QList<Manifest> &deleted)
{
    const QSet<QString> used = snapshotsOf(listed);
    const QSet<QString> released = snapshotsOf(deleted);
    QStringList unused;
    for (const auto &[id, owner] : repository.seriesOf.asKeyValueRange()) {
        const QString prefix = id.left(kShortIdLength);
        const bool isOwn = !series.isEmpty() && owner == series;
        if (!used.contains(prefix) && (isOwn || released.contains(prefix)))
            unused.append(id);
    }
    return unused;
}

void noteDeletion(State &state, const QList<Manifest> &listed)
{
    qint64 newestMs = 0;
    for (const Manifest &backup : listed) {
        if (backup.series == state.series && backup.missing.isEmpty())
            newestMs = backup.createdMs;
    }
    if (newestMs < state.successMs)
        state.scheduledMs = std::max(state.scheduledMs, std::exchange(state.successMs, newestMs));
}

Result<void> requireConsistent(const QString &id, const QString &flaws)
{
    if (flaws.isEmpty())
        return {};
    return fail(
        code::conflict, "The backup " + id + " is inconsistent: " + flaws +
                            ". A restore uses it, or an earlier one, only if you give the ID");
}

Result<Manifest> chooseBackup(const Contents &contents, const QString &id)
{
    QList<Manifest> all = contents.backups;
    if (const auto found = std::ranges::find(all, id, &Manifest::id); found != all.end())
        return *found;
    all.removeIf(std::mem_fn(&Manifest::isPartial));
    const QString remedy = ". List the backups, and choose one by its ID";
    if (!contents.unreadable.isEmpty())
        return fail(code::corrupt, "A backup is unreadable: " + contents.unreadable + remedy);
    if (all.isEmpty() || !id.isEmpty())
        return fail(code::notFound, ("The target has no backup " + id.left(64)).trimmed());
    const Manifest &newest = all.last();
    if (std::ranges::count(all, newest.series, &Manifest::series) != all.size())
        return fail(code::conflict, "The target has backups of several clusters" + remedy);
    if (!newest.missing.isEmpty())
        return fail(
            code::conflict,
            "The newest backup, " + newest.id + ", is incomplete: " + newest.missing + remedy);
    QD_TRY(requireConsistent(newest.id, newest.flaws));
    return newest;
}

} // namespace qd::backup
