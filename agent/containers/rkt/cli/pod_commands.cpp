// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/rkt/cli/commands.h"
#include "agent/containers/rkt/metadata_service.h"
#include "agent/containers/rkt/stage1.h"
#include "shared/options/go_duration.h"

#include <QFileInfo>

namespace qd::appc {
namespace {

Result<int> printPods(const CommandLine &line)
{
    const bool isFull = line.isSet("full");
    QList<QStringList> rows{{"UUID", "APP", "IMAGE NAME", "IMAGE ID", "STATE", "NETWORKS"}};
    QStringList warnings;
    for (const Pod &pod : listPods(line.settings.dataDirectory, &warnings)) {
        QStringList shared{isFull ? pod.uuid : pod.uuid.left(8), pod.state(), pod.networks()};
        for (const AppRecord &app :
             pod.record.apps.isEmpty() ? QList<AppRecord>(1) : pod.record.apps) {
            const QString id = app.imageIds.value(app.imageIds.size() - 1).left(19);
            rows.append(
                {shared.value(0), app.name, app.imageName, id, shared.value(1), shared.value(2)});
            shared.clear();
        }
    }
    for (QStringList &row : rows)
        row.remove(3, isFull ? 0 : 1);
    printTable(line, rows);
    printWarnings(warnings);
    return 0;
}

void waitForUnlock(const Pod &pod)
{
    ignore(lockDirectory(pod.path(), LOCK_SH));
}

Result<int> printPodStatus(const CommandLine &line)
{
    auto pod = findPod(line.settings.dataDirectory, line.value({}));
    if (pod && line.isSet("wait")) {
        waitForUnlock(*pod);
        pod = findPod(line.settings.dataDirectory, pod->uuid);
    }
    QD_TRY(pod);
    printLine("state=" + pod->state());
    if (pod->isRunning())
        printLine("networks=" + pod->networks());
    if (pod->record.started.isValid())
        printLine(QStringLiteral("pid=%1\nexited=%2")
                      .arg(pod->record.pid)
                      .arg(pod->isRunning() ? "false" : "true"));
    for (const AppRecord &app : std::as_const(pod->record.apps)) {
        if (app.exitCode)
            printLine("app-" + app.name + u'=' + QString::number(app.exitCode.value_or(0)));
    }
    return 0;
}

/// Through runc, so that the command has the app's user, capabilities, cgroups and seccomp filter.
Result<int> enterPod(const CommandLine &line)
{
    QStringList command = line.operands();
    QD_TRY_ASSIGN(pod, findPod(line.settings.dataDirectory, command.takeFirst()));
    QD_TRY(require(pod->isRunning(), "Pod " + quoted(pod->uuid) + " isn't currently running"));
    const QList<AppRecord> &apps = pod->record.apps;
    QStringList names;
    for (const AppRecord &app : apps)
        names.append(app.name);
    const qsizetype index =
        names.indexOf(line.value("app", names.size() == 1 ? names.first() : QString()));
    QD_TRY(require(
        index >= 0, "specify app using \"rkt enter --app= ...\"; the pod has " + names.join(", ")));
    QD_TRY(
        require(apps[index].pid > 0, "app " + quoted(names[index]) + " isn't currently running"));
    if (command.value(0) == u"--")
        command.removeFirst();
    if (command.isEmpty()) {
        printNote("No command specified, assuming \"/bin/bash\"");
        command.append("/bin/bash");
    }
    QStringList arguments = pod->runc() << "exec";
    if (isatty(STDIN_FILENO) != 0 && isatty(STDOUT_FILENO) != 0)
        arguments << "--tty"
                  << "--env"
                  << "TERM=" + qEnvironmentVariable("TERM", "xterm");
    arguments << apps[index].id << command;
    return execute(arguments.first(), arguments);
}

Result<int>
forEachNamedPod(const CommandLine &line, const std::function<Result<void>(Pod &)> &action)
{
    QStringList names = line.operands();
    for (const QString &file : line.values("uuid-file"))
        QD_TRY(readTextFile(file, kMaxConfigFileBytes).map([&](const QByteArray &text) {
            names.append(text.trimmed());
        }));
    QD_TRY(require(!names.isEmpty(), "specify a UUID or --uuid-file"));
    int status = 0;
    for (const QString &name : std::as_const(names)) {
        auto pod = findPod(line.settings.dataDirectory, name);
        const auto done = pod.and_then(action);
        if (done)
            printLine(quoted(pod->uuid));
        else
            printNote("rkt: " + done.error().text());
        status = done ? status : 1;
    }
    return status;
}

Result<int> removePods(const CommandLine &line)
{
    return forEachNamedPod(line, [](Pod &pod) {
        return pod.isLocked ? invalid("Pod " + quoted(pod.uuid) + " is currently " + pod.state())
                            : deletePod(pod);
    });
}

Result<int> stopPods(const CommandLine &line)
{
    return forEachNamedPod(line, [&line](const Pod &pod) -> Result<void> {
        if (pod.state() == u"exited")
            return {};
        QD_TRY(require(
            pod.isRunning() && pod.record.pid > 0,
            "Pod " + quoted(pod.uuid) + " isn't currently running"));
        if (kill(pod.record.pid, line.isSet("force") ? kKillPodSignal : SIGTERM) != 0 &&
            errno != ESRCH)
            return systemError(u"cannot stop", pod.uuid);
        waitForUnlock(pod);
        return {};
    });
}

/// A duration in Go's syntax, such as "1h30m".
Result<qint64> parseDurationMs(const QString &text)
{
    if (!matchesWhole(text, R"(0|(\d{1,9}(\.\d+)?(ms|s|m|h)){1,4})"))
        return invalid("invalid duration " + quoted(text) + "; expected one such as 30m or 1h30m");
    return qint64(options::parseGoDurationMs(text).value_or(0)); // "0" has no unit
}

Result<void> collectPod(Pod &pod, const QString &grace, qint64 graceMs, qint64 expiryMs)
{
    const auto isOlderThan = [&pod](qint64 ms) {
        return ms == 0 ||
               QFileInfo(pod.path()).lastModified().msecsTo(QDateTime::currentDateTime()) >= ms;
    };
    const bool hasNotRun = pod.phase == u"prepared" || pod.phase == u"embryo";
    if (pod.isLocked || (hasNotRun && !isOlderThan(expiryMs)))
        return {};
    if (!pod.phase.endsWith(u"garbage"))
        printLine("Moving pod " + quoted(pod.uuid) + " to garbage");
    if (pod.phase == u"run") {
        QD_TRY(releaseEndedPod(pod));
        QD_TRY(pod.moveTo("exited-garbage"));
    }
    if (pod.phase == u"exited-garbage" && !isOlderThan(graceMs)) {
        printNote(
            "Pod " + quoted(pod.uuid) + " not removed: still within grace period (" + grace + u')');
        return {};
    }
    printLine("Garbage collecting pod " + quoted(pod.uuid));
    return deletePod(pod);
}

Result<int> collectPods(const CommandLine &line)
{
    const QString grace = line.value("grace-period", "30m0s");
    const auto graceMs = parseDurationMs(grace);
    const auto expiryMs = parseDurationMs(line.value("expire-prepared", "24h"));
    QD_TRY(graceMs);
    QD_TRY(expiryMs);
    int status = 0;
    for (Pod &pod : listPods(line.settings.dataDirectory)) {
        const auto done = collectPod(pod, grace, *graceMs, *expiryMs);
        // With these two errors, another process has taken the pod.
        if (done || done.error().code == code::notFound || done.error().code == code::conflict)
            continue;
        printNote("gc: pod " + pod.uuid + ": " + done.error().text());
        status = 1;
    }
    return status;
}

Result<int> serveMetadata(const CommandLine &line)
{
    const quint16 port =
        line.value("listen-port", QString::number(kDefaultMetadataPort)).toUShort();
    QD_TRY(require(port != 0, "--listen-port must be in the range 1-65535"));
    return runMetadataService(port).map([] { return 0; });
}

} // namespace

QList<Subcommand> podCommands()
{
    return {
        {"enter", "UUID [COMMAND...]", "Run a command in an app of a running pod", "app", enterPod},
        {"gc", "", "Remove the pods that have ended", "grace-period expire-prepared", collectPods},
        {"list", "", "List the pods", "full no-legend", printPods},
        {"metadata-service", "", "Run the metadata service", "listen-port", serveMetadata},
        {"rm", "[UUID...]", "Remove pods that are not running", "uuid-file", removePods},
        {"status", "UUID", "Print the state of a pod", "wait", printPodStatus},
        {"stop", "[UUID...]", "Stop pods, and wait for their end", "force uuid-file", stopPods}};
}

} // namespace qd::appc
