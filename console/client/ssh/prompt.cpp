// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/client/ssh/prompt.h"

#include <QProcess>
#include <QSocketNotifier>
#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

namespace qd::ssh {
namespace {

constexpr qsizetype kMaxResponseBytes = 4096;
constexpr std::array kTerminatingSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};

// The signal handler needs these. There is one terminal, and so one prompt at a time.
int g_silencedTerminal = -1;
termios g_savedMode;
std::array<struct sigaction, kTerminatingSignals.size()> g_savedActions;

void restoreEcho()
{
    if (g_silencedTerminal < 0)
        return;
    tcsetattr(g_silencedTerminal, TCSANOW, &g_savedMode);
    g_silencedTerminal = -1;
    for (size_t i = 0; i < kTerminatingSignals.size(); ++i)
        sigaction(kTerminatingSignals[i], &g_savedActions[i], nullptr);
}

void disableEcho(int terminal)
{
    if (g_silencedTerminal >= 0 || tcgetattr(terminal, &g_savedMode) != 0)
        return;
    g_silencedTerminal = terminal;
    struct sigaction action = {};
    action.sa_handler = [](int number) {
        restoreEcho();
        std::raise(number);
    };
    for (size_t i = 0; i < kTerminatingSignals.size(); ++i)
        sigaction(kTerminatingSignals[i], &action, &g_savedActions[i]);
    termios silent = g_savedMode;
    silent.c_lflag = (silent.c_lflag & ~tcflag_t(ECHO)) | ECHONL;
    tcsetattr(terminal, TCSANOW, &silent);
}

QString promptText(const Prompt &prompt)
{
    if (prompt.kind == Prompt::Kind::SudoPassword)
        return QStringLiteral("%1[sudo] password for %2: ")
            .arg(prompt.isRetry ? "Sorry, try again.\n" : "", prompt.subject);
    if (prompt.kind == Prompt::Kind::Password)
        return QStringLiteral("%1%2's password: ")
            .arg(prompt.isRetry ? "Permission denied, please try again.\n" : "", prompt.subject);
    if (!prompt.isSecret())
        return QStringLiteral("The authenticity of host '%1' can't be established.\n"
                              "Its key fingerprint is %2.\n"
                              "Are you sure you want to continue connecting (yes/no)? ")
            .arg(prompt.subject, prompt.fingerprint);
    return (prompt.isRetry ? QStringLiteral("Bad passphrase, try again for key '%1': ")
                           : QStringLiteral("Enter passphrase for key '%1': "))
        .arg(prompt.subject);
}

/// Reads one line from a terminal, whose descriptor it owns.
class TerminalReader : public QObject {
public:
    TerminalReader(int terminal, const Prompt &prompt, QObject *context, PromptDone done)
        : QObject(context)
        , m_terminal(terminal)
        , m_notifier(terminal, QSocketNotifier::Read)
        , m_done(std::move(done))
    {
        if (prompt.isSecret())
            disableEcho(terminal);
        const QByteArray text = promptText(prompt).toLocal8Bit();
        [[maybe_unused]] const ssize_t written = ::write(terminal, text.constData(), text.size());
        connect(&m_notifier, &QSocketNotifier::activated, this, [this] { readByte(); });
    }
    ~TerminalReader() override
    {
        stop();
        ::close(m_terminal);
    }

private:
    void stop()
    {
        m_notifier.setEnabled(false);
        if (g_silencedTerminal == m_terminal)
            restoreEcho();
    }

    /// One byte at a time: what follows the line belongs to the command.
    void readByte()
    {
        char byte = 0;
        const ssize_t count = ::read(m_terminal, &byte, 1);
        if (count < 0 && (errno == EINTR || errno == EAGAIN))
            return;
        if (count == 1 && byte != '\n' && byte != '\r' && m_line.size() < kMaxResponseBytes) {
            m_line += byte;
            return;
        }
        stop();
        deleteLater();
        QMetaObject::invokeMethod(
            parent(), [done = m_done, line = QString::fromUtf8(m_line)] { done(line); },
            Qt::QueuedConnection);
    }

    const int m_terminal;
    QSocketNotifier m_notifier;
    const PromptDone m_done;
    QByteArray m_line;
};

void runAskpass(
    const QString &program, const Prompt &prompt, QObject *context, const PromptDone &done)
{
    auto *const process = new QProcess(context);
    process->setStandardInputFile(QProcess::nullDevice());
    const auto finished = [process, done](int status) {
        process->deleteLater();
        const QByteArray line = process->read(kMaxResponseBytes).split('\n').constFirst();
        done(status == 0 ? QString::fromUtf8(line) : QString());
    };
    const auto failed = [process, program, done](QProcess::ProcessError error) {
        if (error != QProcess::FailedToStart)
            return;
        process->deleteLater();
        done(fail(code::io, QStringLiteral("cannot run SSH_ASKPASS (%1)").arg(program)));
    };
    QObject::connect(process, &QProcess::finished, context, finished, Qt::QueuedConnection);
    QObject::connect(process, &QProcess::errorOccurred, context, failed, Qt::QueuedConnection);
    process->start(program, {promptText(prompt)});
}

int openTerminal()
{
    const int terminal = ::open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (terminal >= 0 || ::isatty(STDIN_FILENO) != 1)
        return terminal;
    return ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0);
}

} // namespace

void promptOnTerminal(const Prompt &prompt, QObject *context, const PromptDone &done)
{
    const QByteArray policy = qgetenv("SSH_ASKPASS_REQUIRE");
    const QString askpass = policy == "never" ? QString() : qEnvironmentVariable("SSH_ASKPASS");
    const bool prefersAskpass = !askpass.isEmpty() && (policy == "force" || policy == "prefer");
    if (const int terminal = prefersAskpass ? -1 : openTerminal(); terminal >= 0)
        new TerminalReader(terminal, prompt, context, done);
    else if (!askpass.isEmpty())
        runAskpass(askpass, prompt, context, done);
    else
        QMetaObject::invokeMethod(
            context, [done] { done(fail(code::unsupported, "there is no terminal to prompt on")); },
            Qt::QueuedConnection);
}

} // namespace qd::ssh
