// SPDX-License-Identifier: GPL-3.0-or-later
#include "shared/os/process.h"

#include "shared/base/effect.h"
#include "shared/os/bundle.h"
#include "shared/os/file_descriptor.h"

#include <QDeadlineTimer>
#include <QFile>
#include <QSocketNotifier>
#include <QStandardPaths>
#include <QtEndian>
#include <array>
#include <csignal>
#include <fcntl.h>
#include <spawn.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <system_error>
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
        const auto reap = [pid = m_pid] { TEMP_FAILURE_RETRY(waitpid(pid, nullptr, 0)); };
        try {
            std::thread(reap).detach(); // a process that waits for a disk can take long to die
        } catch (const std::system_error &) {
            reap();
        }
    }

    int events() const { return m_events.get(); }

    Result<void> start()
    {
        if (const int number = spawn())
            return fail(startError(number));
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
            if (const QByteArray number = readPending(m_failure); number.size() == sizeof(int))
                stop(startError(qFromUnaligned<int>(number.constData())));
            m_output.wasKilled = WIFSIGNALED(status);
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

    Error startError(int number) const
    {
        const QString text =
            QStringLiteral("cannot start %1: %2").arg(name(), qt_error_string(number));
        return Error{code::io, text}.with("errno", QString::number(number));
    }

    /// Returns 0 or an errno value.
    int spawn()
    {
        if (m_command.arguments.isEmpty())
            return ENOENT;
        QStringList words = m_command.arguments;
        if (const QString bundled = bundledProgram(words.first()); !bundled.isEmpty())
            words.first() = bundled;
        const ExecStrings arguments(words);
        const ExecStrings environment(m_command.environment.value_or(QStringList()));
        const QByteArray directory = QFile::encodeName(m_command.directory);
        const FileDescriptor input = openProcessInput(m_command.input);
        m_events = FileDescriptor(epoll_create1(EPOLL_CLOEXEC));
        if (!input.isValid() || !m_events.isValid() || !m_failure.reader.isValid() ||
            !m_pipes[0].reader.isValid() || !m_pipes[1].reader.isValid())
            // NOLINTNEXTLINE(clang-analyzer-unix.Errno): m_events had no descriptor to close
            return errno != 0 ? errno : EIO;
        char *const *argv = arguments.pointers.data();
        char *const *envp = m_command.environment ? environment.pointers.data() : environ;
        return m_command.childSetup ? spawnByFork(argv, envp, input.get(), directory)
                                    : spawnDirectly(argv, envp, input.get(), directory);
    }

    /// Unlike fork(), posix_spawn() does not copy the page tables of a large process.
    int spawnDirectly(char *const *argv, char *const *envp, int input, const QByteArray &directory)
    {
        posix_spawn_file_actions_t actions;
        posix_spawn_file_actions_init(&actions);
        posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
        if (!m_command.forwardsOutput) {
            posix_spawn_file_actions_adddup2(&actions, m_pipes[0].writer.get(), STDOUT_FILENO);
            posix_spawn_file_actions_adddup2(&actions, m_pipes[1].writer.get(), STDERR_FILENO);
        }
        if (!directory.isEmpty())
            posix_spawn_file_actions_addchdir_np(&actions, directory.constData());
        if (m_command.closesDescriptors)
            posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
        posix_spawnattr_t attributes;
        posix_spawnattr_init(&attributes);
        sigset_t signalSet;
        sigemptyset(&signalSet);
        posix_spawnattr_setsigmask(&attributes, &signalSet);
        sigfillset(&signalSet);
        posix_spawnattr_setsigdefault(&attributes, &signalSet);
        posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
        const int number = posix_spawnp(&m_pid, argv[0], &actions, &attributes, argv, envp);
        posix_spawnattr_destroy(&attributes);
        posix_spawn_file_actions_destroy(&actions);
        if (number != 0)
            m_pid = 0;
        return number;
    }

    /// Does not wait for the exec, because the setup may be slow. advance() reports a failed one.
    int spawnByFork(char *const *argv, char *const *envp, int input, const QByteArray &directory)
    {
        m_pid = fork();
        if (m_pid != 0)
            return m_pid < 0 ? errno : 0;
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
        int report = m_failure.writer.get();
        if (directory.isEmpty() || chdir(directory.constData()) == 0) {
            m_command.childSetup();
            if (m_command.closesDescriptors) {
                report = dup2(report, STDERR_FILENO + 1);
                fcntl(report, F_SETFD, FD_CLOEXEC);
                closefrom(report + 1);
            }
            execvpe(argv[0], argv, envp);
        }
        const int number = errno;
        std::ignore = write(report, &number, sizeof number);
        _exit(127);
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
    ProcessPipe m_failure;              ///< carries errno if exec fails after a fork
    FileDescriptor m_events;
    FileDescriptor m_process;
    pid_t m_pid = 0;
    Output m_output;
    std::optional<Error> m_error;
};

} // namespace

QD_EFFECT Task<Output> run(Command command)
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

QD_EFFECT QString findProgram(const QString &name)
{
    if (QString bundled = bundledProgram(name); !bundled.isEmpty())
        return bundled;
    const QString path = QStandardPaths::findExecutable(name);
    return path.isEmpty() ? QStandardPaths::findExecutable(name, {"/usr/sbin", "/sbin"}) : path;
}

} // namespace qd::os
