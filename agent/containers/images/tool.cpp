// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/tool.h"

#include "agent/containers/images/engine/limits.h"
#include "shared/base/layer_stack.h"
#include "shared/os/home_directory.h"

#include <QProcess>
#include <QRegularExpression>
#include <csignal>
#include <cstring>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::images {
namespace {

constexpr int kToolCheckMs = 100;
constexpr qsizetype kMaxToolErrorBytes = 16'384;
constexpr qsizetype kMaxToolMessageLength = 1'000;

/// The destructor of a running QProcess would block.
struct KillLater {
    void operator()(QProcess *process) const
    {
        if (process->state() == QProcess::NotRunning) {
            process->deleteLater();
            return;
        }
        QObject::connect(process, &QProcess::stateChanged, process, [process](auto state) {
            if (state == QProcess::NotRunning)
                process->deleteLater();
        });
        process->kill();
    }
};

QString codeOfToolMessage(const QString &message)
{
    const auto mentions = [&message](const char *pattern) {
        return message.contains(
            QRegularExpression(pattern, QRegularExpression::CaseInsensitiveOption));
    };
    if (mentions("no space left|quota exceeded"))
        return code::noSpace;
    if (mentions("^cannot mount an overlay"))
        return code::unsupported;
    if (mentions("unauthorized|authentication required|denied:|image rejected"))
        return code::denied;
    if (mentions("manifest unknown|name unknown"))
        return code::notFound;
    return mentions("digest did not match|does not match") ? code::corrupt : code::io;
}

Error toolError(const QString &program, const QByteArray &errors)
{
    static const QRegularExpression logLine(R"re(level=fatal msg="(.*)"\s*$)re");
    QString message = QString::fromUtf8(errors).trimmed().section(u'\n', -1);
    if (const auto match = logLine.match(message); match.hasMatch())
        message = match.captured(1).replace("\\\"", "\"").replace("\\n", " ");
    message = message.remove(u'⨯').simplified().left(kMaxToolMessageLength);
    if (message.isEmpty())
        message = QStringLiteral("it ended unexpectedly");
    return {codeOfToolMessage(message), program + ": " + message, {}, nullptr};
}

void startTool(QProcess &process, const ToolCall &call)
{
    process.setWorkingDirectory(call.directory);
    QProcessEnvironment environment = call.environment;
    if (environment.value("HOME").isEmpty())
        environment.insert("HOME", homeDirectory());
    process.setProcessEnvironment(environment);
    process.setStandardInputFile(QProcess::nullDevice());
    process.setChildProcessModifier(
        [agent = getpid(), directory = QFile::encodeName(call.directory), overlay = call.overlay] {
            if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != agent)
                _exit(1);
            umask(022); // applies to directories that a layer only implies
            if (overlay.isEmpty() ||
                mountPrivateOverlay(directory.constData(), "merged", overlay.constData()))
                return;
            for (const char *text :
                 {"cannot mount an overlay file system in the state directory: ",
                  strerrordesc_np(errno)})
                std::ignore = write(STDERR_FILENO, text, strlen(text));
            _exit(1);
        });
    process.start(call.program, call.arguments);
}

} // namespace

Task<QByteArray> runTool(ToolCall call)
{
    const std::unique_ptr<QProcess, KillLater> owned(new QProcess);
    QProcess *const process = owned.get();
    QByteArray output;
    QByteArray errors;
    QTimer timer; // also the context of the connections
    auto ended = fromCallback<void>([&](const auto &done) {
        // The task resumes from the event loop, so that it does not delete a signal's sender.
        const auto finish = [done](const Result<void> &result) {
            QTimer::singleShot(0, [done, result] { done(result); });
        };
        QObject::connect(process, &QProcess::readyReadStandardOutput, &timer, [&] {
            output = (output + process->readAllStandardOutput()).left(kMaxDocumentBytes + 1);
        });
        QObject::connect(process, &QProcess::readyReadStandardError, &timer, [&] {
            errors = (errors + process->readAllStandardError()).right(kMaxToolErrorBytes);
        });
        QObject::connect(process, &QProcess::finished, &timer, [&, finish](int status, auto how) {
            const bool succeeded = how == QProcess::NormalExit && status == 0;
            finish(succeeded ? Result<void>() : fail(toolError(call.program, errors)));
        });
        QObject::connect(process, &QProcess::errorOccurred, &timer, [&, finish](auto error) {
            if (error == QProcess::FailedToStart)
                finish(fail(
                    code::io, QStringLiteral("cannot run %1; check that it is installed (%2)")
                                  .arg(call.program, process->errorString())));
        });
        QObject::connect(&timer, &QTimer::timeout, &timer, [&, finish] {
            if (const auto checked = call.check(); !checked)
                finish(checked);
        });
        if (call.check)
            timer.start(kToolCheckMs);
        startTool(*process, call);
    });
    if (const auto result = co_await ended; !result)
        co_return fail(result.error());
    co_return output;
}

} // namespace qd::images
