// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/update/tools/agent_call.h"
#include "agent/update/tools/commands.h"

#include <QDateTime>
#include <QElapsedTimer>
#include <QThread>
#include <cstdio>

namespace qd::update::tools {
namespace {

constexpr int kEngineTries = 4;
constexpr int kStatusIntervalMs = 5'000;

constexpr char kEngineClientUsage[] = R"(Usage: update_engine_client FLAG

  -status             Print the status of the update engine
  -check_for_update   Start a check, and do not wait for it
  -update             Check, install a newer version, and wait for the end
  -watch_for_updates  Print each change of the status
  -reset_status       Discard an installed update that has not been booted
)";

/// [MMDD/HHMMSS:LEVEL:file(line)] text
void logLine(const char *level, const QString &text, int line = __builtin_LINE())
{
    std::fprintf(
        stderr, "[%s:%s:update_engine_client.cc(%d)] %s\n",
        qPrintable(QDateTime::currentDateTime().toString(QStringLiteral("MMdd/HHmmss"))), level,
        line, qUtf8Printable(text));
}

QByteArray statusBlock(const QJsonObject &status)
{
    return QString::asprintf(
               "LAST_CHECKED_TIME=%lld\nPROGRESS=%f\nCURRENT_OP=%s\nNEW_VERSION=%s\n"
               "NEW_SIZE=%lld\n",
               status["lastChecked"].toInteger(), status["progress"].toDouble(),
               qUtf8Printable(status["operation"].toString()),
               qUtf8Printable(status["newVersion"].toString()), status["newSize"].toInteger())
        .toUtf8();
}

void printStatusBlock(const QJsonObject &status)
{
    std::fputs(statusBlock(status).constData(), stdout);
    std::fflush(stdout);
}

/// Retries while the engine is not running, and logs any failure.
Result<QJsonObject> callEngine(const QByteArray &method, const QByteArray &path)
{
    const int pauseMs = qEnvironmentVariable("UPDATE_ENGINE_CLIENT_RETRY_MS", "10000").toInt();
    for (int attempt = 1;; ++attempt) {
        auto status = callAgent(method, path);
        if (status)
            return status;
        if (status.error().code != code::unreachable) {
            logLine("ERROR", status.error().text());
            return status;
        }
        logLine(
            "WARNING", "Error getting dbus proxy for com.coreos.update1: " + status.error().text());
        if (attempt == kEngineTries) {
            logLine("ERROR", "Giving up -- unable to get dbus proxy for com.coreos.update1");
            return status;
        }
        logLine(
            "INFO",
            QString::asprintf("Retrying to get dbus proxy. Try %d/%d", attempt + 1, kEngineTries));
        QThread::msleep(std::max(pauseMs, 0));
    }
}

int waitForUpdate(qint64 attempt)
{
    logLine("INFO", "Waiting for update to complete.");
    QJsonObject last;
    QElapsedTimer printed;
    const auto isStaged = [&last] { return last.value("operation").toString().endsWith("REBOOT"); };
    const auto followed = streamFromAgent("GET", "/watch", 1'000, [&](const QJsonObject &status) {
        if (status["operation"] != last.value("operation") ||
            printed.hasExpired(kStatusIntervalMs)) {
            printStatusBlock(status);
            printed.start();
        }
        last = status;
        return status["finishedAttempts"].toInteger() < attempt && status["mayCheck"].toBool();
    });
    if (isStaged()) {
        logLine("INFO", "Update succeeded -- reboot needed.");
        return 0;
    }
    logLine("INFO", followed ? last.value("reason").toString() : followed.error().text());
    logLine("ERROR", "Update failed.");
    return 1;
}

int watchForUpdates()
{
    logLine("INFO", "Watching for status updates.");
    QByteArray last;
    while (callEngine("GET", "/status")) {
        const auto ended = streamFromAgent("GET", "/watch", -1, [&](const QJsonObject &status) {
            if (std::exchange(last, statusBlock(status)) != statusBlock(status))
                printStatusBlock(status);
            return true;
        });
        logLine("WARNING", ended.error().text());
        QThread::sleep(1);
    }
    return 1;
}

} // namespace

int runUpdateEngineClient(const QStringList &arguments)
{
    const QStringList known{
        "status", "check_for_update", "update", "watch_for_updates", "reset_status"};
    QStringList flags;
    for (const QString &argument : arguments) {
        const QString flag = argument.mid(argument.startsWith(u"--") ? 2 : 1);
        if (argument.startsWith(u'-') && (flag == u"help" || flag == u"h"))
            return std::fputs(kEngineClientUsage, stdout) < 0;
        if (!argument.startsWith(u'-') || !known.contains(flag)) {
            std::fprintf(
                stderr, "Unknown argument \"%s\"\n%s", qUtf8Printable(argument),
                kEngineClientUsage);
            return 1;
        }
        flags.append(flag);
    }
    if (flags.isEmpty()) {
        std::fputs(kEngineClientUsage, stderr);
        return 1;
    }

    if (flags.contains(u"reset_status")) {
        logLine("INFO", "Setting Update Engine status to idle ...");
        if (!callEngine("POST", "/reset"))
            return 1;
    }
    if (flags.contains(u"status")) {
        if (!callEngine("GET", "/status").map(printStatusBlock))
            return 1;
    }
    if (flags.contains(u"update") || flags.contains(u"check_for_update")) {
        logLine("INFO", "Initiating update check and install.");
        const auto started = callEngine("POST", "/check");
        if (!started)
            return 1;
        if (flags.contains(u"update") && waitForUpdate(started->value("attempt").toInteger()) != 0)
            return 1;
    }
    return flags.contains(u"watch_for_updates") ? watchForUpdates() : 0;
}

} // namespace qd::update::tools
