// SPDX-License-Identifier: GPL-3.0-or-later
// Loads a dump. The cluster serves a copy of the data, and switches to it once this client has
// confirmed the load, so an error or an interruption changes nothing:
//
//     cluster   stop --- copy --- serve the copy ---------------------- switch --- start
//     client                      wait for it --- run the dump --- confirm
//
// Only where the cluster can make no copy, and with consent, the dump runs on the data itself.
#include "console/client/api/consent.h"
#include "console/client/app_methods/database_shell.h"
#include "console/client/app_methods/dump_file.h"
#include "console/client/app_orders/client_target.h"
#include "shared/protocol/application/databases.h"

#include <QFile>

namespace qd::applications {
namespace {

constexpr qint64 kDumpPieceBytes = 64 << 10;
constexpr std::chrono::milliseconds kCopyProbePause{250};
constexpr std::chrono::seconds kHeartbeatPause{2};

QByteArray readWholeLines(QFile &file, qint64 leastBytes)
{
    const QByteArray start = file.read(leastBytes);
    return start + file.readLine();
}

/// Leaves the file at the end of the part that the frame replaces.
Result<DumpFrame> readFrame(QFile &file, bool isPostgres)
{
    QD_TRY(require(
        !file.isSequential(), "The dump is not a regular file; pipe it to qdctl app load APP -"));
    file.seek(std::max<qint64>(0, file.size() - kDumpTailBytes));
    const QByteArray tail = file.readAll();
    file.seek(0);
    return frameDump(readWholeLines(file, kDumpHeadBytes), tail, isPostgres);
}

Task<> sendDump(DatabaseShell shell, QFile *file, DumpFrame frame)
{
    const qint64 size = frame.head.size() + file->bytesAvailable() + frame.end.size();
    const QString scope = frame.hasAllDatabases ? "all" : "one";
    files::RemoteCommand command{{"load", QString::number(size), scope}};
    command.output = [](const QByteArray &) { return Result<void>(); };
    const bool isOneTransaction = frame.isOneTransaction();
    TransactionFilter filter;
    const auto filtered = [&filter, isOneTransaction](const QByteArray &lines) {
        return isOneTransaction ? filter.pass(lines) : lines;
    };
    QByteArray unsent = filtered(frame.head);
    command.input = [&]() -> Result<QByteArray> {
        if (unsent.isEmpty())
            unsent = filtered(readWholeLines(*file, kDumpPieceBytes));
        if (file->error() != QFile::NoError)
            return fail(code::io, "Cannot read the dump: " + file->errorString());
        const QByteArray piece = unsent.left(kDumpPieceBytes);
        unsent.remove(0, piece.size());
        return piece.isEmpty() ? std::exchange(frame.end, {}) : piece;
    };
    const auto sent = co_await shell.run(command);
    if (!sent && isOneTransaction &&
        (sent.error().text().contains(kLoadGuard) ||
         sent.error().text().contains(u"in a read-only transaction")))
        co_return fail(sent.error().during("The file ends the transaction or connects again"));
    co_return sent;
}

/// The other services that run.
Objects writersBeside(Target *target, const DatabaseShell &database)
{
    target->selection.services.clear();
    Objects others = target->services().value_or(Objects());
    others.removeIf([&database](const QJsonObject &each) {
        return serviceNameOf(each) == database.service() || isStopped(each) || hasEnded(each);
    });
    return others;
}

/// The order limits the wait for its pod, and the timeout only that for the server in it.
Task<> awaitCopy(DatabaseShell copy, int timeoutSeconds)
{
    for (std::optional<QDeadlineTimer> deadline;;) {
        const auto answer = co_await copy.lines("probe");
        if (answer)
            co_return {};
        if (!deadline && answer.error().code == kToolFailed)
            deadline.emplace(timeoutSeconds * 1000LL);
        if (deadline && deadline->hasExpired())
            co_return fail(answer.error().during("The copy does not respond"));
        co_await sleepFor(kCopyProbePause);
    }
}

/// Repeats a word until the order ends, because the pod may not run yet, or the agent may restart.
/// Without "alive" the pod gives up, so a client that is suspended or cut off keeps no site down.
Task<> keepSending(DatabaseShell copy, QString word)
{
    for (;;) {
        ignore(co_await copy.lines(word));
        co_await sleepFor(kHeartbeatPause);
    }
}

/// Sets `*problem` before the order can end because of it.
Task<> feedCopy(
    DatabaseShell copy, QFile *file, DumpFrame frame, int timeoutSeconds, Result<void> *problem)
{
    Result<void> sent = co_await awaitCopy(copy, timeoutSeconds);
    if (sent)
        sent = co_await sendDump(copy, file, frame);
    *problem = sent;
    co_return co_await keepSending(copy, sent ? "confirmed" : "abandoned");
}

/// After an error in the SQL, the order only knows that the client has given up.
QStringList causesOf(const deploy::Deployment &end, const Result<void> &fed)
{
    const QStringList ofOrder = QStringList(end.cause) + end.log;
    if (fed)
        return ofOrder;
    const bool isAll = fed.error().code == kToolFailed && end.log.isEmpty() &&
                       end.phase == deploy::phase::kRolledBack;
    return QStringList(fed.error().text()) + (isAll ? QStringList() : ofOrder);
}

/// Fails with deploy::kNoCopy, before anything has stopped, if no copy is possible.
Response loadIntoCopy(Target *target, DatabaseShell database, QFile *file, DumpFrame frame)
{
    const Objects services = Objects(1, database.workload) + writersBeside(target, database);
    Result<void> fed;
    std::optional<QObject> feeding; // its destruction cancels the tasks
    deploy::Observer observer{target->progress};
    observer.changed = [&](const deploy::Deployment &state) {
        if (feeding || state.phase != deploy::phase::kLoading)
            return;
        const QString pod = deploy::loadPodNameOf(database.service(), state.id);
        const DatabaseShell copy{
            database.workload,
            files::podRunner(target->client, target->ns, pod, deploy::kLoadContainer)};
        feedCopy(copy, file, frame, target->timeoutSeconds(), &fed)
            .spawn(&feeding.emplace(), [](const Result<void> &) {});
        keepSending(copy, "alive").spawn(&*feeding, [](const Result<void> &) {});
    };
    deploy::ClientTarget here(target->client, target->ns);
    const deploy::Application application{target->ns, target->name};
    const deploy::Command command = commandFor(*target, deploy::action::kLoad, services);
    QD_CO_TRY_ASSIGN(end, co_await deploy::runCommand(&here, application, command, observer));

    if (end->code == deploy::kNoCopy)
        co_return fail(end->code, end->cause);
    if (end->undo.isEmpty()) // it has not switched
        co_return fail(end->code, "The data is unchanged: " + causesOf(*end, fed).join("\n  "));
    if (!end->hasSucceeded())
        co_return fail(end->code, "The dump is loaded, but: " + end->cause + ". " + end->undo);
    const QString point = deploy::restoreIdOf(end->id);
    co_return QJsonObject{
        {"message",
         QString(
             QObject::tr("Loaded the dump into %1").arg(database.service()) + ". " + end->undo)},
        {"backup", point}};
}

/// Returns the ID of the backup; empty if it takes none.
Task<QString> prepareInPlace(Target *target, DatabaseShell shell, bool dropsDatabases, bool backsUp)
{
    if (dropsDatabases) { // the first that is in use would stop it halfway
        QD_CO_TRY_ASSIGN(clients, co_await shell.lines("clients"));
        QD_CO_TRY(require(
            clients->isEmpty(),
            "Clients outside the application are connected, from " + clients->join(", ")));
    }
    const api::AppVolumes volumes{.ns = target->ns, .claims = boundClaimsOf(*target), .held = true};
    if (!backsUp || volumes.claims.isEmpty())
        co_return QString();
    target->warnings += unsavedDataWarnings(*target);
    const auto backup = co_await target->call(api::kAppBackup, volumes, Target::kTransferMs);
    if (!backup)
        co_return fail(
            backup.error().during("A load in place takes a backup first, or needs --no-backup"));
    co_return backup->id;
}

/// The other services stop before the backup, so that it has all of their writes. After a failed
/// load they stay stopped, because the data may be incomplete.
Response
loadInPlace(Target *target, DatabaseShell shell, QFile *file, DumpFrame frame, bool backsUp)
{
    const Objects others = writersBeside(target, shell);
    const deploy::Command stopping = commandFor(*target, deploy::action::kStop, others);
    const deploy::Command starting = commandFor(*target, deploy::action::kStart, others);
    QD_CO_TRY(co_await carryOut(target, stopping));
    const auto backup = co_await prepareInPlace(target, shell, frame.hasAllDatabases, backsUp);
    if (!backup) {
        QD_CO_TRY(co_await carryOut(target, starting));
        co_return fail(backup.error());
    }

    // A backup lacks a path on a node.
    const QString wayBack =
        backup->isEmpty() || !unsavedDataWarnings(*target).isEmpty()
            ? QString()
            : ". To go back, run qdctl app restore " + target->key() + u' ' + *backup;
    if (const auto sent = co_await sendDump(shell, file, frame); !sent) {
        const QString data = frame.isOneTransaction() ? "" : ". The data may be incomplete";
        const QString stopped =
            others.isEmpty() ? "" : ". The other services stay stopped until qdctl app start";
        co_return fail(sent.error().code, sent.error().text() + data + wayBack + stopped);
    }
    if (const auto started = co_await carryOut(target, starting); !started)
        co_return fail(
            started.error().code, "The dump is loaded, but: " + started.error().text() + wayBack);
    co_return QJsonObject{
        {"message", QString(QObject::tr("Loaded the dump into %1").arg(shell.service()) + wayBack)},
        {"backup", *backup}};
}

} // namespace

Response load(Target *target, LoadRequest request)
{
    QFile named(request.file);
    if (!target->input && !named.open(QIODevice::ReadOnly))
        co_return fail(code::notFound, "Cannot read " + request.file + ": " + named.errorString());
    QFile *const file = target->input ? target->input : &named;

    // This checks the file, the login and the user's rights before anything stops.
    QD_CO_TRY_ASSIGN(shell, co_await openDatabase(target));
    QD_CO_TRY_ASSIGN(engine, co_await shell->lines("probe"));
    QD_CO_TRY_ASSIGN(frame, readFrame(*file, engine->contains(databases::kPostgres)));

    QString loss = "A load in place overwrites the data of " + shell->service() +
                   ", and an error can leave it incomplete";
    if (!request.inPlace) {
        const auto loaded = co_await loadIntoCopy(target, *shell, file, *frame);
        if (loaded || loaded.error().code != deploy::kNoCopy)
            co_return loaded;
        loss.prepend("No copy is possible: " + loaded.error().text() + ". ");
    }
    QD_CO_TRY(target->requireConsent(session::Losses(loss), request.yes));
    co_return co_await loadInPlace(target, *shell, file, *frame, request.backup);
}

} // namespace qd::applications
