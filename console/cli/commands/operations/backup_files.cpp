// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/protocol/api/methods/backup_files.h"

#include "console/cli/commands/operations/backup.h"
#include "console/cli/core/confirm.h"
#include "console/cli/core/update_output.h"
#include "console/cli/core/use_text.h"
#include "console/client/files/remote_files.h"
#include "shared/os/paths.h"
#include "shared/os/system.h"
#include "shared/protocol/api/json_lines.h"

#include <QDir>
#include <QFileInfo>

namespace qd::cli {
namespace {

using FileLineHandler = std::function<Result<void>(const api::BackupFileLine &)>;

/// Succeeds only after the last line, so that a part is never taken for the whole.
Task<> readFileLines(std::shared_ptr<session::ByteStream> stream, FileLineHandler handle)
{
    api::JsonLineReader reader;
    bool isWhole = false;
    const auto take = [&](const QByteArray &bytes) -> Result<void> {
        QD_TRY_ASSIGN(lines, reader.feed(bytes));
        for (const QCborMap &fields : *lines) {
            QD_TRY_ASSIGN(line, api::fromCbor<api::BackupFileLine>(fields));
            QD_TRY(handle(*line));
            isWhole = line->backup.has_value();
        }
        return {};
    };
    QObject receiver;
    auto reading = fromCallback<void>([&](const auto &done) {
        QObject::connect(
            stream.get(), &session::ByteStream::received, &receiver,
            [&, done](const QByteArray &bytes) {
                if (const auto taken = take(bytes); !taken)
                    done(taken);
            });
        QObject::connect(
            stream.get(), &session::ByteStream::ended, &receiver, [done](const Error &error) {
                done(error.code.isEmpty() ? Result<void>() : fail(error));
            });
    });
    const auto read = co_await reading;
    co_await yield(); // leaves the signal before its sender is destroyed
    QD_CO_TRY(read);
    if (!isWhole)
        co_return fail(code::io, "The transfer ended early");
    co_return {};
}

api::BackupPath backupPathOf(const Values &values)
{
    return {
        values.text("backup"), values.text("VOLUME"), values.text("PATH"), values.has("recursive")};
}

/// Not a Table, which would hold a listing of millions of files in memory.
QString savedFileText(const api::BackupFile &file)
{
    const QString size = bytesText(double(file.sizeBytes));
    if (file.type == u"volume")
        return size.rightJustified(7) + "  " + visible(file.path);
    return QStringLiteral("%1 %2 %3 %4  %5  %6")
        .arg(
            file.type.leftJustified(7), QString::number(file.mode, 8).rightJustified(3, u'0'),
            QStringLiteral("%1:%2").arg(file.uid).arg(file.gid).leftJustified(11),
            (file.type == u"file" ? size : QString("-")).rightJustified(7),
            file.modified.toUTC().toString(Qt::ISODate), visible(file.path));
}

void listBackupFiles(Invocation &run)
{
    const FileLineHandler print = [&run](const api::BackupFileLine &line) {
        if (line.file && run.json())
            run.out().jsonLine(api::jsonOf(api::toMap(*line.file)));
        else if (line.file)
            run.out().line(savedFileText(*line.file));
        else if (line.backup && !run.json())
            run.out().note("From the backup " + visible(*line.backup));
        return Result<void>();
    };
    readFileLines(
        session::openStream(run.client(), api::kBackupFiles, backupPathOf(run.values())), print)
        .spawn(run.keep(std::make_unique<QObject>()), [&run](const Result<void> &listed) {
            listed ? run.finish() : run.fail(listed.error());
        });
}

/// The time, and whether it is executable. The file stays private, as it may hold secrets.
Result<void> applyMetadata(const QString &path, const api::BackupFile &saved)
{
    QFile file(path);
    QFile::Permissions permissions = QFile::ReadOwner | QFile::WriteOwner;
    if ((saved.mode & 0100) != 0)
        permissions |= QFile::ExeOwner;
    if (!file.open(QFile::ReadWrite) || !file.setPermissions(permissions) ||
        !file.setFileTime(saved.modified, QFile::FileModificationTime))
        return fail(
            code::io, "Cannot set the mode and time of " + path + ": " + file.errorString());
    return {};
}

Task<> getBackupFile(Invocation &run)
{
    const api::BackupPath request = backupPathOf(run.values());
    // The local name comes from the request, so that the cluster cannot choose it.
    const QString name = os::cleanLinuxPath(request.name + u'/' + request.path).section(u'/', -1);
    api::BackupFileLine head;
    QString backup;
    const files::Sender send = [&](const auto &sink) {
        return readFileLines(
            session::openStream(run.client(), api::kBackupReadFile, request),
            [&, sink](const api::BackupFileLine &line) {
                if (line.file)
                    head = line;
                backup = line.backup.value_or(QString());
                return line.data ? sink(*line.data) : Result<void>();
            });
    };
    files::Copy copy{name, run.values().has("to") ? run.values().text("to") : QString(".")};
    copy.progress = [&](qint64 bytes) {
        run.showProgress({"Receiving", bytes, head.file ? head.file->sizeBytes : 0, true});
    };
    auto receiving = files::receive(send, copy, [&head] { return head.stripComponents; });
    QD_CO_TRY_ASSIGN(path, co_await receiving);
    if (head.file && !head.stripComponents)
        QD_CO_TRY(applyMetadata(*path, *head.file));
    const bool isRenamed = QFileInfo(*path).fileName() != os::localFileName(name);
    run.succeed(
        {{"path", *path}, {"backup", backup}},
        visible(
            "Saved " + *path + " from the backup " + backup +
            (isRenamed ? "; " + name + " exists, and is unchanged" : QString())));
    co_return {};
}

void startBackupGet(Invocation &run)
{
    const TaskHandle task = getBackupFile(run).spawn(
        run.keep(std::make_unique<QObject>()), [&run](const Result<void> &saved) {
            if (!saved)
                run.fail(saved.error());
        });
    run.onInterrupt([&run, task] {
        task.cancel(); // removes the partial download
        run.finish(exit_status::interrupted);
    });
}

void deleteBackupById(Invocation &run)
{
    const api::BackupId request{run.values().text("ID")};
    withConsent(run, api::kBackupDelete.name, api::toMap(request), "Delete it?", [&run, request] {
        followBackupJob(run, session::openStream(run.client(), api::kBackupDelete, request));
    });
}

} // namespace

QD_COMMAND(721)
QList<Applet> backupFileApplets()
{
    const Option backup{
        .name = "backup",
        .value = "ID",
        .help = "the backup (default: the newest that has the volume)",
        .isGuard = true};
    const QString volumeHelp = "NAMESPACE/CLAIM, or the name of a PersistentVolume";
    Applet list = makeApplet(
        "backup files", "List the files of a volume in a backup, or the backup's volumes.",
        {{"VOLUME", volumeHelp, Argument::Count::Optional},
         {"PATH", "within the volume (default: its root)", Argument::Count::Optional}},
        "shop/uploads photos", listBackupFiles);
    list.details = "With --json, it prints one line for each entry.";
    list.options = {backup, {"recursive", {}, "also list subdirectories", QLatin1Char('r')}};

    Applet get = makeApplet(
        "backup get", "Copy a file or directory from a backup to this computer.",
        {{"VOLUME", volumeHelp}, {"PATH", "within the volume; / for all of it"}},
        "shop/uploads photos/cat.jpg", startBackupGet);
    get.details = "It replaces nothing: if the name is taken, it adds a number.";
    get.options = {
        backup,
        {.name = "to",
         .value = "DIRECTORY",
         .help = "where to save it (default: the current directory)",
         .isGuard = true}};

    Applet remove = makeApplet(
        "backup delete", api::kBackupDelete.help, {{"ID", "as in `qdctl backup list`"}},
        "20261228-030000", deleteBackupById);
    remove.options = {consentOption()};
    return {list, get, remove};
}

} // namespace qd::cli
