// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/cli/commands/operations/backup.h"

#include "console/cli/core/confirm.h"
#include "console/cli/core/update_output.h"
#include "console/cli/core/use_text.h"
#include "shared/protocol/api/backup_target.h"
#include "shared/protocol/api/methods/volumes.h"
#include <QTimer>

namespace qd::cli {
namespace {

constexpr int kSetBackupTargetMs = 300'000;

void finishBackupJob(Invocation &run, const QJsonObject &line)
{
    QJsonObject result = line[u"backup"].toObject();
    QString message = visible(line[u"message"].toString());
    if (line.contains(u"objects")) {
        const QJsonObject objects = line[u"objects"].toObject();
        result.insert(u"objects", objects);
        QString list;
        for (const QJsonValue &each : objects[u"restored"].toArray())
            list += visible(each.toString()) + " is restored\n";
        for (const QJsonValue &each : objects[u"skipped"].toArray())
            list += visible(each.toString()) + u'\n';
        message.prepend(list);
    }
    if (run.applet().words.last() == u"restore")
        message += "\nThis did not wait for any workload to run; see `qdctl app list`.";
    run.succeed(result, message);
}

template <class Request, api::Streamed Reply>
void followBackupJob(
    Invocation &run, const api::Method<Request, Reply> &method, const Request &request,
    int attempts = 0)
{
    // The node was about to restart, and has begun nothing. Another one, or its next run, will.
    const auto repeat = [&run, &method, request, attempts](const Error &error) {
        constexpr int kMaxAttempts = 100;
        if (attempts == kMaxAttempts || !error.detail.contains("repeat"))
            return false;
        if (attempts == 0 && !run.json())
            run.out().note(visible(error.message));
        // A read ends once the session has a node.
        QTimer::singleShot(3'000, &run, [=, &run, &method] {
            run.then(run.call(api::kBackupGetStatus), [=, &run, &method](const auto &) {
                followBackupJob(run, method, request, attempts + 1);
            });
        });
        return true;
    };
    cli::followBackupJob(run, session::openStream(run.client(), method, request), repeat);
}

void printBackupStatus(Invocation &run, const BackupStatus &status)
{
    if (status.target.isEmpty())
        return run.out().line("Backups are off. Set a target with `qdctl backup target`.");
    const bool keepsAll =
        status.keepLast + status.keepDaily + status.keepWeekly + status.keepMonthly == 0;
    const QString kept = QStringLiteral("last %1, daily %2, weekly %3, monthly %4")
                             .arg(status.keepLast)
                             .arg(status.keepDaily)
                             .arg(status.keepWeekly)
                             .arg(status.keepMonthly);
    const QList<std::pair<QString, QString>> lines{
        {"Target:", status.target},
        {"Volumes:", status.volumes},
        {"Schedule:", status.schedule.isEmpty() ? "none" : status.schedule},
        {"Keep:", keepsAll ? "all" : kept},
        {"Next backup:", status.nextRun.toUTC().toString(Qt::ISODate)},
        {"Last success:", status.lastSuccess.isValid() ? ageText(status.lastSuccess) : "never"},
        {"In progress:", status.activity},
        {"To restore:", status.pendingVolumes.join(", ")},
        {"Error:", status.error}};
    for (const auto &[label, value] : lines) {
        if (!value.isEmpty())
            run.out().line(label.leftJustified(15) + visible(value));
    }
}

void printBackups(Invocation &run, const api::Items<Backup> &backups)
{
    Table table({"ID", "CREATED", "STATE", "SIZE", "VOLUMES", "VERIFIED"});
    QStringList warnings;
    for (const Backup &backup : backups.items) {
        table.add(
            {backup.id, ageText(backup.created),
             backup.state == u"partial" ? "complete (one application)" : backup.state,
             numberCell(bytesText(double(backup.sizeBytes))),
             numberCell(QString::number(backup.volumes.size())), ageText(backup.verified)});
        if (!backup.message.isEmpty())
            warnings.append(backup.id + ": " + backup.message);
    }
    table.print(run.out());
    printWarnings(run.out(), warnings);
}

void setBackupTarget(Invocation &run)
{
    const auto target = api::readBackupTarget(
        run.values().text("TARGET"), [&run](const char *name) { return optionalText(run, name); });
    if (!target)
        return run.wrongUsage(target.error().text());
    callAndPrint(
        run, api::kBackupSetTarget, *target,
        printText(
            "Backups go to " + target->target +
            ". Keep the password outside the cluster: a restore needs it."),
        {.deadlineMs = kSetBackupTargetMs});
}

Applet backupTargetApplet()
{
    Applet applet = makeApplet(
        "backup target", api::kBackupSetTarget.help,
        {{"TARGET", "/DIRECTORY, sftp://USER@HOST[:PORT]/PATH or s3:https://HOST/BUCKET"}},
        "/mnt/backup --password-file backup.password", setBackupTarget);
    applet.details =
        "The nodes need restic. With several nodes, a directory must be a shared mount.";
    for (const api::BackupTargetOption &option : api::kBackupTargetOptions)
        applet.options.append(
            singleOption(option.name, option.isFile ? "FILE" : "TEXT", option.help));
    return applet;
}

void scheduleBackups(Invocation &run)
{
    const auto count = [&run](const char *name) -> std::optional<int> {
        if (!run.values().has(name))
            return std::nullopt;
        return int(std::min<qint64>(run.values().number(name, 0), INT_MAX));
    };
    const std::optional<QString> when = optionalText(run, "WHEN");
    if (when && when->isEmpty())
        return run.wrongUsage("WHEN is empty. To end the schedule, use \"off\".");
    const api::BackupPolicyChange change{
        when == QStringLiteral("off") ? QString("") : when,
        optionalText(run, "volumes"),
        count("keep-last"),
        count("keep-daily"),
        count("keep-weekly"),
        count("keep-monthly")};
    callAndPrint(run, api::kBackupSchedule, change, printBackupStatus);
}

Applet backupScheduleApplet()
{
    Applet applet = makeApplet(
        "backup schedule", api::kBackupSchedule.help,
        {{"WHEN", "as systemd's OnCalendar=, in UTC unless it names a zone; or off",
          Argument::Count::Optional}},
        "03:00 --keep-daily 14", scheduleBackups);
    applet.details =
        "What you omit stays as it is. With all four numbers at 0, nothing is deleted.";
    applet.options = {
        {"volumes", "WHICH", "the volumes to back up", {}, {"all", "annotated", "none"}},
        numberOption("keep-last", "N", "keep the last N backups"),
        numberOption("keep-daily", "N", "and the last one of N days"),
        numberOption("keep-weekly", "N", "and of N weeks"),
        numberOption("keep-monthly", "N", "and of N months")};
    return applet;
}

/// Empty if the restore replaces no data, or will be refused.
QStringList lossesOfRestore(
    const api::BackupRestore &request, const QList<LocalVolume> &volumes,
    const QList<Backup> &backups)
{
    const auto volume = std::ranges::find_if(volumes, [&request](const LocalVolume &each) {
        return each.name == request.name || each.claim == request.name;
    });
    if (volume == volumes.end()) // the name may be that of a claim's earlier volume
        return request.replace ? QStringList("Any present data of its claim will be replaced.")
                               : QStringList();
    const bool isLost = volume->state == LocalVolume::State::Unavailable;
    if (!isLost && !request.replace)
        return {};
    QString backup = "the backup";
    for (const Backup &each : backups) {
        if (request.id.isEmpty() ? each.volumes.contains(volume->claim) : each.id == request.id)
            backup = "the backup " + each.id + " (" + ageText(each.created) + u')';
    }
    QStringList losses(
        request.name + " will lose every write since " + backup +
        ". Those remain only in the old copy on " + volume->nodeName + u'.');
    if (isLost)
        losses.append(
            "If only the agent of " + volume->nodeName +
            " is stopped or cut off, the pod still runs there, and this starts a second one. Start "
            "the agent instead, or turn the node off first.");
    return losses;
}

void restoreVolumeFromBackup(Invocation &run)
{
    const Values &values = run.values();
    const api::BackupRestore request{
        values.text("backup"), values.text("VOLUME"), values.text("node"), values.has("replace")};
    run.then(run.call(api::kVolumeList), [&run, request](const api::Items<LocalVolume> &volumes) {
        run.then(
            run.call(api::kBackupList), [&run, request, volumes](const api::Items<Backup> &all) {
                if (!confirmLosses(
                        run, lossesOfRestore(request, volumes.items, all.items), "Restore it?"))
                    return run.fail({code::cancelled, "Cancelled"});
                followBackupJob(run, api::kBackupRestore, request);
            });
    });
}

Applet volumeRestoreApplet(const QString &name)
{
    Applet applet = makeApplet(
        name, api::kBackupRestore.help,
        {{"VOLUME", "NAMESPACE/CLAIM, or the name of a PersistentVolume"}},
        "default/data-db-0 --node node-2", restoreVolumeFromBackup);
    applet.details = "Turn a lost node off first: its pods are replaced, and its copy is fenced.\n"
                     "A deleted claim is created again.\n"
                     "To restore the whole cluster, see `qdctl cluster restore`.";
    applet.options = {
        singleOption("backup", "ID", "the backup (default: the newest that has it)"),
        singleOption("node", "NODE", "the destination (default: a node that can run its pod)"),
        {"replace", {}, "also if the volume's node is up; its pods are deleted"},
        {"yes", {}, "do not ask for confirmation", QLatin1Char('y')}};
    return applet;
}

void restoreFromBackup(Invocation &run)
{
    const Values &values = run.values();
    if (values.has("VOLUME") == values.has("namespace"))
        return run.wrongUsage("Give either VOLUME or --namespace");
    if (values.has("VOLUME") && (values.has("as") || values.has("application")))
        return run.wrongUsage("--as and --application need --namespace");
    if (values.has("VOLUME"))
        return restoreVolumeFromBackup(run);
    if (values.has("replace"))
        return run.wrongUsage("--replace needs a VOLUME: a namespace's restore overwrites nothing");
    followBackupJob(
        run, api::kBackupRestoreNamespace,
        {values.text("backup"), values.text("namespace"), values.text("as"),
         values.text("application"), values.text("node")});
}

Applet backupRestoreApplet()
{
    Applet applet = volumeRestoreApplet("backup restore");
    applet.summary = "Restore a volume, a namespace or an application from a backup.";
    applet.arguments.first().count = Argument::Count::Optional;
    applet.options +=
        {singleOption("namespace", "NAME", "restore its missing objects, Secrets and volumes"),
         singleOption("as", "NEW", "into this namespace instead"),
         singleOption("application", "NAME", "only this application or Compose project of it")};
    applet.examples.append("qdctl backup restore --namespace shop --as shop-copy");
    applet.run = restoreFromBackup;
    return applet;
}

} // namespace

