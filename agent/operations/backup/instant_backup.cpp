// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/operations/backup/instant_backup.h"

#include "agent/cluster/config/config.h"
#include "agent/cluster/control/disk_room.h"
#include "agent/kube/kubelet/engine/claimed_volume.h"
#include "agent/kube/kubelet/engine/pressure.h"
#include "agent/kube/kubelet/node_pods.h"
#include "agent/operations/backup/cluster_files.h"
#include "agent/operations/backup/engine/save_plan.h"
#include "agent/operations/backup/file_repair.h"
#include "agent/operations/backup/tree_copy.h"
#include "agent/operations/backup/tree_survey.h"
#include "agent/operations/volumes/assignment.h"
#include "shared/base/effect.h"
#include "shared/base/log.h"

#include <QDir>
#include <QElapsedTimer>

namespace qd::backup {
namespace {

using Outcomes = QList<api::VolumeOutcome>;

/// Volumes that have not changed for this long are first tried in place.
constexpr qint64 kIdleNs = 10'000'000'000;
constexpr int kMaxPasses = 5;
constexpr qint64 kShortPassMs = 100;
constexpr int kMaxPauses = 3;
constexpr std::chrono::milliseconds kPauseRetry{500};
constexpr qint64 kMaxRoomMargin = 256 << 20;

QStringList rootsOf(const QList<VolumeToSave> &sources)
{
    QStringList roots;
    for (const VolumeToSave &source : sources)
        roots.append(source.path);
    return roots;
}

Task<> checkDirectory(const QString &path)
{
    return onWorker<void>([path](const CancelFlag &) { return requireDirectory(path); });
}

/// Trees that cannot be surveyed count as busy. The attempt to copy them reports why.
Task<Survey> survey(const QList<VolumeToSave> &sources)
{
    return onWorker<Survey>([roots = rootsOf(sources)](const CancelFlag &cancelled) {
        return surveyTrees(roots, cancelled).value_or(Survey{.idleNs = 0});
    });
}

/// Besides what all of our work must leave, a copy must not get a pod evicted. With `isReserved`,
/// its room is already counted.
Result<void>
checkRoomForCopy(const QString &directory, const QString &thresholds, bool isReserved, qint64 bytes)
{
    control::DiskSpace space = control::diskSpace(directory);
    space.freeBytes -= bytes + std::min(kMaxRoomMargin, space.totalBytes / 20);
    kube::kubelet::PressureSignal pressure(kube::kubelet::Pressure::Disk, thresholds);
    pressure.observe({space.freeBytes, space.totalBytes}, 0);
    if (space.usableBytes() < 0 || pressure.isShort() ||
        !control::checkFreeSpace(directory, isReserved ? 0 : bytes))
        return fail(code::noSpace, "its node lacks the disk space for a copy");
    return {};
}

/// A target that is a directory may share the disk of the volumes, and so of their trash.
std::function<Result<void>()>
withTargetCheck(const std::function<Result<void>()> &check, const QString &target, QString volumes)
{
    if (!target.startsWith(u'/') || control::deviceOf(target) != control::deviceOf(volumes))
        return check;
    return [check, volumes = std::move(volumes)]() -> Result<void> {
        if (check)
            QD_TRY(check());
        return control::checkFreeSpace(volumes, 0);
    };
}

Task<Outcomes> saveInPlace(operations::Context context, QList<VolumeToSave> sources, Survey before)
{
    bool isIdle = before.idleNs > kTimestampSlackNs;
    Outcomes outcomes;
    for (const VolumeToSave &source : std::as_const(sources)) {
        Repository::Source options{.isLive = true};
        // restic skips a file whose ctime is that in the parent, which proves nothing if the
        // parent was read under writes.
        if (isIdle)
            options.parent = source.step.idleParent;
        const auto saved = co_await saveDirectory(context, source, options);
        outcomes.append(outcomeOf(saved));
    }
    if (isIdle) {
        QD_CO_TRY_ASSIGN(after, co_await survey(sources));
        isIdle = after->fingerprint == before.fingerprint;
    }
    for (api::VolumeOutcome &outcome : outcomes)
        outcome.saved.wasIdle = isIdle;
    co_return outcomes;
}

/// Makes passes while they get shorter.
Result<void> converge(TreeCopy &copy, const CancelFlag &cancelled)
{
    qint64 previousMs = std::numeric_limits<qint64>::max();
    for (int pass = 0; pass < kMaxPasses; ++pass) {
        QElapsedTimer timer;
        timer.start();
        QD_TRY(copy.pass(cancelled));
        if (timer.elapsed() < kShortPassMs || timer.elapsed() > previousMs / 4 * 3)
            break;
        previousMs = timer.elapsed();
    }
    return {};
}

struct Staged {
    QStringList roots;
    qint64 pauseMs = 0;
};

Task<Staged>
stageCopy(operations::Context context, QList<VolumeToSave> sources, TreeCopy::Setup setup)
{
    QList<kube::Key> claims;
    VolumeGroup group;
    for (const VolumeToSave &source : std::as_const(sources)) {
        claims.append(kube::kinds::claimKeyOf(*source.volume));
        group.push_back(source.volume);
    }
    QD_CO_TRY_ASSIGN(limitMs, pauseLimitMs(context.kubernetes.state(), group));
    if (*limitMs == 0)
        co_return fail(code::denied, "quarterdeck/backup-pause allows no pause");
    const auto copy = std::make_shared<TreeCopy>(setup);
    const std::function<Task<>(QDeadlineTimer)> lastPass = [copy](QDeadlineTimer deadline) {
        return onWorker<void>(
            [=](const CancelFlag &cancelled) { return copy->lastPass(deadline, cancelled); });
    };
    Result<qint64> paused;
    for (int attempt = 1;; ++attempt) {
        auto passes = onWorker<void>(
            [copy](const CancelFlag &cancelled) { return converge(*copy, cancelled); });
        QD_CO_TRY(co_await passes);
        paused = co_await context.kubelet.whilePaused(claims, *limitMs, lastPass);
        if (paused || paused.error().code != code::conflict || attempt == kMaxPauses)
            break;
        co_await sleepFor(kPauseRetry);
    }
    if (!paused && paused.error().code == code::deadline)
        co_return fail(
            code::deadline,
            QStringLiteral("a pause of %1 s was too short; see quarterdeck/backup-pause")
                .arg(double(*limitMs) / 1000));
    QD_CO_TRY(paused);
    auto assembly = onWorker<QStringList>(
        [copy](const CancelFlag &cancelled) { return copy->assemble(cancelled); });
    QD_CO_TRY_ASSIGN(roots, co_await assembly);
    co_return Staged{*roots, *paused};
}

/// It fails if there is no copy, or if that has to make room before it is saved.
Task<Outcomes> saveFromCopy(
    operations::Context context, QList<VolumeToSave> sources, TreeCopy::Setup setup,
    control::Reservation reservation)
{
    QD_CO_TRY_ASSIGN(staged, co_await stageCopy(context, sources, setup));
    reservation.reset();
    Result<void> room;
    const Repository::Source options{
        .parent = QString(), .check = [&] { return room = setup.checkRoom(0); }};
    Outcomes outcomes;
    for (VolumeToSave &source : sources) {
        source.path = staged->roots[outcomes.size()];
        const auto saved = co_await saveDirectory(context, source, options);
        QD_CO_TRY(room);
        outcomes.append(outcomeOf(saved));
        outcomes.last().saved.pauseMs = staged->pauseMs;
    }
    co_return outcomes;
}

} // namespace

api::VolumeOutcome outcomeOf(const Result<api::VolumeSnapshot> &saved)
{
    return saved ? api::VolumeOutcome{*saved} : api::VolumeOutcome{{}, saved.error().text()};
}

Result<void> requireDirectory(const QString &path)
{
    if (const QFileInfo info(path); !info.isDir() || info.isSymLink())
        return fail(code::io, path + " is missing, or is not a directory");
    return {};
}

Task<api::VolumeSnapshot>
saveDirectory(operations::Context context, VolumeToSave source, Repository::Source options)
{
    const QString path = source.path;
    QD_CO_TRY(co_await checkDirectory(path));
    auto search = onWorker<QStringList>(
        [path](const CancelFlag &cancelled) { return rawLinkTags(path, cancelled); });
    const auto tags = co_await search;
    options.directory = QFileInfo(path).path();
    options.paths = QStringList{QFileInfo(path).fileName()};
    options.tags = tags.value_or(QStringList());
    const QString &state = context.agent.workloads.stateDirectory;
    options.check = withTargetCheck(
        options.check, source.step.repository.target, kube::kubelet::managedVolumePath(state, {}));
    const Repository repository(source.step.repository, state + kWorkDirectory);
    auto saved = co_await repository.save(options, source.step.series);
    if (!saved && saved.error().code == code::notFound)
        co_return fail(saved.error().during(kUnsharedTarget));
    QD_CO_TRY(co_await checkDirectory(path)); // its files have not vanished all at once
    QD_CO_TRY(saved);
    saved->hasRawLinks = !options.tags.isEmpty();
    if (!tags)
        saved->flaw = "its symbolic links may be damaged: " + tags.error().text();
    co_return saved;
}

QD_EFFECT Task<Outcomes> saveInstant(operations::Context context, QList<VolumeToSave> sources)
{
    if (sources.isEmpty())
        co_return Outcomes();
    QD_CO_TRY_ASSIGN(first, co_await survey(sources));
    Result<Outcomes> inPlace;
    if (first->idleNs > kIdleNs) {
        inPlace = co_await saveInPlace(context, sources, *first);
        if (!inPlace || inPlace->first().saved.wasIdle)
            co_return inPlace;
    }
    const QString state = QDir(context.agent.workloads.stateDirectory).absolutePath();
    QD_CO_TRY_ASSIGN(paths, volumes::CopyPaths::of(state, "backup", volumes::newCopyId()));
    // Without a reservation, it can still succeed with reflinks.
    auto room = co_await control::reserveRoom(
        paths->staging, first->allocatedBytes, control::RoomUse::Replaceable);
    const TreeCopy::Setup setup{
        rootsOf(sources), paths->staging, first->allocatedBytes,
        std::bind_front(
            checkRoomForCopy, paths->staging, context.config.evictionHard, room.has_value())};
    const auto copied = co_await saveFromCopy(
        context, sources, setup, std::move(room).value_or(control::Reservation()));
    if (const auto removed = co_await removeDirectory(paths->staging); !removed)
        qCWarning(lcNode).noquote() << "backup:" << removed.error().text();
    if (copied)
        co_return copied;
    if (inPlace->isEmpty()) {
        co_await sleepFor(std::chrono::milliseconds(kTimestampSlackNs / 1'000'000));
        QD_CO_TRY_ASSIGN(before, co_await survey(sources));
        inPlace = co_await saveInPlace(context, sources, *before);
        QD_CO_TRY(inPlace);
    }
    for (api::VolumeOutcome &outcome : *inPlace) {
        if (!outcome.saved.wasIdle)
            outcome.saved.flaw = "it changed while it was read, and " + copied.error().text();
    }
    co_return inPlace;
}

} // namespace qd::backup
