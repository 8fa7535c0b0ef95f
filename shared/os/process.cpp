// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/process.h"

#include "shared/os/file_descriptor.h"

#include <QDeadlineTimer>
#include <QFile>
#include <QSocketNotifier>
#include <QStandardPaths>
#include <array>
#include <csignal>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <thread>
#include <vector>

// QProcess is not used: with a child modifier it relies on a SIGCHLD handler, and some callers
// block that signal.
namespace qd::os {
namespace {

constexpr int kProcessTickMs = 100;
constexpr qsizetype kMaxProcessErrorBytes = 64 << 10;

/// A null-terminated array for exec.
struct ExecStrings {
    explicit ExecStrings(const QStringList &strings)
    {
        for (const QString &string : strings)
            bytes.append(QFile::encodeName(string));
        for (QByteArray &word : bytes)
            pointers.push_back(word.data());
        pointers.push_back(nullptr);
    }
    QByteArrayList bytes;
    std::vector<char *> pointers;
};

struct ProcessPipe {
    ProcessPipe()
    {
        int ends[2] = {-1, -1};
        if (pipe2(ends, O_CLOEXEC) == 0) {
            reader = FileDescriptor(ends[0]);
            writer = FileDescriptor(ends[1]);
        }
    }
    FileDescriptor reader;
    FileDescriptor writer;
};

FileDescriptor openProcessInput(const QByteArray &bytes)
{
    if (bytes.isEmpty())
        return FileDescriptor(open("/dev/null", O_RDONLY | O_CLOEXEC));
    FileDescriptor file(memfd_create("input", MFD_CLOEXEC));
    if (file.isValid() && pwrite(file.get(), bytes.data(), size_t(bytes.size()), 0) != bytes.size())
        file.reset();
    return file;
}

/// A running program. Call advance() when events() is readable, and at least once a tick.
class ChildProcess {
public:
    explicit ChildProcess(const Command &command)
        : m_command(command)
        , m_deadline(command.timeoutMs < 0 ? -1 : command.timeoutMs)
    {
    }
    Q_DISABLE_COPY_MOVE(ChildProcess)
    ~ChildProcess()
    {
        if (m_pid <= 0)
            return;
        kill(m_pid, SIGKILL);
        // A process that waits for a disk can take long to die.
        std::thread([pid = m_pid] { TEMP_FAILURE_RETRY(waitpid(pid, nullptr, 0)); }).detach();
    }

    int events() const { return m_events.get(); }

    Result<void> start()
    {
        if (const int number = spawn()) {
            const QString text =
                QStringLiteral("cannot start %1: %2").arg(name(), qt_error_string(number));
            return fail(Error{code::io, text}.with("errno", QString::number(number)));
        }
        // Without pidfd_open (before Linux 5.3), the next tick notices the exit.
        m_process = FileDescriptor(int(syscall(SYS_pidfd_open, m_pid, 0)));
        for (const int fd : {m_process.get(), m_pipes[0].reader.get(), m_pipes[1].reader.get()}) {
            epoll_event event{EPOLLIN, {}};
            epoll_ctl(events(), EPOLL_CTL_ADD, fd, &event);
        }
        if (m_command.started)
            m_command.started(m_pid);
        return {};
    }

    /// Returns true once the program has exited.
    bool advance()
    {
        int status = 0;
        const pid_t exited = waitpid(m_pid, &status, WNOHANG);
        if (exited != 0)
            m_pid = 0;
        if (exited < 0)
            stop(Error{code::io, "cannot wait for " + name() + ": " + qt_error_string(errno)});
        collect();
        if (exited != 0) {
            m_output.exitCode = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
            return true;
        }
        if (m_deadline.hasExpired()) {
            const QString text =
                QStringLiteral("%1 did not exit within %2 ms").arg(name()).arg(m_command.timeoutMs);
            stop(Error{code::deadline, text});
        }
        if (m_command.check && !m_error && m_nextCheck.hasExpired()) {
            m_nextCheck.setRemainingTime(kProcessTickMs * 9 / 10); // a tick may come early
            if (const auto checked = m_command.check(); !checked)
                stop(checked.error());
        }
        return false;
    }

    Result<Output> result() const { return m_error ? fail(*m_error) : Result<Output>(m_output); }

private:
    QString name() const { return m_command.arguments.value(0); }