void followBackupJob(
    Invocation &run, std::unique_ptr<session::ByteStream> stream,
    std::function<bool(const Error &)> mended)
{
    const auto onLine = [&run](const QJsonObject &line) {
        if (line.contains(u"backup"))
            finishBackupJob(run, line);
        else if (!run.json())
            run.out().note(visible(line[u"message"].toString()));
    };
    followLines(run, std::move(stream), onLine, std::move(mended));
    run.onInterrupt([&run] {
        run.out().note("The cluster continues; see `qdctl backup status`.");
        run.finish(exit_status::interrupted);
    });
}

QD_COMMAND(720)
QList<Applet> backupApplets()
{
    return {
        backupTargetApplet(),
        backupScheduleApplet(),
        makeApplet(
            "backup create", api::kBackupCreate.help, {}, {},
            [](Invocation &run) { followBackupJob(run, api::kBackupCreate, {}); }),
        makeApplet(
            "backup list", api::kBackupList.help, {}, {},
            [](Invocation &run) { callAndPrint(run, api::kBackupList, {}, printBackups); }),
        makeApplet(
            "backup status", "Show the settings and state of backups.", {}, {},
            [](Invocation &run) {
                callAndPrint(run, api::kBackupGetStatus, {}, printBackupStatus);
            }),
        makeApplet(
            "backup verify", api::kBackupVerify.help,
            {{"ID", "the backup (default: the newest)", Argument::Count::Optional}}, {},
            [](Invocation &run) {
                followBackupJob(run, api::kBackupVerify, {run.values().text("ID")});
            }),
        backupRestoreApplet(),
        makeApplet(
            "backup cancel", api::kBackupCancel.help, {}, {},
            [](Invocation &run) {
                callAndPrint(run, api::kBackupCancel, {}, printText("Cancelled"));
            }),
        makeApplet(
            "backup disable", api::kBackupDisable.help, {}, {},
            [](Invocation &run) {
                callAndPrint(run, api::kBackupDisable, {}, printText("Backups are off"));
            }),
        volumeRestoreApplet("volume restore")};
}

} // namespace qd::cli
