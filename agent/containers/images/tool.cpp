// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/containers/images/tool.h"

#include "agent/containers/images/engine/limits.h"
#include "agent/containers/images/files.h"
#include "shared/base/layer_stack.h"
#include "shared/os/home_directory.h"
#include "shared/os/process.h"

#include <QFileInfo>
#include <QRegularExpression>
#include <csignal>
#include <cstring>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

namespace qd::images {
namespace {

constexpr qsizetype kMaxToolMessageLength = 1'000;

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
    if (mentions("unauthorized|authentication required|denied:|(:|is) denied$|image rejected"))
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

os::Command toolCommand(const ToolCall &call)
{
    QProcessEnvironment environment = call.environment;
    if (environment.value("HOME").isEmpty())
        environment.insert("HOME", homeDirectory());
    const auto setUp = [agent = getpid(), directory = QFile::encodeName(call.directory),
                        overlay = call.overlay, log = QFile::encodeName(call.logFile)] {
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != agent)
            _exit(1);
        const int file =
            log.isEmpty() ? -1 : open(log.constData(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
        if (file >= 0) // otherwise, the pipe stays in place
            dup2(file, STDERR_FILENO);
        umask(022); // applies to directories that a layer only implies
        if (overlay.isEmpty() ||
            mountPrivateOverlay(directory.constData(), "merged", overlay.constData()))
            return;
        for (const char *text :
             {"cannot mount an overlay file system in the state directory: ",
              strerrordesc_np(errno)})
            std::ignore = write(STDERR_FILENO, text, strlen(text));
        _exit(1);
    };
    return {
        .arguments = QStringList{call.program} + call.arguments,
        .environment = environment.toStringList(),
        .directory = call.directory,
        .maxOutputBytes = kMaxDocumentBytes + 1,
        .truncatesOutput = true,
        .childSetup = setUp,
        .check = call.check};
}

} // namespace

QByteArray readToolLog(const QString &path)
{
    constexpr qint64 maxBytes = 64 << 10;
    const qint64 size = QFileInfo(path).size();
    return size == 0 ? QByteArray()
                     : readRange(path, std::max<qint64>(size - maxBytes, 0), maxBytes)
                           .value_or(QByteArray());
}

Task<QByteArray> runTool(ToolCall call)
{
    const os::Command command = toolCommand(call);
    const auto ran = co_await os::run(command);
    if (!ran && ran.error().detail.contains("errno"))
        co_return fail(
            code::io,
            QStringLiteral("cannot run %1; check that it is installed (%2)")
                .arg(call.program, qt_error_string(ran.error().detail.value("errno").toInt())));
    QD_CO_TRY(ran);
    // On a full disk, the log lacks the cause.
    if (ran->exitCode != 0 && !call.logFile.isEmpty() &&
        !readToolLog(call.logFile).contains("level=fatal"))
        QD_CO_TRY(checkFreeSpace(call.directory, 0));
    if (ran->exitCode != 0)
        co_return fail(toolError(call.program, ran->errors + readToolLog(call.logFile)));
    co_return ran->output;
}

} // namespace qd::images
