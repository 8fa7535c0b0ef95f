// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/localcluster/process.h"

#include "shared/base/clock.h"

#include "shared/os/files.h"
#include "shared/os/proc.h"
#include <QFile>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <unistd.h>

namespace qd::host {

namespace {

/// argv for exec, backed by the bytes it points into.
class Arguments {
public:
    explicit Arguments(const QStringList &command)
    {
        for (const QString &word : command)
            m_bytes.push_back(QFile::encodeName(word));
        for (QByteArray &word : m_bytes)
            m_pointers.push_back(word.data());
        m_pointers.push_back(nullptr);
    }
    char *const *get() { return m_pointers.data(); }

private:
    std::vector<QByteArray> m_bytes;
    std::vector<char *> m_pointers;
};

} // namespace

Result<pid_t> start(const QStringList &command, const QString &logFile, bool detached)
{
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    const QByteArray log = QFile::encodeName(logFile);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    posix_spawn_file_actions_addopen(
        &actions, STDOUT_FILENO, log.constData(), O_WRONLY | O_CREAT | O_APPEND, 0600);
    posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t none;
    sigemptyset(&none);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setflags(
        &attributes, short(POSIX_SPAWN_SETSIGMASK | (detached ? POSIX_SPAWN_SETSID : 0)));
    pid_t pid = -1;
    Arguments arguments(command);
    const int failed =
        posix_spawnp(&pid, arguments.get()[0], &actions, &attributes, arguments.get(), environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    if (failed != 0)
        return fail(errnoError("cannot start " + command.value(0), failed));
    return pid;
}

void replaceProcess(const QStringList &command)
{
    Arguments arguments(command);
    execvp(arguments.get()[0], arguments.get());
}

bool isAlive(pid_t pid)
{
    const auto stat = procStat(pid);
    return stat && stat->state != 'Z';
}

bool awaitGone(pid_t pid, int timeoutMs)
{
    const SystemClock clock;
    const qint64 end = clock.monotonicMs() + timeoutMs;
    while (isAlive(pid)) {
        if (clock.monotonicMs() >= end)
            return false;
        poll(nullptr, 0, 10);
    }
    return true;
}

} // namespace qd::host
