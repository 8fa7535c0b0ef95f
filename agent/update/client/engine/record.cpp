// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/client/engine/record.h"

#include "agent/update/disk/version.h"

#include <QJsonArray>
#include <QJsonDocument>
#include <QJsonObject>

namespace qd::update::client {
namespace {

constexpr int kRecordFormat = 1;

ClusterEvent updateEvent(ClusterEvent::Severity severity, const char *kind, const QString &message)
{
    ClusterEvent event;
    event.severity = severity;
    event.kind = QLatin1String(kind);
    event.message = message;
    return event;
}

ClusterEvent noteRollback(Record &record, const QString &left, const QString &cause)
{
    const QString reason =
        QStringLiteral("Version %1 was rolled back%2").arg(left, cause).left(kMaxReasonLength);
    record.skippedVersions.removeAll(left);
    record.skippedVersions.append(left);
    if (record.skippedVersions.size() > kMaxSkippedVersions)
        record.skippedVersions.removeFirst();
    record.rolledBackVersion = left;
    record.rollbackReason = reason;
    record.report = {
        omaha::kEventUpdateComplete, omaha::kResultError, omaha::kErrorRolledBack, left, reason};
    record.target = {};
    return updateEvent(ClusterEvent::Severity::Error, "update.rolledBack", reason);
}

/// The running slot is successful, and its version is not the one that last was.
std::optional<ClusterEvent> noteSwitch(Record &record, const DiskView &disk, const QString &running)
{
    const QString left = std::exchange(record.goodVersion, running);
    // Selecting a skipped version by hand undoes its rollback.
    const bool isUpdate =
        record.skippedVersions.removeAll(running) > 0 || record.target.version == running;
    if (!isUpdate && disk.otherVersion(record) == left) {
        ClusterEvent event = noteRollback(record, left, QStringLiteral(" by an operator"));
        event.severity = ClusterEvent::Severity::Warning;
        return event;
    }
    record.target = {};
    record.rolledBackVersion.clear();
    record.rollbackReason.clear();
    record.report = {omaha::kEventUpdateComplete, omaha::kResultSuccessReboot, 0, left, {}};
    return updateEvent(
        ClusterEvent::Severity::Info, "update.complete",
        QStringLiteral("Updated from %1 to %2").arg(left, running));
}

/// The version in the other slot, if it was staged but can no longer boot.
QString failedVersion(const Record &record, const DiskView &disk)
{
    const BootFlags flags = disk.other.partition.flags();
    if (flags.successful || flags.isBootable())
        return {};
    if (record.target.isStaged)
        return record.target.version;
    // With priority 0, it is an installation that was interrupted.
    const QString version = flags.priority > 0 ? disk.otherVersion(record) : QString();
    return record.skippedVersions.contains(version) ? QString() : version;
}

} // namespace

QByteArray encodeRecord(const Record &record)
{
    QJsonObject object{
        {"version", kRecordFormat},
        {"firstVersion", record.firstVersion},
        {"goodVersion", record.goodVersion},
        {"skippedVersions", QJsonArray::fromStringList(record.skippedVersions)},
        {"rolledBackVersion", record.rolledBackVersion},
        {"rollbackReason", record.rollbackReason}};
    object["target"] = QJsonObject{
        {"version", record.target.version},         {"headerSha256", record.target.headerSha256},
        {"syncedBytes", record.target.syncedBytes}, {"staged", record.target.isStaged},
        {"withheld", record.target.isWithheld},     {"healthError", record.target.healthError}};
    if (record.report) {
        object["report"] = QJsonObject{
            {"result", record.report->result},
            {"errorCode", record.report->errorCode},
            {"previousVersion", record.report->previousVersion},
            {"message", record.report->message}};
    }
    return QJsonDocument(object).toJson();
}

Result<Record> parseRecord(const QByteArray &json)
{
    if (json.size() > kMaxRecordBytes)
        return fail(code::corrupt, QStringLiteral("The file is too large"));
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    const int format = object["version"].toInt();
    if (format > kRecordFormat)
        return fail(code::unsupported, QStringLiteral("Format %1 is too new").arg(format));
    if (format != kRecordFormat)
        return fail(code::corrupt, QStringLiteral("The file is damaged"));

    Record record;
    record.firstVersion = object["firstVersion"].toString();
    record.goodVersion = object["goodVersion"].toString();
    record.skippedVersions =
        object["skippedVersions"].toVariant().toStringList().mid(0, kMaxSkippedVersions);
    record.rolledBackVersion = object["rolledBackVersion"].toString();
    record.rollbackReason = object["rollbackReason"].toString();
    const QJsonValue target = object["target"];
    record.target = {
        target["version"].toString(),
        target["headerSha256"].toString(),
        std::clamp<qint64>(target["syncedBytes"].toInteger(), 0, kMaxImageBytes),
        target["staged"].toBool(),
        target["healthError"].toString(),
        target["withheld"].toBool()};
    if (const QJsonValue report = object["report"]; report.isObject()) {
        record.report = {
            omaha::kEventUpdateComplete, report["result"].toInt(), report["errorCode"].toInt(),
            report["previousVersion"].toString(), report["message"].toString()};
    }
    return record;
}

Result<DiskView> DiskView::of(const QList<Slot> &all, int runningPartition)
{
    if (all.size() != 2)
        return fail(
            code::corrupt, QStringLiteral("Found %1 system partitions, not 2").arg(all.size()));
    const qsizetype running = all[0].partition.number == runningPartition ? 0 : 1;
    if (all[running].partition.number != runningPartition)
        return fail(
            code::corrupt,
            QStringLiteral("Partition %1 is not a system partition").arg(runningPartition));
    const auto next = chooseBoot({all[0].partition.flags(), all[1].partition.flags()});
    return DiskView{all[running], all[1 - running], next == 1 - running};
}

QString DiskView::stagedVersion() const
{
    const bool isStaged = isOtherNext && other.manifest && !other.partition.flags().successful;
    return isStaged ? other.manifest->version : QString();
}

QString DiskView::otherVersion(const Record &record) const
{
    const BootFlags flags = other.partition.flags();
    if (other.manifest)
        return flags.successful || flags.priority > 0 ? other.manifest->version : QString();
    return flags.successful ? record.firstVersion : QString();
}

std::optional<ClusterEvent>
reconcile(Record &record, const DiskView &disk, const QString &runningVersion)
{
    if (record.goodVersion.isEmpty()) {
        const QString previous = disk.isTrial() ? disk.otherVersion(record) : QString();
        record.firstVersion = record.goodVersion = previous.isEmpty() ? runningVersion : previous;
    }
    if (disk.isTrial()) {
        record.target.version = runningVersion;
        record.target.isStaged = true;
        return std::nullopt;
    }
    if (record.goodVersion != runningVersion)
        return noteSwitch(record, disk, runningVersion);
    if (record.target.version == runningVersion)
        record.target = {}; // the trial boot of a first installation

    if (const QString failed = failedVersion(record, disk); !failed.isEmpty()) {
        const QString &health = record.target.healthError;
        return noteRollback(
            record, failed,
            health.isEmpty() ? QStringLiteral(": it did not boot or did not become healthy")
                             : QStringLiteral(": it did not become healthy: ") + health);
    }
    const QString staged = disk.stagedVersion();
    const bool isKnown = record.target.isStaged && record.target.version == staged;
    record.target.isStaged = !staged.isEmpty();
    if (staged.isEmpty() || isKnown)
        return std::nullopt;
    record.target = {staged, {}, 0, true, {}};
    record.rolledBackVersion.clear();
    record.rollbackReason.clear();
    record.report = {omaha::kEventUpdateComplete, omaha::kResultSuccess, 0, {}, {}};
    return updateEvent(
        ClusterEvent::Severity::Info, "update.staged",
        QStringLiteral("Version %1 is installed and needs a reboot").arg(staged));
}

QString jobFileName(PackageJob::Stage stage)
{
    static constexpr const char *kFiles[] = {
        "job.fetch",   "job.install",   "job.unpack",  "job.trial",     "job.revert",
        "done.staged", "done.complete", "done.failed", "done.reverted", "done.stuck"};
    return QLatin1String(kFiles[stage]);
}

QByteArray encodeJob(const PackageJob &job)
{
    return QStringLiteral("1 %1 %2 %3\n").arg(job.from, job.to).arg(job.trialSeconds).toUtf8();
}

Result<PackageJob> parseJob(PackageJob::Stage stage, const QByteArray &text)
{
    const QStringList words = QString::fromLatin1(text.left(kMaxPackageJobBytes)).split(u' ');
    PackageJob job{stage, words.value(1), words.value(2), words.value(3).toInt()};
    if (!checkPackageVersion(job.from) || !checkPackageVersion(job.to) || encodeJob(job) != text)
        return fail(code::corrupt, jobFileName(stage) + " is damaged");
    return job;
}

ClusterEvent concludeJob(Record &record, const PackageJob &job, const QString &cause)
{
    record = {.goodVersion = job.from, .skippedVersions = record.skippedVersions};
    if (job.stage == PackageJob::Staged) {
        record.target = {.version = job.to, .isStaged = true};
        return {.kind = "update.staged", .message = "Downloaded the packages of version " + job.to};
    }
    if (job.stage == PackageJob::Complete) {
        record.goodVersion = job.to;
        return {.kind = "update.complete", .message = "Updated from " + job.from + " to " + job.to};
    }
    const QString why = cause.isEmpty() ? "see journalctl -u quarterdeck-upgrade" : cause;
    if (job.stage == PackageJob::Reverted)
        return noteRollback(record, job.to, ": " + why);
    const QString text = "Cannot update to " + job.to + ": " + why;
    record.rolledBackVersion = job.to;
    record.rollbackReason = text;
    record.report = {omaha::kEventUpdateComplete, omaha::kResultError, 1, {}, why};
    return {.severity = ClusterEvent::Severity::Error, .kind = "update.failed", .message = text};
}

} // namespace qd::update::client
