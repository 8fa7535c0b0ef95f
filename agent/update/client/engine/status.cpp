// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/client/engine/status.h"

#include "agent/update/disk/version.h"
#include "shared/base/invalid.h"

#include <QUrl>

namespace qd::update::client {
namespace {

using State = NodeUpdate::State;

struct Summary {
    State state;
    QString reason;
    QString newVersion = {};
};

QString sentences(QStringList parts)
{
    parts.removeAll(QString());
    for (QString &part : parts) {
        if (part.endsWith(u'.'))
            part.chop(1);
    }
    return parts.join(QStringLiteral(". "));
}

/// The state of an engine that is not installing and needs no reboot.
Summary summarizeRest(const Status &status, const Settings &settings)
{
    const Record &record = status.record;
    Summary summary{status.outcome, status.outcomeReason, status.offeredVersion};
    if (const auto allowed = mayCheck(status, settings); !allowed) {
        const State state = status.board.isEmpty()     ? State::Packages
                            : settings.isEngineStopped ? State::Stopped
                                                       : State::Failed;
        return {state, sentences({allowed.error().text(), record.rollbackReason})};
    }
    if (status.outcome == State::Waiting && status.offeredVersion == status.failedVersion) {
        const bool isQuoted = summary.reason.contains(status.failure);
        summary.state = State::Failed;
        summary.reason = sentences({isQuoted ? QString() : status.failure, summary.reason});
    }
    if (!record.rollbackReason.isEmpty()) {
        const bool hasNews = status.outcome != State::UpToDate;
        return {
            State::RolledBack,
            sentences({record.rollbackReason, hasNews ? summary.reason : QString()}),
            record.rolledBackVersion};
    }
    if (status.phase == Phase::Checking && status.outcome == State::Idle)
        return {State::Checking, QStringLiteral("Checking for an update")};
    if (summary.reason.isEmpty())
        summary.reason = QStringLiteral("Waiting for the next check");
    return summary;
}

Summary summarize(const Status &status, const Settings &settings, const RebootStatus &reboot)
{
    const bool isRollback = status.disk && !status.isTrial() && status.disk->isRollbackPending();
    const QString next =
        isRollback ? status.disk->otherVersion(status.record) : status.stagedVersion();
    if (reboot.phase == RebootStatus::Phase::Rebooting && !status.isTrial())
        return {State::Rebooting, reboot.reason, next};
    if (status.isTrial())
        return {State::Verifying, status.trialReason, status.version};
    if (status.isInstalling()) {
        const bool isLast = status.phase == Phase::Finalizing;
        return {
            isLast ? State::Finalizing : State::Downloading,
            (isLast ? QStringLiteral("Verifying version %1")
                    : QStringLiteral("Downloading version %1"))
                .arg(status.offeredVersion),
            status.offeredVersion};
    }
    if (isRollback) {
        const QString reason = QStringLiteral("The next boot returns to version %1").arg(next);
        return {State::NeedReboot, sentences({reason, reboot.reason}), next};
    }
    if (next.isEmpty() && reboot.phase == RebootStatus::Phase::None)
        return summarizeRest(status, settings);
    if (next != status.versionToBoot() && reboot.phase == RebootStatus::Phase::None) {
        const QString reason =
            QStringLiteral("No automatic reboot: the version is not offered now");
        return {State::NeedReboot, sentences({reason, status.outcomeReason}), next};
    }
    const QString waiting =
        reboot.reason.isEmpty() ? QStringLiteral("Waiting for a reboot") : reboot.reason;
    const bool hasFailed = status.outcome == State::Failed;
    return {
        State::NeedReboot, sentences({waiting, hasFailed ? status.outcomeReason : QString()}),
        next};
}

SystemSlot describeSlot(const Slot &slot, const QString &version, bool isRunning, bool isNext)
{
    const BootFlags flags = slot.partition.flags();
    return {
        slot.partition.label,
        version,
        flags.priority,
        flags.tries,
        flags.successful,
        isRunning,
        isNext && flags.isBootable(),
        slot.partition.sizeBytes};
}

} // namespace

Result<void> mayCheck(const Status &status, const Settings &settings)
{
    const auto refuse = [](const QString &reason) { return fail(code::conflict, reason); };
    if (status.board.isEmpty())
        return fail(
            code::unsupported,
            QStringLiteral("This node has no system slots; its package manager updates it"));
    if (settings.isEngineStopped)
        return refuse(QStringLiteral("update-engine.service is stopped"));
    if (!settings.engineError.isEmpty())
        return refuse(settings.engineError);
    if (!status.disk)
        return refuse(status.diskError);
    if (status.isTrial())
        return refuse(QStringLiteral("Version %1 is still being verified").arg(status.version));
    if (status.disk->isRollbackPending())
        return refuse(QStringLiteral("A rollback is pending; reboot, or reset the update"));
    return {};
}

Result<void> mayInstall(const Status &status, const Settings &settings, const omaha::Update &offer)
{
    const auto decline = [&offer](const QString &why) {
        return fail(
            code::conflict,
            QStringLiteral("The server offers version %1, %2").arg(offer.version.left(64), why));
    };
    const bool isOwnServer = settings.server.isEmpty();
    const bool mayDowngrade = isOwnServer ? offer.isDowngrade : settings.allowDowngrade;
    const QString staged = status.stagedVersion();
    if (offer.version == status.version)
        return decline(QStringLiteral("which is running"));
    if (status.record.skippedVersions.contains(offer.version))
        return decline(QStringLiteral("which this node skips after a rollback"));
    if (!isNewer(offer.version, status.version) && !mayDowngrade)
        return decline(QStringLiteral("which is not newer than the running version"));
    if (offer.version == staged ||
        (isNewer(staged, offer.version) && !isOwnServer && !mayDowngrade))
        return decline(QStringLiteral("but %1 is already installed").arg(staged));
    return {};
}

Result<void>
checkManifest(const Status &status, const omaha::Update &offer, const Manifest &manifest)
{
    if (manifest.board != status.board)
        return invalid(QStringLiteral("The release is for board %1, but this node is %2")
                           .arg(manifest.board, status.board));
    if (manifest.version != offer.version)
        return invalid(QStringLiteral("The file contains version %1").arg(manifest.version));
    if (kHeaderBytes + manifest.imageBytes != offer.sizeBytes)
        return fail(
            code::limit, QStringLiteral("The release has %1 bytes, but the server announced %2")
                             .arg(kHeaderBytes + manifest.imageBytes)
                             .arg(offer.sizeBytes));
    const qint64 capacity = status.disk ? status.disk->other.capacityBytes() : 0;
    if (manifest.imageBytes > capacity)
        return fail(
            code::limit, QStringLiteral("The image has %1 bytes, but the slot holds only %2")
                             .arg(manifest.imageBytes)
                             .arg(capacity));
    return {};
}

NodeUpdate describe(const Status &status, const Settings &settings, const RebootStatus &reboot)
{
    const Summary summary = summarize(status, settings, reboot);
    NodeUpdate row;
    row.state = summary.state;
    row.reason = summary.reason;
    row.newVersion = summary.newVersion;
    row.version = status.version;
    row.board = status.board;
    row.doneBytes = status.doneBytes;
    row.totalBytes = status.totalBytes;
    row.lastCheck = status.lastCheck;
    row.nextCheck = status.nextCheck;
    row.group = settings.group;
    row.server = QUrl(settings.server).toString(QUrl::RemoveUserInfo);
    row.strategy = strategyName(settings.strategy);
    row.windowStart = settings.windowStart;
    row.windowLength = settings.windowLength;
    row.lockGroup = settings.lockGroup;
    row.skippedVersions = status.record.skippedVersions;
    if (const auto &disk = status.disk) {
        row.partitions = {
            describeSlot(disk->running, status.version, true, !disk->isOtherNext),
            describeSlot(disk->other, disk->otherVersion(status.record), false, disk->isOtherNext)};
        if (disk->other.partition.number < disk->running.partition.number)
            row.partitions.swapItemsAt(0, 1);
    }
    return row;
}

QString operationName(const Status &status)
{
    static constexpr const char *kNames[] = {
        "IDLE",        "CHECKING_FOR_UPDATE", "UPDATE_AVAILABLE",
        "DOWNLOADING", "FINALIZING",          "REPORTING_ERROR_EVENT"};
    const bool needsReboot = status.phase <= Phase::Checking && !status.versionToBoot().isEmpty();
    return QStringLiteral("UPDATE_STATUS_") +
           QLatin1String(needsReboot ? "UPDATED_NEED_REBOOT" : kNames[int(status.phase)]);
}

qint64 omahaErrorCode(const Error &error)
{
    const QMap<QString, qint64> codes{
        {code::unreachable, 9}, {code::notFound, 9},     {code::corrupt, 10},
        {code::limit, 11},      {code::denied, 12},      {code::noSpace, 14},
        {code::io, 14},         {code::unsupported, 21}, {code::badInput, 34}};
    return codes.value(error.code, 1);
}

} // namespace qd::update::client