    /// Returns 0 or an errno value.
    int spawn()
    {
        if (m_command.arguments.isEmpty())
            return ENOENT;
        const ExecStrings arguments(m_command.arguments);
        const ExecStrings environment(m_command.environment.value_or(QStringList()));
        const QByteArray directory = QFile::encodeName(m_command.directory);
        const FileDescriptor input = openProcessInput(m_command.input);
        m_events = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
        ProcessPipe failure; // carries errno if exec fails
        if (!input.isValid() || !m_events.isValid() || !failure.reader.isValid() ||
            !m_pipes[0].reader.isValid() || !m_pipes[1].reader.isValid())
            return errno != 0 ? errno : EIO;
        m_pid = fork();
        if (m_pid < 0)
            return errno;
        if (m_pid == 0) {
            int report = failure.writer.get();
            if (prepareChild(input.get(), directory, report))
                execvpe(
                    arguments.pointers[0], arguments.pointers.data(),
                    m_command.environment ? environment.pointers.data() : environ);
            const int number = errno;
            std::ignore = write(report, &number, sizeof number);
            _exit(127);
        }
        failure.writer.reset();
        int number = 0;
        TEMP_FAILURE_RETRY(read(failure.reader.get(), &number, sizeof number));
        if (number != 0) {
            TEMP_FAILURE_RETRY(waitpid(m_pid, nullptr, 0));
            m_pid = 0;
        }
        return number;
    }

    /// Runs between fork and exec. It may move the descriptor `report`.
    bool prepareChild(int input, const QByteArray &directory, int &report) const
    {
        for (int number = 1; number < NSIG; ++number)
            signal(number, SIG_DFL);
        sigset_t none;
        sigemptyset(&none);
        sigprocmask(SIG_SETMASK, &none, nullptr);
        dup2(input, STDIN_FILENO);
        if (!m_command.forwardsOutput) {
            dup2(m_pipes[0].writer.get(), STDOUT_FILENO);
            dup2(m_pipes[1].writer.get(), STDERR_FILENO);
        }
        if (!directory.isEmpty() && chdir(directory.constData()) != 0)
            return false;
        if (m_command.childSetup)
            m_command.childSetup();
        if (m_command.closesDescriptors) {
            report = dup2(report, STDERR_FILENO + 1);
            fcntl(report, F_SETFD, FD_CLOEXEC);
            closefrom(report + 1);
        }
        return true;
    }

    /// The write ends stay open here, so a pipe is readable only while it holds data.
    static QByteArray readPending(const ProcessPipe &pipe)
    {
        int size = 0;
        ioctl(pipe.reader.get(), FIONREAD, &size);
        QByteArray bytes(size, Qt::Uninitialized);
        if (size > 0)
            bytes.truncate(read(pipe.reader.get(), bytes.data(), size_t(size)));
        return bytes;
    }

    void collect()
    {
        m_output.errors = (m_output.errors + readPending(m_pipes[1])).right(kMaxProcessErrorBytes);
        m_output.output += readPending(m_pipes[0]);
        if (m_output.output.size() <= m_command.maxOutputBytes)
            return;
        m_output.output.truncate(m_command.maxOutputBytes);
        if (!m_command.truncatesOutput)
            stop(Error{code::limit, name() + " printed too much output"});
    }

    void stop(const Error &reason)
    {
        if (!m_error)
            m_error = reason;
        if (m_pid > 0)
            kill(m_pid, SIGKILL);
    }

    const Command &m_command;
    QDeadlineTimer m_deadline;
    QDeadlineTimer m_nextCheck{kProcessTickMs * 9 / 10};
    std::array<ProcessPipe, 2> m_pipes; ///< standard output and error
    FileDescriptor m_events;
    FileDescriptor m_process;
    pid_t m_pid = 0;
    Output m_output;
    std::optional<Error> m_error;
};

} // namespace

Task<Output> run(Command command) // NOLINT(performance-unnecessary-value-param): a coroutine
{
    ChildProcess child(command);
    QD_CO_TRY(child.start());
    QSocketNotifier notifier(child.events(), QSocketNotifier::Read);
    QTimer tick;
    auto exited = fromCallback<void>([&](const auto &done) {
        const auto advance = [&, done] {
            if (!child.advance())
                return;
            notifier.setEnabled(false);
            tick.stop();
            // The task resumes from the event loop, so that it does not delete a signal's sender.
            QTimer::singleShot(0, [done] { done(Result<void>()); });
        };
        QObject::connect(&notifier, &QSocketNotifier::activated, advance);
        tick.callOnTimeout(advance);
        tick.start(kProcessTickMs);
    });
    ignore(co_await exited);
    co_return child.result();
}

Result<Output> runBlocking(const Command &command)
{
    ChildProcess child(command);
    QD_TRY(child.start());
    for (epoll_event event{}; !child.advance();)
        epoll_wait(child.events(), &event, 1, kProcessTickMs);
    return child.result();
}

QString findProgram(const QString &name)
{
    const QString path = QStandardPaths::findExecutable(name);
    return path.isEmpty() ? QStandardPaths::findExecutable(name, {"/usr/sbin", "/sbin"}) : path;
}

} // namespace qd::os
